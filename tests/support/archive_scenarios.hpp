/// @file
/// Moves a bank under load from one storage to another, with a fault in each of the two commands.
#pragma once

#include <array>
#include <filesystem>
#include <memory>

#include "cluster/services/transfers.hpp"
#include "support/archived_bank.hpp"

namespace support::archived {

using casty::cluster::transfer_order;

struct move_plan {
  bank_plan from = {};
  bank_plan to = {};
  bool is_final = false;
  /// The fault comes when a command has begun so many activities. 0: there is none.
  std::size_t fault_at = 0;
  bool kills_runner = false;  // otherwise the fault is random
};

/// The facts that the export leaves for the checks after the import.
struct exported_bank {
  std::vector<booking> bookings;
  std::uint64_t began = 0;
  std::uint64_t token = 0;
};

inline void inject_fault(const bank& running, const move_plan& plan) {
  using enum simulation::fault_kind;
  simulation::cluster& c = running.c;
  constexpr std::array kinds{kill, power_cut, pause, partition, slow_disk, failing_disk, full_disk};
  const auto lasts = casty::duration::milliseconds(
      static_cast<std::int64_t>(1 + c.below(c.below(2) == 0 ? 3000 : 15'000)));
  const auto victim = static_cast<unsigned>(c.below(3));
  c.run_for(casty::duration::milliseconds(
      static_cast<std::int64_t>(c.below(plan.kills_runner ? 8 : 60))));
  if (plan.kills_runner) {
    c[1].kill();
  } else if (const std::size_t kind = c.below(kinds.size() + 2); kind < kinds.size()) {
    c.inject({.kind = kinds.at(kind), .nodes = {victim}});
  } else if (kind == kinds.size()) {
    c.set_database(simulation::database_state::down);
  } else {
    c[victim].stop();
  }
  c.run_for(lasts);
  running.settle();
}

/// Runs a command on node 1. If the fault ends it, the first repetition must succeed.
inline void run_command(const bank& running, const move_plan& plan, transfer_order order) {
  struct observed {
    std::set<std::string> activities;
    std::optional<casty::journal_status> status;
    std::size_t notes = 0;
  };
  const bool is_export = order.action == transfer_order::verb::export_archive;
  for (bool has_fault = plan.fault_at != 0;; has_fault = false) {
    const auto seen = std::make_shared<observed>();
    order.exporting.on_progress =
        order.importing.on_progress = [seen](const casty::archive_progress& progress) {
          seen->activities.insert(progress.activity);
        };
    if (is_export) {
      std::filesystem::remove(order.paths[0]);
    }
    const unsigned starts = running.c[1].starts();
    const auto has_ended = [&] { return seen->status || running.c[1].starts() != starts; };
    casty::cluster::start_transfer(
        running.node(), order,
        [seen](const casty::journal_status& status, const casty::archive_summary& summary) {
          seen->status = status;
          seen->notes = summary.notes.size();
        });
    if (has_fault) {
      const std::size_t step = is_export ? 1 + (plan.fault_at % 3) : plan.fault_at;
      (void)running.c.run_until([&] { return has_ended() || seen->activities.size() >= step; },
                                60s);
      inject_fault(running, plan);
    }
    running.c.eventually("the command ends", has_ended, 180s);
    const casty::journal_status status =
        seen->status.value_or(casty::journal_status{casty::errc::unavailable});
    if (!status.failed()) {
      running.c.check("shards delete nothing during an export",
                      !is_export || plan.is_final || seen->notes == 0);
      return;
    }
    running.c.check("the command succeeds: " + status.detail,
                    has_fault && status.failure != casty::errc::corrupt);
  }
}

inline exported_bank export_under_load(const bank& source, const move_plan& plan,
                                       const std::string& path) {
  exported_bank exported;
  if (plan.from.has_data) {  // as after a take-over, far ahead of the clock
    const auto& services = casty::detail::cluster_services_of(source.node());
    services.shards.raise_epochs("journaled-data",
                                 services.journals.self().newest_epoch + (1U << 24U));
    source.c.run_for(2s);
    for (int key = 0; key < 10; ++key) {
      source.state.data.at(0).map<int, int>("squares").put(key, key * key).get();
    }
    exported.token = source.state.data.at(0).lock("lock").hold().get().token();
  }
  // One slow link spreads the cuts in time.
  source.c.inject({.kind = simulation::fault_kind::delay, .nodes = {1, 2}, .amount = 30'000'000});
  source.state.has_load = true;
  source.c.run_for(1s);
  exported.began = source.state.time;
  run_command(source, plan,
              {transfer_order::verb::export_archive, {path}, {.is_final = plan.is_final}});
  const std::size_t before = source.state.bookings.size();
  source.c.run_for(500ms);
  if (!plan.is_final) {
    source.c.eventually(
        "the bank continues", [&] { return source.state.bookings.size() > before + 6; }, 30s);
  }
  exported.bookings = source.state.bookings;
  return exported;
}

// So each credit has its debit, and only the transfers that were open lack their credit.
inline void check_moment(simulation::cluster& c, const books& found, const exported_bank& exported,
                         bool is_final) {
  std::set<std::uint32_t> stored;
  std::uint64_t moment = is_final ? UINT64_MAX - 1 : exported.began;
  for (const auto& [id, booked] : found) {
    for (const std::uint32_t entry : booked) {
      c.check("each entry is in its account, once",
              exported.bookings.at(entry).account == id && stored.insert(entry).second);
      moment = std::max(moment, exported.bookings[entry].began);
    }
  }
  c.check("the archive has entries", stored.size() > 10);
  for (std::uint32_t entry = 0; entry < exported.bookings.size(); ++entry) {
    c.check("the archive has each write that was confirmed before its moment",
            exported.bookings[entry].confirmed > moment || stored.contains(entry));
  }
}

inline void import_and_check(const bank& target, const move_plan& plan,
                             const exported_bank& exported, const std::string& path) {
  simulation::cluster& c = target.c;
  c.check("no shard serves before the import",
          has(failure_of(target.entries_of("0").within(1s)), "casty cluster import"));
  run_command(target, plan, {transfer_order::verb::import_archive, {path}});
  if (c.below(3) == 0) {
    target.restart();
  }
  const auto has_started = [&](const booking& each) {
    return each.confirmed > exported.began || target.state.started.contains(each.account);
  };
  c.eventually(
      "remembered entities start",
      [&] { return plan.to.is_hosted || std::ranges::all_of(exported.bookings, has_started); },
      60s);
  books found = target.read();
  check_moment(c, found, exported, plan.is_final);
  for (unsigned number = 0; number < account_count; ++number) {
    const std::string id = std::to_string(number);
    const auto entity = target.state.accounts.at(number % 3)[id].exactly_once();
    c.check("old requests do not match new ones",
            target.node(number % 3).ask<Book>(entity, UINT32_MAX).wait().has_value());
    found[id].push_back(UINT32_MAX);
  }
  c.check("old requests do not match new ones", target.read() == found);
  if (plan.to.has_data) {
    for (int key = 0; key < 10; ++key) {
      c.check("the data is equal",
              target.state.data.at(2).map<int, int>("squares").get(key).get() == key * key);
    }
    c.check("tokens grow",
            target.state.data.at(2).lock("lock").hold().get().token() > exported.token);
  }
}

/// Returns the report of the import.
inline simulation::report report_of_move(move_plan plan) {
  const folder files;
  const std::string path = files.file("bank.archive");
  exported_bank exported;
  plan.to.awaits_import = true;
  with_bank(plan.from,
            [&](const bank& source) { exported = export_under_load(source, plan, path); });
  return with_bank(plan.to,
                   [&](const bank& target) { import_and_check(target, plan, exported, path); });
}

inline void run_move(move_plan plan) { (void)report_of_move(std::move(plan)); }

/// Nine consecutive seeds have all pairs of storages.
inline move_plan move_of_seed(std::uint64_t seed) {
  move_plan plan{.from = {seed, static_cast<storage>(seed % 3), seed % 4 == 0 ? 13U : 8U},
                 .to = {seed, static_cast<storage>(seed / 3 % 3), seed % 4 < 2 ? 8U : 13U},
                 .is_final = seed % 5 < 2};
  plan.from.is_hosted = plan.to.is_hosted =
      is_hosted_seed(seed) && plan.from.kind != storage::pinned && plan.to.kind != storage::pinned;
  return plan;
}

}  // namespace support::archived
