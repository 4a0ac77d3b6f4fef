/// @file
/// Operations on a cluster of replicated entities: restarts of all nodes, `recover`, backups, and
/// changes of its size. Each `run_` function runs one seed.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "casty/sharding/detail/shard_number.hpp"
#include "support/replicated_scenarios.hpp"

namespace support::replicated {

inline void stop_all(checked_run& run) {
  const bool is_orderly = run.c.below(3) == 0;
  for (const unsigned each : run.shuffled_nodes()) {
    is_orderly ? run.c[each].stop() : crash(run, each);
  }
  run.c.run_for(run.up_to(1000));
}

// The founders return first, so a new cluster forms without the other files.
inline void restart_all(checked_run& run) {
  simulation::cluster& c = run.c;
  if (c.below(2) == 0) {  // this file is outdated at the restart
    crash(run, static_cast<unsigned>(c.below(c.size())));
    c.run_for(run.up_to(7000));
  }
  stop_all(run);
  const duration day = duration::seconds(86'400);
  for (const bool is_founder : {true, false}) {
    for (const unsigned each : run.shuffled_nodes()) {
      if ((each < 3) == is_founder) {
        c[each].set_wall_clock_error(run.up_to(std::uint64_t{2} * 86'400'000) - day);
        c[each].start();
        c.run_for(is_founder || c.below(2) == 0 ? run.up_to(300) : run.up_to(5000));
      }
    }
    if (is_founder && c.size() > 3) {
      c.run_for(run.up_to(5000));
      if (newest_view(c) != nullptr && run.in_sync(0).empty()) {
        c.reached("a shard waits for its last store");
      }
    }
  }
  run.expect_service();
}

inline void recover_waiting_shards(checked_run& run) {
  run.copies.forget_confirmations();
  (void)admin_request(run.c, 0, "recover " + type_name);
}

// Nodes 3 and 4 never return. Only the shards that had no other copy may lose events.
inline void lose_two_files(checked_run& run) {
  simulation::cluster& c = run.c;
  run.seen.has_load = false;
  run.expect_all_voters();
  c.run_for(duration::seconds(1));
  run.expect_all_copies();
  std::vector<observation> safe = run.seen.observed;
  std::erase_if(safe, [&](const observation& each) {
    const std::uint32_t shard =
        casty::detail::shard_number(std::to_string(each.list), run.seen.program.num_shards);
    return run.in_sync(shard).front() >= 3;
  });
  const bool loses_events = safe.size() != run.seen.observed.size();
  std::ranges::for_each(run.shuffled_nodes(), [&](unsigned each) { crash(run, each); });
  for (unsigned each = 0; each < 3; ++each) {
    c[each].start();
  }
  c.run_for(duration::seconds(20));
  c.check("no shard is given up without an operator", run.seen.lost_shards.empty());

  recover_waiting_shards(run);

  run.expect_service();
  c.check("a loss is published", !loses_events || !run.seen.lost_shards.empty());
  if (!safe.empty()) {
    run.expect_observed(safe);
  }
}

inline void restore_backups(checked_run& run) {
  simulation::cluster& c = run.c;
  const std::vector<observation> saved = run.seen.observed;
  for (const unsigned each : run.shuffled_nodes()) {
    (void)admin_request(c, each, "backup " + type_name + " /backup.db");
    c.run_for(run.up_to(300));
  }
  c.run_for(duration::seconds(1));
  stop_all(run);
  run.seen.program.file = "/backup.db";
  run.copies.forget_confirmations();
  run.seen.has_load = false;
  c.heal();
  c.run_for(duration::seconds(8));

  recover_waiting_shards(run);

  run.expect_service();
  run.expect_all_copies();
  run.expect_observed(saved);
}

inline simulation::report run_restarts(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.program.is_durable = true;
  const auto last_step =
      drawn.one_of<void (*)(checked_run&)>({nullptr, nullptr, lose_two_files, restore_backups});
  drawn.options.nodes = last_step == lose_two_files ? 5 : drawn.one_of({3U, 5U});
  if (drawn.options.nodes == 5) {  // some shards have no copy on a founder
    drawn.program.num_shards = 8;
    drawn.program.replication.replicas = drawn.one_of({1U, 1U, 2U});
  }
  if (last_step == restore_backups) {
    drawn.options.node.data_dir.clear();
  }
  return run_drawn(drawn, [last_step](checked_run& run) {
    run.expect_all_copies();
    run.c.run_for(duration::milliseconds(300) + run.up_to(1000));
    restart_all(run);
    run.expect_all_copies();
    run.c.check("no reply is outdated", !run.seen.had_outdated_reply);
    last_step == nullptr ? run.expect_history() : last_step(run);
  });
}

// Three nodes become seven, and then three again.

struct read_model {
  std::map<std::uint32_t, std::uint64_t> offsets;  // by shard
  std::map<std::string, numbers> lists;
};

inline void project_lists(checked_run& run, const std::shared_ptr<read_model>& model) {
  for (std::uint32_t shard = 0; shard < run.seen.program.num_shards; ++shard) {
    run.c[0].system().spawn(behaviors::project(casty::projection{
        .journal = run.seen.lists.at(0).events_of(shard),
        .offset = [=] { return model->offsets[shard]; },
        .on_event = casty::on_positioned_event<Appended>(
            [=](const casty::event_position& place, const Appended& event) {
              model->lists[place.entity].push_back(event.value);
            }),
        .on_page = [=](std::uint64_t position) { model->offsets[shard] = position; },
        .every = duration::milliseconds(500)}));
  }
}

// By default, the zone of a founder is its host.
inline std::string zone_of(unsigned node) { return "node" + std::to_string(node % 3); }

inline void expect_zones(checked_run& run) {
  const auto are_spread = [&] {
    for (std::uint32_t shard = 0; shard < run.seen.program.num_shards; ++shard) {
      std::set<std::string> zones;
      std::ranges::transform(run.in_sync(shard), std::inserter(zones, zones.end()), zone_of);
      if (zones.size() != run.in_sync(shard).size()) {
        return false;
      }
    }
    return true;
  };
  run.c.run_for(duration::seconds(3));
  run.expect_all_copies();
  run.c.check("the copies of a shard are in different zones",
              poll_until(run.c, are_spread, run.c.now() + duration::seconds(10)));
}

inline void drain_and_stop(checked_run& run, unsigned node) {
  (void)admin_request(run.c, node, "drain");
  const auto is_drained = [&] {
    for (std::uint32_t shard = 0; shard < run.seen.program.num_shards; ++shard) {
      if (std::ranges::count(run.in_sync(shard), node) != 0) {
        return false;
      }
    }
    return true;
  };
  run.c.check("a drained node leaves all sets",
              poll_until(run.c, is_drained, run.c.now() + duration::seconds(10)));
  run.c[node].stop();
  run.expect_all_copies(duration::seconds(2));
}

inline simulation::report run_changes_of_size(std::uint64_t seed) {
  drawn_run drawn(seed);
  drawn.options.nodes = 7;
  drawn.program.num_shards = 6;
  drawn.program.snapshots.deletes_events = false;  // the projection needs all events
  return run_drawn(drawn, [&drawn](checked_run& run) {
    simulation::cluster& c = run.c;
    const auto start = [&](unsigned node) {
      drawn.options.node.zone = zone_of(node);
      c[node].start();
    };
    for (unsigned each = 3; each < 7; ++each) {
      c[each].kill();
    }
    run.seen.program.has_clients = false;  // the asks of a node fail when it stops
    const auto model = std::make_shared<read_model>();
    project_lists(run, model);
    run.expect_all_copies();
    c.run_for(duration::seconds(1));

    std::ranges::for_each(std::array{3U, 4U, 5U, 6U}, start);
    expect_zones(run);
    drawn.options.node.version = "2";
    for (const unsigned each : {3U, 4U}) {
      c[each].stop();
      start(each);
      run.expect_all_copies();
    }
    for (unsigned each = 3; each < 7; ++each) {
      drain_and_stop(run, each);
    }

    c.check("no ask fails while the cluster changes its size", run.seen.failed_asks == 0);
    run.expect_history();
    const std::vector<numbers> lists = run.stored_lists();
    c.run_for(duration::seconds(1));
    for (unsigned each = 0; each < list_count; ++each) {
      c.check("the projection has each event once, in order",
              model->lists["lists/" + std::to_string(each)] == lists[each]);
    }
    c.sometimes("an unused copy is erased", [&] { return run.copies.has_erased(); });
    c.run_for(duration::milliseconds(200));
  });
}

}  // namespace support::replicated
