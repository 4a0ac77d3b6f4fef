/// @file
/// Entities with many events, in a simulation whose deletions are slow enough to be interrupted.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/sharding/projection.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/shard_access.hpp"
#include "support/faulty_journal.hpp"
#include "support/recorded_log.hpp"
#include "support/stored_accounts.hpp"

namespace support::histories {

/// Stores so many events, and replies with the new total.
struct Add {
  std::uint64_t readings;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Forget {};
struct Stop {};
struct Meter : casty::protocol<Add, Forget, Stop> {};
struct Reading {};
struct Total {
  std::uint64_t readings = 0;
};
struct UnstorableTotal {
  std::uint64_t readings = 0;
  void* cache = nullptr;
};

/// The calls of `delete_to` for meters, on all nodes. Sizes are in records.
struct deletion_calls {
  casty::duration delay = casty::duration::milliseconds(100);
  bool fail = false;

  std::map<std::string, std::uint64_t> deleted;
  std::uint64_t count = 0;
  std::uint64_t largest = 0;
  std::uint64_t open = 0;
  std::uint64_t open_max = 0;
};

/// Counts the deletions, and delays their replies.
class counting_journal final : public faulty_journal {
 public:
  counting_journal(casty::journal inner, casty::actor_system& system, deletion_calls& calls)
      : faulty_journal(std::move(inner)), calls_(&calls), replier_(system.spawn(replier(calls))) {}

  void delete_to(std::string_view entity, std::uint64_t sequence,
                 casty::reply_to<casty::journal_status> done) override {
    if (!entity.starts_with("meters/")) {
      faulty_journal::delete_to(entity, sequence, std::move(done));
    } else if (calls_->fail) {
      done.tell({casty::errc::full, "the disk is full"});
    } else {
      std::uint64_t& deleted = calls_->deleted[std::string(entity)];
      const std::uint64_t size = sequence - std::min(deleted, sequence);
      deleted += size;
      calls_->largest = std::max(calls_->largest, size);
      calls_->open += size;
      calls_->open_max = std::max(calls_->open_max, calls_->open);
      faulty_journal::delete_to(entity, sequence, casty::ignored);
      replier_.tell(Deletion{size, false, std::move(done)});
    }
  }

 private:
  struct Deletion {
    std::uint64_t size;
    bool is_due;
    casty::reply_to<casty::journal_status> done;
  };

  static casty::behavior<Deletion> replier(deletion_calls& calls) {
    return casty::behaviors::receive<Deletion>(
        [&calls](casty::actor_context<Deletion>& ctx, Deletion m) {
          if (std::exchange(m.is_due, true)) {
            calls.open -= m.size;
            m.done.tell({});
          } else {
            ctx.timers().once(std::to_string(++calls.count), std::move(m), calls.delay);
          }
          return casty::behaviors::same;
        });
  }

  deletion_calls* calls_;
  casty::actor_ref<Deletion> replier_;
};

/// Three nodes with one shard. The caller is not its first owner. Replicated streams cannot be
/// wrapped, so they get slow disks instead, and leave `calls` empty.
class meters {
 public:
  meters(const account_storage& storage, casty::snapshot_policy snapshots)
      : storage_(storage), snapshots_(snapshots) {}

  void run(const std::function<void(meters&)>& scenario) {
    simulation::options options = log.with(three_founders(1));
    options.length = {};
    options.node.data_dir = "data";
    (void)simulation::run(options, std::bind_front(&meters::start, this),
                          [&](simulation::cluster& cluster) {
                            c = &cluster;
                            settle_shards(cluster);
                            caller_ = (owner() + 1) % 3;
                            for (unsigned each = 0; each < 3 && is_replicated(); ++each) {
                              cluster[each].set_disk_delay(casty::duration::milliseconds(50));
                            }
                            scenario(*this);
                          });
  }

  template <class State>
  [[nodiscard]] casty::behavior<Meter> meter(const std::string& id, const casty::journal& journal) {
    namespace behaviors = casty::behaviors;
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "meters/" + id,
        .journal = journal,
        .initial_state = State(),
        .on_event = casty::on_event<Reading>([this](State total, Reading /*event*/) {
          ++applied;
          ++total.readings;
          return total;
        }),
        .on_command = casty::on_command<Meter>(
            [](const State& total, const Add& m) {
              m.reply_to.tell(total.readings + m.readings);
              return casty::effect<Reading>(std::vector<Reading>(m.readings));
            },
            [](casty::command_context<Meter>& ctx, const State& /*total*/, Forget /*m*/) {
              ctx.erase();
              return behaviors::same;
            },
            [](Stop /*m*/) { return behaviors::stopped; }),
        .snapshots = snapshots_});
  }

  [[nodiscard]] casty::journal journal_of(const simulation::node& node) {
    const casty::journal plain = storage_.journal_of(node);
    return is_replicated() ? plain
                           : std::make_shared<counting_journal>(plain, node.system(), calls);
  }
  [[nodiscard]] casty::clustered_actor_system& node() const { return (*c)[caller_].system(); }
  [[nodiscard]] casty::entity_ref<Meter> operator[](const std::string& id) const {
    return types_.at(caller_)[id];
  }
  [[nodiscard]] std::uint64_t add(std::uint64_t readings, const std::string& id = "a") const {
    return node().ask<Add>((*this)[id].exactly_once(), readings).get();
  }
  [[nodiscard]] unsigned owner() const {
    const auto owners = casty::sharding::owners_of(casty::detail::shards_of(node()), "meters");
    return static_cast<unsigned>(owners.at(0).at(4) - '0');
  }
  void restart_owner() const {
    simulation::node& restarted = (*c)[owner()];
    restarted.kill();
    restarted.start();
    settle_shards(*c);
  }

  /// The number of records that the journal has lost. This does not start the entity.
  [[nodiscard]] std::uint64_t deleted(const std::string& id = "a") const {
    namespace sharding = casty::sharding;
    casty::clustered_actor_system& system = (*c)[owner()].system();
    const sharding::token_ptr token =
        sharding::find_storage(casty::detail::shards_of(system), "meters")->tokens().at(0);
    const auto loader = system.spawn(casty::behaviors::receive<Load>([&](const Load& m) {
      (*sharding::access_of(*token).store())->load("meters/" + id, 0, 1, m.reply_to);
      return casty::behaviors::stopped;
    }));
    const casty::event_page page = system.ask<Load>(loader).get();
    c->check("the oldest event is loaded", !page.status.failed());
    return page.events.empty() ? page.last : page.first - 1;
  }
  void await_deletion_of(std::uint64_t sequence) const {
    const casty::duration deadline = c->now() + casty::duration::seconds(60);
    while (deleted() < sequence) {
      c->check("the deletion advances", c->now() < deadline);
      c->run_for(casty::duration::milliseconds(50));
    }
  }

  void project() {
    const auto count = [this](Reading /*event*/) {
      if (is_projection_down) {
        throw std::runtime_error("the table is down");
      }
      ++projected;
    };
    for (const auto& each : types_) {
      each.second.project("count", [count](std::uint32_t /*part*/) {
        return casty::shard_projection{.on_event = casty::on_positioned_event<Reading>(count)};
      });
    }
  }

  simulation::cluster* c = nullptr;
  recorded_log log;
  deletion_calls calls;
  std::uint64_t applied = 0;  // by event handlers
  std::uint64_t projected = 0;
  bool is_projection_down = false;

 private:
  struct Load {
    casty::reply_to<casty::event_page> reply_to;
  };

  [[nodiscard]] bool is_replicated() const noexcept {
    return storage_.kind == casty::sharding::storage_kind::replicated;
  }

  void start(simulation::node& started) {
    const casty::journal journal = journal_of(started);
    casty::sharding_options options = storage_.options_with(journal);
    options.num_shards = 1;
    options.name_prefix = "meters/";
    if (!options.pinned_to.empty()) {
      options.pinned_to.resize(1);
    }
    const auto entity = [this, journal](const std::string& id) {
      return meter<Total>(id, journal);
    };
    types_.insert_or_assign(
        started.number(),
        started.system().spawn(casty::behaviors::sharded(entity, options), "meters"));
    started.system().started();
  }

  account_storage storage_;
  casty::snapshot_policy snapshots_;
  unsigned caller_ = 0;
  std::map<unsigned, casty::sharded_ref<Meter>> types_;
};

}  // namespace support::histories
