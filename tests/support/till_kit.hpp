/// @file
/// Hosted tills in the test kit, and in a simulated cluster without faults.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "casty/simulation.hpp"
#include "casty/simulation/entity_kit.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"
#include "support/till_program.hpp"
#include "testkit/stored_records.hpp"

namespace support::tills {

struct till_kit {
  void host(const casty::entity_options& options = {}) {
    (void)host_tills(kit.system(), world, options);
  }
  void restart(const casty::entity_options& options = {}) {
    kit.restart();
    host(options);
  }
  casty::result<Verdict> book(const Order& order, const std::string& id = "a") {
    return kit.ask<Book>(tills[id], order);
  }
  casty::result<Verdict> book_once(const std::string& key, const Order& order) {
    return kit.ask<Book>(tills["a"].once_for(key), order);
  }
  [[nodiscard]] Books read(const std::string& id = "a") { return kit.ask<Read>(tills[id]).value(); }
  [[nodiscard]] double metric(std::string_view name) const { return metric_of(kit.system(), name); }

  [[nodiscard]] std::vector<casty::stored_value> records(const std::string& entity = "tills/a") {
    std::vector<casty::stored_value> found;
    for (std::uint64_t last = 0;;) {
      const auto page = casty::testkit::detail::journal_reply<casty::event_page>(
          kit.system(), [&](casty::reply_to<casty::event_page> to) {
            kit.journal()->load(entity, last, 1000, std::move(to));
          });
      if (page.events.empty()) {
        return found;
      }
      found.insert(found.end(), page.events.begin(), page.events.end());
      last = page.first + page.events.size() - 1;
    }
  }

  outside world;
  casty::testkit::entity_kit kit{1, casty::log_level::off};
};

/// Three members, and a client.
struct till_cluster {
  till_cluster() {
    options.length = {};
    options.clients = 1;
    options.node.data_dir = "data";
    options.node.storage = "sqlite:events";
  }

  /// It runs when the cluster has formed.
  void run(const std::function<void(simulation::cluster&)>& scenario) {
    const auto start = [this](simulation::node& node) {
      if (!node.is_client()) {
        program ? program(node) : (void)host_tills(node.system(), world, hosted);
        node.system().started();
      }
    };
    (void)simulation::run(log.with(options), start, [&](simulation::cluster& c) {
      c.run_for(duration::seconds(10));
      scenario(c);
    });
  }

  simulation::options options = three_founders(1, 4);
  casty::entity_options hosted = {.num_shards = 3};
  std::function<void(simulation::node&)> program;  ///< replaces the call of `host`
  outside world;
  std::vector<std::shared_ptr<outside>> kept;  ///< of a `program`, for each process
  recorded_log log;
};

[[nodiscard]] inline bool fails_with(const auto& reply, errc code, std::string_view part = {}) {
  return !reply && reply.error() == code && error_text(reply).find(part) != std::string::npos;
}

}  // namespace support::tills
