/// @file
/// The settings of a simulated run that tests the promise of replication, drawn from its seed.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <sstream>
#include <string>

#include "casty/testkit/test_system.hpp"
#include "support/entity_forms.hpp"
#include "support/replicated_program.hpp"
#include "support/simulated_members.hpp"

namespace support::copies {

using casty::duration;

/// Each setting has its default most often. A scenario changes those that it needs.
class drawn_settings {
 public:
  explicit drawn_settings(std::uint64_t seed)
      : options(three_founders(seed, 6)), random_(seed ^ 0xC091E5U) {
    options.length = {};
    hosts = one_of({3U, 3U, 3U, 4U, 5U});
    casty::cluster_options& node = options.node;
    node.workers = one_of({1U, 2U});
    node.data_dir = one_in(4) ? "data" : "";
    node.profile = one_in(5) ? casty::cluster_profile::fast : casty::cluster_profile::standard;
    node.unreachable_timeout = scaled(node.unreachable_timeout);
    if (one_in(4)) {
      use_outside_log();
    }
    program.is_hosted = is_hosted_seed(seed);
    program.has_admission = keeps_admission(seed);
    program.is_durable = one_in(2);
    program.replication = {.replicas = one_in(8) ? 3U : 2U,
                           .ack_timeout = scaled(duration::seconds(5))};
    if (one_in(8)) {
      program.replication.min_acks = 1;
    }
    program.commands_per_write = one_of({1U, 1U, 8U});
    if (one_in(4)) {
      program.snapshots = {.events = 6, .keep = 1, .deletes_events = true};
    }
  }

  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return std::data(values)[random_.next() % values.size()];
  }
  [[nodiscard]] bool one_in(unsigned count) { return random_.next() % count == 0; }

  void use_outside_log() {
    using enum casty::agreed_log_engine;
    options.node.agreed_log.engine = one_of({etcd, postgres});
    options.node.seed_nodes.clear();
    options.node.data_dir.clear();
  }
  /// The first `count` machines are the founders. It has no effect with an outside log.
  void set_founders(unsigned count) {
    options.node.seed_nodes.clear();
    for (unsigned each = 0; each < count && !has_outside_log(); ++each) {
      options.node.seed_nodes.push_back(simulation::address_of(each));
    }
  }
  [[nodiscard]] bool has_outside_log() const {
    return options.node.agreed_log.engine != casty::agreed_log_settings().engine;
  }

  [[nodiscard]] std::string text() const {
    const casty::cluster_options& node = options.node;
    const auto seconds = [](duration span) { return static_cast<double>(span.count()) / 1e9; };
    std::ostringstream out;
    out << hosts << " hosts, " << (program.is_durable ? "files, " : "memory, ")
        << (has_outside_log() ? "outside log, " : "raft, ") << node.seed_nodes.size()
        << " seeds, data_dir '" << node.data_dir << "', replicas " << *program.replication.replicas
        << (program.replication.min_acks ? ", min_acks 1" : "")
        << (node.profile == casty::cluster_profile::fast ? ", fast" : "")
        << (program.is_hosted ? ", hosted lists" : "") << ", unreachable_timeout "
        << seconds(node.unreachable_timeout) << ", ack_timeout "
        << seconds(*program.replication.ack_timeout);
    return out.str();
  }

  simulation::options options;
  replicated::settings program;
  unsigned hosts = 3;     // at the beginning; the other machines are spare
  bool has_data = false;  // the program also opens distributed data

 private:
  [[nodiscard]] duration scaled(duration timer) {
    return duration::nanoseconds(timer.count() / 10 * one_of({1, 10, 10, 10, 10, 100}));
  }

  casty::testkit::seeded_random random_;
};

}  // namespace support::copies
