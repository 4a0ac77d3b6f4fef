/// @file
/// The behavior of accounts, for actors of one process and for entities of a cluster.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "casty/persistence.hpp"

#include "ledger/account.hpp"
#include "ledger/journal/events.hpp"

namespace ledger {

/// The state that the journal can restore.
struct written_account {
  std::int64_t balance_cents = 0;
  bool in_use = false;
  std::uint64_t batch = 0;               // the newest batch with events of the account
  std::vector<std::uint64_t> transfers;  // ids of the transfers settled in it

  void begin_batch(std::uint64_t number) {
    if (number != batch) {
      batch = number;
      transfers.clear();
    }
  }
  [[nodiscard]] bool has_settled(std::uint64_t id) const {
    return std::ranges::binary_search(transfers, id);
  }
};

[[nodiscard]] written_account apply(written_account account, const events::Settled& event);
[[nodiscard]] written_account apply(written_account account, const events::Refused& event);

/// Decides the transactions of an account.
///
/// @tparam Ref  Refers to an account.
template <class Ref>
class account_logic {
 public:
  using effect = casty::effect<AccountEvents>;

  explicit account_logic(std::atomic<std::uint64_t>* decided) noexcept : decided_(decided) {}

  template <class Transaction>
  void take(const Ref& self, const written_account& written, const Transaction& next) {
    if (!is_next(next.at)) {
      return;
    }
    ++book_.received;
    if (written.batch >= next.at.batch) {
      repeat(self, written, next);
    } else if (read(written).is_busy()) {
      book_.need_early().transactions.emplace_back(next);
    } else {
      begin(self, next);
    }
  }

  [[nodiscard]] effect receive_offer(const Ref& self, const written_account& written,
                                     const Offer<Ref>& offer) {
    if (!enter(offer.attempt)) {
      return casty::behaviors::same;
    }
    if (written.batch >= offer.batch) {
      if (offer.wants_answer) {
        offer.sender.tell(Answer{offer.attempt, written.has_settled(offer.id), offer.id});
      }
      return casty::behaviors::same;
    }
    if (read(written).expected && book_.expected->id == offer.id) {
      answer_offer(*std::exchange(book_.expected, nullptr), offer);
      return go_on(self);
    }
    std::vector<Offer<Ref>>& offers = book_.need_early().offers;
    offers.push_back(offer);
    std::ranges::push_heap(offers, is_later);
    return casty::behaviors::same;
  }

  [[nodiscard]] effect receive_answer(const Ref& self, const Answer& answer) {
    if (answer.attempt != book_.attempt || !book_.offered || book_.offered->id != answer.id) {
      return casty::behaviors::same;  // of an earlier attempt
    }
    const auto offered = std::exchange(book_.offered, nullptr);
    const Send<Ref>& sent = *offered;
    if (answer.accepted) {
      book_.balance_cents -= sent.amount_cents;
      book_.in_use = true;
    }
    decide(answer.accepted,
           {sent.at.batch, sent.id, events::role::sender, sent.amount_cents, sent.receiver_name});
    return go_on(self);
  }

  [[nodiscard]] effect commit(const Commit& asked) {
    if (!is_next(asked.at)) {
      return casty::behaviors::same;
    }
    book_.committing = std::make_unique<Commit>(asked);
    return write_when_decided();
  }

  void tell_balance(const written_account& written, const GetBalance& asked) {
    const book& current = read(written);
    asked.reply_to.tell(Balance{current.balance_cents, current.in_use});
  }

 private:
  using waiting = std::variant<Deposit, Withdraw, Send<Ref>, Expect>;

  // Transactions and offers that must wait. Allocated only while needed, because most accounts have
  // none.
  struct early_messages {
    std::deque<waiting> transactions = {};  // in the order of the file
    std::vector<Offer<Ref>> offers = {};    // a heap, with the earliest line on top
  };

  // The state of the current attempt to settle a batch.
  struct book {
    std::uint32_t attempt = 0;
    std::uint32_t received = 0;  // messages of the reader
    std::uint32_t settled = 0;   // transactions that name this account first
    std::uint32_t refused = 0;
    std::int64_t balance_cents = 0;
    // Pointers, because most accounts are idle and should be small.
    std::unique_ptr<Send<Ref>> offered = {};  // a transfer that waits for the receiver's answer
    std::unique_ptr<Expect> expected = {};    // a transfer that waits for the sender's offer
    std::unique_ptr<early_messages> early = {};
    std::unique_ptr<Commit> committing = {};
    std::vector<casty::any_event<AccountEvents>> decided = {};
    bool is_read = false;  // the balance includes the journal and `decided`
    bool in_use = false;

    [[nodiscard]] bool is_busy() const { return expected || offered; }

    early_messages& need_early() {
      if (!early) {
        early = std::make_unique<early_messages>();
      }
      return *early;
    }
  };

  static bool is_later(const Offer<Ref>& left, const Offer<Ref>& right) {
    return left.id > right.id;
  }

  // Discards what an earlier attempt has decided but not written. Returns false if a later attempt
  // has begun.
  [[nodiscard]] bool enter(std::uint32_t attempt) {
    if (attempt > book_.attempt) {
      book_ = book{.attempt = attempt};
    }
    return attempt == book_.attempt;
  }
  // False if an earlier message was lost. Then all later ones are ignored: decisions without it
  // might differ.
  [[nodiscard]] bool is_next(const batch_place& at) {
    return enter(at.attempt) && at.position == book_.received;
  }

  book& read(const written_account& written) {
    if (!book_.is_read) {
      book_.is_read = true;
      book_.balance_cents = written.balance_cents;
      book_.in_use = written.in_use;
    }
    return book_;
  }

  // Repeats a transaction that this account has written. The other account of a transfer may not
  // have decided yet.
  template <class Transaction>
  void repeat(const Ref& /*self*/, const written_account& /*written*/,
              const Transaction& /*next*/) {
    ++book_.settled;
  }
  void repeat(const Ref& self, const written_account& written, const Send<Ref>& next) {
    const std::int64_t cents = written.has_settled(next.id) ? next.amount_cents : 0;
    offer(self, next, cents, false);
    ++book_.settled;
  }
  void repeat(const Ref& /*self*/, const written_account& /*written*/, const Expect& /*next*/) {}

  void begin(const Ref& /*self*/, const Deposit& next) {
    decide(add(next.amount_cents),
           {next.at.batch, next.id, events::role::depositor, next.amount_cents, {}});
  }
  void begin(const Ref& /*self*/, const Withdraw& next) {
    const bool covered = next.amount_cents <= book_.balance_cents;
    if (covered) {
      book_.balance_cents -= next.amount_cents;
    }
    decide(covered, {next.at.batch, next.id, events::role::withdrawer, next.amount_cents, {}});
  }
  void begin(const Ref& self, const Send<Ref>& next) {
    if (next.amount_cents <= book_.balance_cents) {
      book_.offered = std::make_unique<Send<Ref>>(next);
      offer(self, next, next.amount_cents, true);
    } else {
      offer(self, next, 0, false);
      decide(false,
             {next.at.batch, next.id, events::role::sender, next.amount_cents, next.receiver_name});
    }
  }
  void begin(const Ref& /*self*/, const Expect& next) {
    if (has_offer(next.id)) {
      answer_offer(next, take_offer());
    } else {
      book_.expected = std::make_unique<Expect>(next);
    }
  }

  static void offer(const Ref& self, const Send<Ref>& transfer, std::int64_t cents,
                    bool wants_answer) {
    transfer.receiver.tell(
        Offer<Ref>{transfer.at.batch, transfer.at.attempt, wants_answer, transfer.id, cents, self});
  }

  // Continues after a transfer: handles the waiting transactions, up to the next one that must
  // wait.
  [[nodiscard]] effect go_on(const Ref& self) {
    std::unique_ptr<early_messages>& early = book_.early;
    while (early && !early->transactions.empty() && !book_.is_busy()) {
      const waiting next = std::move(early->transactions.front());
      early->transactions.pop_front();
      std::visit([&](const auto& transaction) { begin(self, transaction); }, next);
    }
    if (early && early->transactions.empty() && early->offers.empty()) {
      early.reset();
    }
    return write_when_decided();
  }

  [[nodiscard]] effect write_when_decided() {
    if (!book_.committing || book_.is_busy()) {
      return casty::behaviors::same;
    }
    if (decided_ != nullptr) {
      *decided_ += book_.settled + book_.refused;
    }
    std::exchange(book_.committing, nullptr)
        ->reply_to.tell(outcome_counts{book_.settled, book_.refused});
    return effect(std::exchange(book_.decided, {}));
  }

  // Offers are taken in the order of the file. So the wanted offer is the earliest one, or has not
  // arrived.
  [[nodiscard]] bool has_offer(std::uint64_t id) const {
    return book_.early && !book_.early->offers.empty() && book_.early->offers.front().id == id;
  }
  [[nodiscard]] Offer<Ref> take_offer() {
    std::vector<Offer<Ref>>& offers = book_.early->offers;
    std::ranges::pop_heap(offers, is_later);
    Offer<Ref> offer = std::move(offers.back());
    offers.pop_back();
    return offer;
  }

  // A refused transfer is recorded only by the sender: the balance of the receiver does not change.
  void answer_offer(const Expect& expected, const Offer<Ref>& offer) {
    if (offer.amount_cents == 0) {
      return;
    }
    const bool accepted = add(offer.amount_cents);
    if (accepted) {
      book_.decided.emplace_back(events::Settled{offer.batch, offer.id, events::role::receiver,
                                                 offer.amount_cents, expected.sender_name});
    }
    if (offer.wants_answer) {
      offer.sender.tell(Answer{offer.attempt, accepted, offer.id});
    }
  }

  // Returns false, and changes nothing, if the balance would overflow.
  bool add(std::int64_t amount_cents) {
    std::int64_t sum = 0;
    if (__builtin_add_overflow(book_.balance_cents, amount_cents, &sum)) {
      return false;
    }
    book_.balance_cents = sum;
    book_.in_use = true;
    return true;
  }

  void decide(bool settled, events::Settled decision) {
    if (settled) {
      book_.decided.emplace_back(std::move(decision));
      ++book_.settled;
    } else {
      book_.decided.emplace_back(events::Refused{decision.batch, decision.id, decision.as,
                                                 decision.cents, std::move(decision.other)});
      ++book_.refused;
    }
  }

  std::atomic<std::uint64_t>* decided_;
  book book_;
};

/// @param self_ref  Returns the ref under which other accounts reach this one.
template <class Protocol, class Ref, class SelfRef>
[[nodiscard]] casty::behavior<Protocol> account_behavior(account_parts parts, SelfRef self_ref) {
  using context = casty::actor_context<Protocol>;
  using logic = account_logic<Ref>;
  // Without a history, the last snapshot is sufficient.
  constexpr casty::snapshot_policy balance_alone = {.events = 1, .keep = 1, .deletes_events = true};
  const auto at = std::make_shared<logic>(parts.decided);
  const auto take = [at, self_ref](context& ctx, const written_account& written, const auto& next) {
    at->take(self_ref(ctx), written, next);
    return casty::behaviors::same;
  };
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = account_entity(parts.name),
      .journal = std::move(parts.journal),
      .initial_state = written_account{},
      .on_event = casty::on_event<AccountEvents>(
          [](written_account account, const events::Settled& event) {
            return apply(std::move(account), event);
          },
          [](written_account account, const events::Refused& event) {
            return apply(std::move(account), event);
          }),
      .on_command = casty::on_command<Protocol>(
          [take](context& ctx, const written_account& written, const Deposit& next) {
            return take(ctx, written, next);
          },
          [take](context& ctx, const written_account& written, const Withdraw& next) {
            return take(ctx, written, next);
          },
          [take](context& ctx, const written_account& written, const Send<Ref>& next) {
            return take(ctx, written, next);
          },
          [take](context& ctx, const written_account& written, const Expect& next) {
            return take(ctx, written, next);
          },
          [at, self_ref](context& ctx, const written_account& written, const Offer<Ref>& offer) {
            return at->receive_offer(self_ref(ctx), written, offer);
          },
          [at, self_ref](context& ctx, const Answer& answer) {
            return at->receive_answer(self_ref(ctx), answer);
          },
          [at](const Commit& asked) { return at->commit(asked); },
          [at](const written_account& written, const GetBalance& asked) {
            at->tell_balance(written, asked);
            return casty::behaviors::same;
          }),
      .snapshots = parts.keeps_history ? casty::snapshot_policy{} : balance_alone,
  });
}

}  // namespace ledger
