/// @file
/// The commands of mixed_node.cpp for hosted entities, idempotency keys, calls to the outside,
/// default snapshots and watching. hosted.py uses them.
///
///     pay NOTE MEANS WALLET...  pays with the note as the key; prints a result for each wallet
///     read WALLET               prints "paid,NOTE,KEY", "settled,NOTE,OUTCOME" and "by,RELEASE"
///     pad WALLET, erase WALLET, watch WALLET
///     watched                   prints the number of payments that the watcher has seen last
///     local FILE                pays in a SQLite journal without replicas; prints the position
///     table FILE                adds to a hash table with spare buckets there; prints its size
///
/// A wallet is "cached/ID", with default snapshots, or "compacted/ID", which deletes its events.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <istream>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "feature_commands.hpp"
#include "wallet.hpp"

namespace bank {

inline constexpr casty::entity_type<Wallet> cached_wallets("cached");
inline constexpr casty::entity_type<Wallet> compacted_wallets("compacted");

using wallet_context = casty::entity_context<Wallet, WalletEvent>;

/// Returns the key of the call, or nothing for cash.
inline std::string begin_authorization(wallet_context& ctx, const Authorize& call) {
  switch (call.means) {
    case payment_means::cash:
      return {};
    case payment_means::limited:
      return ctx.call(call, century);
    case payment_means::expiring:
      return ctx.call(call, some_days);
    case payment_means::faulty:
      throw std::runtime_error("the payment is faulty");
    default:
      return ctx.call(call);
  }
}

inline auto wallet_commands(const std::string& release) {
  return casty::on_command<Wallet>(
      [release](wallet_context& ctx, const WalletState& state, const Pay& m) -> Receipt {
        if (m.means == payment_means::forged) {
          return casty::rejected(Rejection{release});
        }
        ctx.persist(Paid{m.note, begin_authorization(ctx, {m.note, m.means, release})});
        return state.payments.size() + 1;
      },
      [](wallet_context& ctx, const Pad&) {
        for (int count = 0; count < 100; ++count) {
          ctx.persist(Padded{});
        }
      },
      [](wallet_context& ctx, const casty::answered<Authorize>& m) {
        ctx.persist(Settled{m.call.note, m.reply});
      },
      [](wallet_context& ctx, const casty::unanswered<Authorize>& m) {
        ctx.persist(Settled{m.call.note, m.key + ",unanswered"});
      },
      [](const WalletState& state, const GetWallet&) { return state; },
      [](const WalletState& state, const CountPayments&) -> std::uint64_t {
        return state.payments.size();
      });
}

inline casty::entity_behavior<Wallet> wallet(const std::string& release) {
  const auto events = casty::on_event<WalletEvent>(
      [release](WalletState& state, const Paid& event) {
        state.payments.push_back(event);
        state.computed_by.insert(release);
      },
      [](WalletState& state, const Settled& event) { state.outcomes.push_back(event); },
      [](WalletState&, Padded) {});
  const auto authorize = [release](const Authorize& call, const std::string& key) {
    if (call.means == payment_means::expiring ||
        (call.means != payment_means::card && call.begun_by == release)) {
      throw std::runtime_error("this release leaves the call open");
    }
    return key + ',' + release;
  };
  return casty::behaviors::entity(WalletState{}, events, wallet_commands(release),
                                  casty::perform<Authorize>(authorize));
}

struct Table : casty::protocol<Pad, CountPayments> {};

/// Its snapshot must note the number of buckets, because a table of this size would have fewer.
inline casty::entity_behavior<Table> spacious_table() {
  using numbers = std::unordered_set<std::uint64_t>;
  const auto events = casty::on_event<Padded>([](numbers& state, Padded) {
    state.reserve(5000);
    state.insert(state.size());
  });
  const auto commands = casty::on_command<Table>(
      [](casty::entity_context<Table, Padded>& ctx, const Pad&) {
        for (int count = 0; count < 200; ++count) {
          ctx.persist(Padded{});
        }
      },
      [](const numbers& state, const CountPayments&) -> std::uint64_t { return state.size(); });
  return casty::behaviors::entity(numbers(), events, commands);
}

/// The keys last for a century, because stored clusters are read at any later date.
inline void host_wallets(casty::clustered_actor_system& node, const std::string& release) {
  casty::entity_options options{.num_shards = 6, .keep_keys_for = century};
  node.host(cached_wallets, wallet(release), options);
  options.snapshots = casty::snapshot_policy{.events = 16, .keep = 1, .deletes_events = true};
  node.host(compacted_wallets, wallet(release), options);
}

/// Runs the commands on a member or a client.
class hosted_commands {
 public:
  explicit hosted_commands(casty::clustered_actor_system& system) : system_(system) {}

  /// Returns the result, or the code of the error.
  std::string run(std::istream& words) try {
    std::string command;
    std::string argument;
    words >> command >> argument;
    return command == "pay"       ? pay(argument, words)
           : command == "watched" ? std::to_string(watched_->load())
           : command == "local"   ? pay_in_file(argument)
           : command == "table"   ? fill_table_in_file(argument)
           : command == "read"    ? read(named(argument))
                                  : act(command, named(argument));
  } catch (const casty::error& failed) {
    return std::string(to_string(failed.code()));
  }

 private:
  static constexpr casty::duration timeout = casty::duration::seconds(100);

  static casty::entity_name<Wallet> named(const std::string& name) {
    const auto type = name.starts_with("cached/") ? cached_wallets : compacted_wallets;
    return type[name.substr(name.find('/') + 1)];
  }

  static payment_means read_means(std::istream& words) {
    constexpr std::array<std::string_view, 7> names = {"cash",     "card",   "held",  "limited",
                                                       "expiring", "forged", "faulty"};
    std::string name;
    words >> name;
    const auto* const found = std::ranges::find(names, name);
    if (found == names.end()) {
      throw std::invalid_argument("unknown means '" + name + "'");
    }
    return static_cast<payment_means>(found - names.begin());
  }

  std::string pay(const std::string& note, std::istream& words) {
    const payment_means means = read_means(words);
    std::vector<casty::future<Receipt>> asks;
    for (std::string name; words >> name;) {
      asks.push_back(system_.ask<Pay>(named(name).once_for(note, timeout), note, means));
    }
    std::string line;
    for (auto& each : asks) {
      const auto receipt = each.wait();
      line += !receipt                 ? std::string(to_string(receipt.error()))
              : receipt->is_rejected() ? "rejected," + receipt->reason().release
                                       : std::to_string(receipt->value());
      line += ' ';
    }
    return line;
  }

  static std::string pay_in_file(const std::string& path) {
    const casty::journal journal = casty::sqlite_journal(path);
    casty::actor_system system({.workers = 1});
    const auto local = system.spawn(wallet("local").stored_in(journal, "local"));
    system.ask<Pad>(local).within(timeout).get();
    const Receipt receipt =
        system.ask<Pay>(local, "local", payment_means::cash).within(timeout).get();
    return std::to_string(receipt.value());
  }

  static std::string fill_table_in_file(const std::string& path) {
    const casty::journal journal = casty::sqlite_journal(path);
    casty::actor_system system({.workers = 1});
    const auto table = system.spawn(spacious_table().stored_in(journal, "table"));
    system.ask<Pad>(table).within(timeout).get();
    return std::to_string(system.ask<CountPayments>(table).within(timeout).get());
  }

  std::string read(const casty::entity_name<Wallet>& name) {
    const WalletState state = system_.ask<GetWallet>(name.exactly_once(timeout)).get();
    std::string line;
    for (const Paid& each : state.payments) {
      line += "paid," + each.note + ',' + each.call_key + ' ';
    }
    for (const Settled& each : state.outcomes) {
      line += "settled," + each.note + ',' + each.outcome + ' ';
    }
    for (const std::string& each : state.computed_by) {
      line += "by," + each + ' ';
    }
    return line;
  }

  std::string act(const std::string& command, const casty::entity_name<Wallet>& name) {
    if (command == "pad") {
      system_.ask<Pad>(name.exactly_once(timeout)).get();
    } else if (command == "erase") {
      (void)system_.erase(name, timeout).get();
    } else if (command == "watch") {
      system_.spawn(casty::behaviors::watching<CountPayments>(
          name, [watched = watched_](std::uint64_t count) { *watched = count; }));
    } else {
      throw std::invalid_argument("unknown command '" + command + "'");
    }
    return "done";
  }

  casty::clustered_actor_system& system_;
  std::shared_ptr<std::atomic<std::uint64_t>> watched_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
};

}  // namespace bank
