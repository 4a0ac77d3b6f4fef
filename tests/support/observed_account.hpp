/// @file
/// An event-sourced account, and a journal whose writes a test can hold back from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"

namespace observed {

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct Deposited {
  std::int64_t cents;
  std::string note;
};

inline casty::behavior<Deposit> account(const std::string& id, const casty::journal& journal) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Deposited>(
          [](std::int64_t balance, const Deposited& event) { return balance + event.cents; }),
      .on_command = casty::on_command<Deposit>([](const std::int64_t& balance, const Deposit& m) {
        m.reply_to.tell(balance + m.cents);
        return casty::behaviors::persisted(Deposited{m.cents, "cash"});
      }),
  });
}

class held_journal final : public casty::event_journal {
 public:
  explicit held_journal(casty::journal inner) : inner_(std::move(inner)) {}

  /// Holds `persist` and `load` back, or lets them run.
  void hold(bool is_held) {
    const std::lock_guard lock(mutex_);
    is_held_ = is_held;
    for (const auto& each : std::exchange(waiting_, {})) {
      each();
    }
  }

  void persist(std::string_view entity, std::uint64_t previous,
               std::vector<casty::stored_value> events,
               casty::reply_to<casty::journal_status> done) override {
    run([this, id = std::string(entity), previous, events = std::move(events), done] {
      inner_->persist(id, previous, events, done);
    });
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            casty::reply_to<casty::event_page> done) override {
    run([this, id = std::string(entity), previous, count_max, done] {
      inner_->load(id, previous, count_max, done);
    });
  }
  void save_snapshot(std::string_view entity, casty::stored_snapshot snapshot, std::uint32_t keep,
                     casty::reply_to<casty::journal_status> done) override {
    inner_->save_snapshot(entity, std::move(snapshot), keep, std::move(done));
  }
  void load_snapshot(std::string_view entity,
                     casty::reply_to<casty::snapshot_result> done) override {
    inner_->load_snapshot(entity, std::move(done));
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 casty::reply_to<casty::journal_status> done) override {
    inner_->delete_to(entity, sequence, std::move(done));
  }
  void entities(std::string_view previous, std::size_t count_max,
                casty::reply_to<casty::entity_page> done) override {
    inner_->entities(previous, count_max, std::move(done));
  }
  void read(std::uint64_t previous, std::size_t count_max,
            casty::reply_to<casty::event_stream_page> done) override {
    inner_->read(previous, count_max, std::move(done));
  }

 private:
  void run(std::function<void()> operation) {
    const std::lock_guard lock(mutex_);
    if (is_held_) {
      waiting_.push_back(std::move(operation));
    } else {
      operation();
    }
  }

  casty::journal inner_;
  std::mutex mutex_;
  bool is_held_ = false;
  std::vector<std::function<void()>> waiting_;
};

}  // namespace observed
