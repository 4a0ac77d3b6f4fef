// The runs without random faults.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>

#include "casty/testkit/unexpected.hpp"
#include "cluster/services/node_services.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "support/messages_scenarios.hpp"
#include "support/simulated_members.hpp"

namespace support::messages {

using namespace std::chrono_literals;

casty::errc bank::attempt(const std::string& name, std::vector<Step> steps) const {
  const auto reply = ask_account(c[nodes_up(c).front()], seen, name, std::move(steps)).wait();
  if (!reply) {
    return reply.error();
  }
  seen.acknowledged[name] = *reply;
  return {};
}

void bank::perform_in_many(unsigned count, const std::vector<Step>& steps) const {
  for (unsigned first = 0; first < count; first += 500) {
    std::map<std::string, casty::future<std::uint64_t>> replies;
    for (unsigned each = first; each < std::min(first + 500, count); ++each) {
      replies.emplace(account(each), ask_account(c[each % 3], seen, account(each), steps));
    }
    for (auto& [name, reply] : replies) {
      seen.acknowledged[name] = std::move(reply).get();
    }
  }
}

const stored_account& bank::after(duration span, const std::string& name) const {
  c.run_for(span);
  journals.check();
  return journals.stored[name];
}

void bank::set_clocks(duration ahead) const {
  for (unsigned each = 0; each < c.size(); ++each) {
    c[each].set_wall_clock_error(ahead);
  }
}

void bank::kill_all() const {
  for (const unsigned each : nodes_up(c)) {
    c[each].kill();
  }
}

void bank::start_all() const {
  c.heal();
  c.eventually("one cluster", [this] { return is_whole(c); }, 30s);
  c.run_for(2s);
}

void bank::spawn_all_vaults(bool are_event_sourced) const {
  for (const unsigned each : nodes_up(c)) {
    spawn_vaults(c[each], seen, are_event_sourced);
  }
  c.run_for(2s);
}

simulation::report with_bank(const settings& program, const std::function<void(bank&)>& scenario,
                             std::uint64_t seed) {
  recorded_log log;
  simulation::options options = log.with(three_founders(seed));
  options.length = {};
  return simulation::run<history>(
      options,
      [&](simulation::node& node, history& seen) {
        if (seen.refs.empty()) {
          seen.program = program;
        }
        start_program(node, seen);
      },
      [&](simulation::cluster& c, history& seen) {
        journal_watch journals(c, seen);
        journals.description = text_of(program);
        bank all{c, seen, journals, log};
        all.start_all();
        scenario(all);
      });
}

void with_each_bank(settings program, const std::function<void(bank&)>& scenario) {
  using enum storage;
  for (const storage kind : {shared, minimal, pinned, replicated}) {
    CAPTURE(static_cast<int>(kind));
    program.kind = kind;
    CHECK_NOTHROW(with_bank(program, scenario));
  }
}

// The commit arrives after the wake-up that its announcement has caused.
simulation::report run_late_commit(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.seen.delay_of_write = [delay = duration(5s)](std::string_view entity) mutable {
      return entity == account(0) ? std::exchange(delay, {}) : duration();
    };
    (void)all.attempt(account(0), {{action::transfer, account(1), 1}});
    all.c.run_for(6s);
    all.journals.expect_all_done();
  };
  return with_bank({.kind = static_cast<storage>(seed % 2)}, scenario, seed);
}

// The same in a stream: the entity recovers after its write has timed out.
simulation::report run_unconfirmed_commit(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.perform(account(0), {{action::once, "first use", 1}});
    all.journals.expect_all_done();
    const unsigned owner = *all.seen.homes.at(account(0));
    all.c[(owner + 1) % 3].set_disk_delay(duration::max());
    all.c[(owner + 2) % 3].set_disk_delay(duration::max());
    (void)all.attempt(account(0), {{action::once, "key", 1}});
    all.c.run_for(duration::milliseconds(static_cast<std::int64_t>(all.c.below(4000))));
    all.c.heal();
    all.c.run_for(5s);
    all.journals.expect_all_done();
  };
  return with_bank({.kind = storage::replicated,
                    .replication = {.replicas = 2, .min_acks = 1, .ack_timeout = 500ms}},
                   scenario, seed);
}

// An old attempt arrives again: after snapshots and a recovery, and after the end of its mark.
simulation::report run_late_repetition(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.perform(account(0), {{action::notify, account(1)}});
    const auto delivery = all.after(1ms, account(0)).deliveries.at(1);
    const auto repeat = [&] {
      all.journals.expect_all_done();
      auto& shards = casty::detail::cluster_services_of(all.c[0].system()).shards;
      casty::sharding::send_task(casty::sharding::find_shard_actor(shards, "accounts", "1"), "1",
                                 {casty::detail::delivery_task{.mark = {"0", delivery.number},
                                                               .message = delivery.message}});
      all.journals.expect_all_done();
    };
    repeat();
    all.perform(account(1), {{action::cancel}, {action::cancel}, {action::unload}});
    repeat();
    all.perform(account(2), {{action::transfer, account(1), 1}});
    repeat();
    all.c.check("the notice has arrived", all.seen.notices.size() == 1);
  };
  return with_bank(
      {.kind = static_cast<storage>(seed % 3), .num_shards = 1, .snapshots = {2, 1, true}},
      scenario, seed);
}

// As after an import, open deliveries have the id and the low tickets of another list.
simulation::report run_former_list(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.perform(account(0), {{action::transfer, account(1), 1}});
    all.journals.expect_all_done();
    for (const std::string& name : {account(2), account(3)}) {
      const auto message = casty::detail::store_message(Step{action::deposit, name, 1, 1});
      const casty::detail::stored_delivery delivery{"accounts", "1", message, {2, {1, 1}, 1}};
      (*stored_journal(all.c[0], storage::shared))
          ->persist(name, 0,
                    {casty::stored_value::of(Step{action::transfer, account(1), 1}),
                     casty::detail::messages_event({.deliveries = {delivery}})},
                    casty::ignored);
      all.perform(name, {});
      all.c.run_for(3s);
    }
    all.journals.expect_all_done();
  };
  return with_bank({.num_shards = 1}, scenario, seed);
}

// An announcement has a longer way than a report, so this order is tested without actors.
simulation::report run_overtaken_report(std::uint64_t seed) {
  casty::sharding::wake_entries entries;
  entries.open(1, 1);
  (void)entries.announce("0", 1000, false);
  const std::string woken = entries.begin_wake_up();
  const auto ticket = entries.announce(woken, 5000, true);
  (void)entries.written();
  if (entries.reported(woken, {}) != 5000 || entries.floor() != ticket) {
    throw casty::testkit::unexpected("a report has replaced a later announcement", seed, {});
  }
  return {};
}

simulation::report run_stop_with_open_batch(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.perform(account(1), {{action::once, "first use", 1}});
    all.seen.script = [](context& ctx) { ctx.stop(ctx.self()); };
    (void)all.attempt(account(0), {{action::once, "key", 1000}, {action::script}});
    all.journals.expect_all_done();
  };
  return with_bank({.kind = static_cast<storage>(seed % 4), .commands_per_write = 8}, scenario,
                   seed);
}

// A journal without fencing takes the announcement after the next owner has read the list.
simulation::report run_paused_announcement(std::uint64_t seed) {
  const auto scenario = [](bank& all) {
    all.perform(account(0), {{action::once, "first use", 1}});
    all.journals.expect_all_done();
    const unsigned owner = *all.seen.homes.at(account(0));
    const auto is_writing = std::make_shared<bool>();
    all.seen.delay_of_write = [is_writing](std::string_view entity) {
      *is_writing |= entity.starts_with("casty.wake/");
      return duration();
    };
    all.seen.refs.at(owner)["0"].tell(Step{action::once, "key", 1000});
    all.c.eventually("the list writes", [&] { return *is_writing; }, 1s);
    all.c[owner].pause();
    all.c.partition({owner});
    all.c.run_for(12s);
    all.c[owner].resume();
    all.c.check("a former owner commits no reminder", all.after(5s, account(0)).reminders.empty());
  };
  return with_bank({.kind = storage::minimal, .num_shards = 1}, scenario, seed);
}

}  // namespace support::messages
