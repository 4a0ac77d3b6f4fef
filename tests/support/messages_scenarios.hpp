/// @file
/// Simulated runs of accounts with reminders and outboxes. Each `run_` function runs one seed.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "support/messages_journals.hpp"
#include "support/recorded_log.hpp"

namespace support::messages {

[[nodiscard]] std::string text_of(const settings& program);

/// Three nodes without load or random faults.
struct bank {
  simulation::cluster& c;
  history& seen;
  journal_watch& journals;
  const recorded_log& log;

  /// `errc{}` if the account has replied.
  [[nodiscard]] casty::errc attempt(const std::string& name, std::vector<Step> steps) const;
  void perform(const std::string& name, std::vector<Step> steps) const {
    c.check("the account replies", attempt(name, std::move(steps)) == casty::errc{});
  }
  /// The first `count` accounts get the command, 500 at a time.
  void perform_in_many(unsigned count, const std::vector<Step>& steps) const;
  /// Lets time pass, and checks the journals.
  [[nodiscard]] const stored_account& after(duration span, const std::string& name) const;
  void set_clocks(duration ahead) const;
  void kill_all() const;
  void start_all() const;
  void spawn_all_vaults(bool are_event_sourced = true) const;
};
simulation::report with_bank(const settings& program, const std::function<void(bank&)>& scenario,
                             std::uint64_t seed = 1);
/// Runs the scenario on each kind of storage.
void with_each_bank(settings program, const std::function<void(bank&)>& scenario);

// With random settings, load and faults. The seed modulo 4 chooses the storage.
simulation::report run_reminders(std::uint64_t seed);
simulation::report run_clock_jumps(std::uint64_t seed);
simulation::report run_transfers(std::uint64_t seed);
simulation::report run_poison_and_full_disks(std::uint64_t seed);

// Races that random faults seldom cause.
simulation::report run_late_commit(std::uint64_t seed);
simulation::report run_unconfirmed_commit(std::uint64_t seed);
simulation::report run_late_repetition(std::uint64_t seed);
simulation::report run_former_list(std::uint64_t seed);
simulation::report run_overtaken_report(std::uint64_t seed);
simulation::report run_stop_with_open_batch(std::uint64_t seed);
simulation::report run_paused_announcement(std::uint64_t seed);

}  // namespace support::messages
