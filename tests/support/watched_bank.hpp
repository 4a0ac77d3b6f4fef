/// @file
/// Simulated nodes that keep asking their accounts, and an operator who reads their findings.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "observe/findings.hpp"
#include "support/admin_request.hpp"
#include "support/stored_accounts.hpp"

namespace support {

/// The findings of a node about itself and its cluster, as lines "kind: text".
inline std::vector<std::string> findings_of(simulation::cluster& c, unsigned node) {
  namespace detail = casty::detail;
  const auto take = [&](detail::worker_pool& system, detail::census::visitor visit) {
    const auto has_ended = std::make_shared<bool>(false);
    auto census = std::make_shared<detail::census>(std::move(visit), [=] { *has_ended = true; });
    for (detail::worker* const each : system.all_workers()) {
      begin_census(census, *each->inbox);
    }
    census.reset();
    c.eventually("the census", [&] { return *has_ended; }, casty::duration::seconds(1));
    return casty::observe::census_result();
  };
  detail::worker_pool& system = detail::pool_of(*detail::services_of(c[node].system()));
  const casty::observe::actor_survey survey = casty::observe::survey_actors(system, take);
  std::vector<std::string> lines;
  for (const auto& each : casty::observe::finder().findings_of(system, survey, 0)) {
    lines.push_back(each.kind + ": " + each.text);
  }
  const std::string reply = admin_request(c, node, "findings");
  for (std::size_t at = reply.find("{\"kind\""); at != std::string::npos;
       at = reply.find("{\"kind\"", at + 1)) {
    std::string line = reply.substr(at + 9, reply.find("\"}", at) - at - 9);
    lines.push_back(line.replace(line.find('"'), 10, ": "));
  }
  return lines;
}

class watched_bank {
 public:
  static constexpr unsigned accounts = 6;

  /// For the program of a node.
  void add(simulation::node& node, casty::sharded_ref<Account> spawned) {
    casty::detail::services_of(node.system())->measures.is_observed = true;
    node.system().started();
    askers_.erase(node.number());
    askers_.emplace(node.number(), asker{std::move(spawned)});
  }

  /// Each node asks each account once a second. Fails if the asks of a node to an account have
  /// failed for 10 s, and no node has a finding that could be their cause.
  void run(simulation::cluster& c, unsigned seconds, std::int64_t cents = 1) {
    for (unsigned second = 0; second < seconds; ++second) {
      bool needs_cause = false;
      for (auto& [node, each] : askers_) {
        if (runs(c[node])) {
          needs_cause = ask(c[node], each, cents) || needs_cause;
        }
      }
      if (needs_cause) {
        ++long_failures;
        const std::string shown = findings(c, {"failing_asks", "few_copies", "missing_member",
                                               "hot_entity", "busy_actor", "shard_queue"});
        if (shown.empty()) {
          c.check("a finding names the cause of" + history + '\n' + findings(c), false);
        }
      }
      c.run_for(casty::duration::seconds(1));
    }
  }

  /// The 10 s begin anew, because open asks still time out after their cause has ended.
  void heal(simulation::cluster& c) {
    c.heal();
    for (auto& each : askers_) {
      each.second.seconds_without_reply.clear();
    }
  }

  /// Of all running nodes.
  static std::string findings(simulation::cluster& c,
                              const std::vector<std::string>& omitted = {}) {
    std::string text;
    for (unsigned node = 0; node < c.size(); ++node) {
      for (const std::string& each :
           runs(c[node]) ? findings_of(c, node) : std::vector<std::string>()) {
        if (std::ranges::count(omitted, each.substr(0, each.find(':'))) == 0) {
          text += each + '\n';
        }
      }
    }
    return text;
  }

  unsigned long_failures = 0;
  std::string history;  // for the text of a failure

 private:
  struct asker {
    casty::sharded_ref<Account> type;
    std::list<std::pair<unsigned, casty::future<std::int64_t>>> open = {};
    std::map<unsigned, unsigned> seconds_without_reply = {};
  };

  static bool runs(const simulation::node& node) { return node.is_up() && !node.is_paused(); }

  static bool ask(simulation::node& node, asker& own, std::int64_t cents) {
    std::vector<unsigned> failed;
    for (auto each = own.open.begin(); each != own.open.end();) {
      if (!each->second.is_ready_within(casty::duration())) {
        ++each;
        continue;
      }
      try {
        (void)each->second.get();
        own.seconds_without_reply[each->first] = 0;
      } catch (const casty::error&) {
        failed.push_back(each->first);
      }
      each = own.open.erase(each);
    }
    for (unsigned each = 0; each < accounts; ++each) {
      ++own.seconds_without_reply[each];
      own.open.emplace_back(
          each, node.system().ask<Deposit>(own.type["a" + std::to_string(each)], cents));
    }
    return std::ranges::any_of(failed,
                               [&](unsigned each) { return own.seconds_without_reply[each] > 10; });
  }

  std::map<unsigned, asker> askers_;
};

}  // namespace support
