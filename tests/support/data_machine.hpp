/// @file
/// Random batches for the state and the log of one data shard, without a cluster. Batches are lost,
/// repeated and late, sessions end, and the shard crashes in the middle of its writes.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "casty/testkit/unexpected.hpp"
#include "ddata/shard/shard_log.hpp"

namespace support::data {

namespace ddata = casty::ddata;
using ddata::code_of;
using ddata::op_code;

/// The record that selects a structure.
inline std::string selection(ddata::data_kind kind, const std::string& name,
                             const std::string& label = {}) {
  const bool has_keys = kind == ddata::data_kind::map || kind == ddata::data_kind::set;
  return ddata::encoded({.code = code_of(op_code::select),
                         .count = has_keys ? 1U : 0U,
                         .key = static_cast<char>(kind) + name,
                         .value = label,
                         .other = has_keys ? "text" : ""});
}

/// A shard with its journal.
struct stored_shard {
  struct running {
    ddata::shard_state state;
    ddata::shard_log log{state};
  };

  stored_shard() { recover(); }

  [[nodiscard]] std::unique_ptr<running> recovered() const {
    auto next = std::make_unique<running>();
    for (const auto& [sequence, event] : events) {
      (void)next->log.replay(event, sequence);
    }
    next->log.end_replay(epoch);
    return next;
  }
  void recover() {
    ++epoch;
    current = recovered();
  }
  void set_time(std::uint64_t nanoseconds) const {
    current->state.set_time({ddata::time_in(nanoseconds), ddata::time_in(nanoseconds + 50)}, epoch,
                            current->log.changes());
  }
  void write() {
    std::uint64_t sequence = current->log.confirmed();
    for (casty::stored_value& each : current->log.begin_write()) {
      events.emplace(++sequence, std::move(each));
    }
    events.erase(events.begin(), events.upper_bound(current->log.end_write()));
  }
  void write_all() {
    while (current->log.can_write()) {
      write();
    }
  }

  std::map<std::uint64_t, casty::stored_value> events;
  std::uint64_t epoch = 0;
  std::unique_ptr<running> current;
};

class random_machine {
 public:
  explicit random_machine(std::uint64_t seed) : seed_(seed), random_(seed) {}

  void run() {
    const bool is_large = seed_ % 10 == 0;  // its checkpoints need several writes
    for (unsigned step = 0; step < (is_large ? 150 : 600); ++step) {
      session& sender = sessions_.at(below(sessions_.size()));
      shard_.set_time(step + 1);
      const std::uint64_t kind = below(20);
      if (kind < 7) {
        add_batch(sender, is_large);
      } else if (kind < 17 && !sender.open.empty()) {
        deliver(sender, sender.open.at(below(sender.open.size())));
      } else if (kind == 17 && below(8) == 0) {
        replace(sender);
      } else if (kind == 18) {
        compare_with_journal();
      } else if (kind == 19 && below(3) == 0) {
        shard_.recover();
      }
    }
    compare_with_journal();
  }

 private:
  struct batch {
    std::uint64_t number;
    std::string operations;
    std::string first_replies = {};
  };
  struct session {
    ddata::session_id id;
    std::uint64_t next_number = 0;
    std::uint64_t last_claim = 0;
    std::deque<batch> open = {};
  };

  [[nodiscard]] std::uint64_t below(std::uint64_t bound) { return random_.next() % bound; }
  void expect(bool holds, const char* promise) const {
    if (!holds) {
      throw casty::testkit::unexpected(promise, seed_, {});
    }
  }

  // The first operation counts the batches of the session.
  void add_batch(session& sender, bool is_large) {
    using enum ddata::data_kind;
    if (sender.open.size() == 4) {
      return;
    }
    std::string bytes = selection(counter, std::to_string(sender.id.member));
    append(bytes, ddata::record{code_of(op_code::counter_add), ddata::zigzag(1)});
    const auto add = [&](const std::string& selected, const ddata::record& operation) {
      const bool has_terms = seed_ % 3 != 0 && below(2) == 0;
      bytes += selected;
      bytes += has_terms ? ddata::terms_fields{ddata::time_in(below(40)), below(4)}.bytes() : "";
      append(bytes, operation);
    };
    const std::string key = std::to_string(below(6));
    const std::string value(is_large ? 1'000'000 : below(3000), 'v');
    const std::string label = "type " + std::to_string(below(2));
    add(selection(map, "m", label),
        {code_of(below(8) == 0 ? op_code::erase : op_code::put), 0, 0, 0, key, value});
    const std::uint64_t claim = ++sender.last_claim;
    add(selection(counter, "window"),
        {code_of(below(4) == 0 ? op_code::expire : op_code::counter_add), 2});
    const std::uint64_t earlier = claim - below(std::min<std::uint64_t>(claim, 8));
    switch (below(11)) {
      case 0:
      case 4:
        add(selection(queue, "q", label), {code_of(op_code::enqueue), claim, 0, below(2), {}, key});
        break;
      case 5:
        add(selection(queue, "q"), {code_of(std::array{op_code::extend, op_code::fail_first,
                                                       op_code::retry_failed, op_code::destroy}
                                                .at(below(4))),
                                    earlier});
        break;
      case 1:
      case 6:
        add(selection(queue, "q", label), {code_of(op_code::take), claim, 0, below(4)});
        break;
      case 2:
        add(selection(lock, "l"), {code_of(op_code::acquire), claim, 1, below(2)});
        break;
      case 3:
        add(selection(barrier, "b"), {code_of(op_code::arrive), claim, 3, 1, key});
        break;
      default:
        add(selection(lock, "l"),
            {code_of(below(2) == 0 ? op_code::end : op_code::ack), earlier, 0, below(4)});
    }
    sender.open.push_back({sender.next_number++, std::move(bytes)});
  }

  [[nodiscard]] bool apply(const session& sender, const batch& sent, std::string& replies) {
    return shard_.current->state.apply(
        {sender.id, sent.number, sender.open.front().number, 0, sent.operations}, shard_.epoch,
        replies, shard_.current->log.changes());
  }

  void deliver(session& sender, batch& sent) {
    std::string replies;
    if (!apply(sender, sent, replies)) {
      expect(&sent != &sender.open.front(), "the oldest open batch is refused");
      return;
    }
    expect(ddata::record_reader(replies).next().number == sent.number + 1,
           "a batch is not applied once and in order");
    expect(sent.first_replies.empty() || sent.first_replies == replies,
           "a repeated batch gets other replies");
    while (shard_.current->log.confirmed() < shard_.current->log.last_change()) {
      shard_.write();  // the rest of a checkpoint may still be open
    }
    sent.first_replies = replies;
    if (&sent == &sender.open.front() && below(3) != 0) {
      sender.open.pop_front();
    }
  }

  [[nodiscard]] std::uint64_t lock_holders() const {
    for (const ddata::structure_summary& each : shard_.current->state.describe().structures) {
      if (ddata::kind_in(each.id) == ddata::data_kind::lock) {
        return each.holders.empty() ? 0 : each.holders.front().token;
      }
    }
    return 0;
  }

  // Late batches of the session follow its removal, and its end.
  void replace(session& ended) {
    ddata::shard_state& state = shard_.current->state;
    std::string replies;
    state.remove_session(ended.id, shard_.epoch, shard_.current->log.changes());
    add_batch(ended, false);
    ended.open.front().number = 0;
    expect(!apply(ended, ended.open.front(), replies), "a batch of a removed session is applied");
    state.end_session(ended.id, shard_.epoch, shard_.current->log.changes());

    const std::uint64_t token = lock_holders();
    ended.open.front().operations = selection(ddata::data_kind::lock, "l") +
                                    ddata::encoded({code_of(op_code::end), ended.last_claim});
    (void)apply(ended, ended.open.front(), replies);
    expect(lock_holders() == token, "a late release frees the permit of another holder");
    shard_.write_all();
    ended = {{1, ++last_member_}};
  }

  void compare_with_journal() {
    shard_.write_all();
    const std::string saved = shard_.current->state.save();
    expect(shard_.recovered()->state.save() == saved, "the journal gives another state");
    ddata::shard_state restored;
    restored.restore(saved);
    expect(restored.save() == saved && restored.data_bytes() == shard_.current->state.data_bytes(),
           "a checkpoint gives another state");
  }

  std::uint64_t seed_;
  casty::testkit::seeded_random random_;
  stored_shard shard_;
  std::vector<session> sessions_{{{1, 1}}, {{1, 2}}, {{1, 3}}};
  std::uint64_t last_member_ = 3;
};

/// @throws  `testkit::unexpected` for a broken promise.
inline void run_machine(std::uint64_t seed) {
  try {
    random_machine(seed).run();
  } catch (const casty::error& failed) {
    throw casty::testkit::unexpected(failed.what(), seed, {});
  }
}

}  // namespace support::data
