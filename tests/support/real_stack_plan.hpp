/// @file
/// The settings and the faults of a run of the real stack, drawn from a seed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "support/real_stack_program.hpp"

namespace support::real_stack {

enum class trouble : std::uint8_t {
  crash,
  quick_restart,
  crash_of_majority,
  restart_of_all,
  planned_leave,
  pause,
  partition,
  total_partition,
  wrong_wall_clock,
  database_trouble,
  burst,
  store_trouble,  // only in plans with a store
};

inline constexpr std::array trouble_names{
    "crash", "quick_restart", "crash_of_majority", "restart_of_all",   "planned_leave",
    "pause", "partition",     "total_partition",   "wrong_wall_clock", "database_trouble",
    "burst", "store_trouble"};

struct plan {
  unsigned nodes = 3;
  std::string config;  // casty.toml
  entity_options options;
  std::vector<trouble> troubles;
};

class plan_drawing {
 public:
  explicit plan_drawing(std::uint64_t seed, bool has_store = false)
      : random_(seed ^ 0x57AC4U), has_store_(has_store) {}

  [[nodiscard]] plan draw() {
    plan drawn;
    drawn.nodes = one_of({3U, 3U, 4U, 5U});
    drawn.config = draw_config();
    drawn.options.num_shards = one_of({3U, 6U});
    drawn.options.passivate_after = duration::seconds(one_of({0, 1, 120}));
    if (one_of({false, true})) {
      drawn.options.snapshots = {.events = 10, .keep = 2, .deletes_events = one_of({false, true})};
    }
    for (unsigned each = 0; each < 3; ++each) {
      add_episode(drawn.troubles);
    }
    drawn.options.names_journal = one_of({false, true});
    return drawn;
  }

 private:
  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return std::data(values)[random_.next() % values.size()];
  }

  [[nodiscard]] std::string draw_config() {
    std::string text = "[system]\nworkers = ";
    text += one_of({"1\n", "2\n"});
    if (has_store_) {
      text += "[cluster]\nlog.engine = 'postgres'\n";
    } else {
      text += "[cluster]\nseed_nodes = ['node0:1', 'node1:1', 'node2:1']\n";
      text += one_of({"", "data_dir = 'data'\n"});
    }
    text += one_of({"", "", "", "", "profile = 'fast'\n"});
    text += one_of({"", "unreachable_timeout_seconds = 5.0\n"});
    if (one_of({false, true})) {
      text += "[actors.client.mailbox]\ncapacity = 0\n[defaults.mailbox]\n";
      text += one_of({"capacity = 16\n", "capacity = 64\n"});
      text += one_of({"", "overflow = 'drop_oldest'\n", "overflow = 'backpressure'\n"});
    }
    text += one_of({"", "", "[defaults.supervision]\nstrategy = 'restart'\n"});
    return text;
  }

  // Some faults leave damage that only a certain later fault shows, so these pairs come often.
  void add_episode(std::vector<trouble>& troubles) {
    const auto first =
        static_cast<trouble>(random_.next() % (trouble_names.size() - (has_store_ ? 0 : 1)));
    troubles.push_back(first);
    if (first == trouble::quick_restart) {
      troubles.push_back(trouble::total_partition);
    } else if (first == trouble::crash_of_majority || first == trouble::wrong_wall_clock) {
      troubles.push_back(one_of({trouble::restart_of_all, trouble::quick_restart}));
    } else if (first == trouble::burst) {
      troubles.push_back(one_of({trouble::planned_leave, trouble::crash}));
    }
  }

  casty::testkit::seeded_random random_;
  bool has_store_;
};

inline std::string text_of(const plan& drawn) {
  std::string text = std::to_string(drawn.nodes) + " nodes:";
  for (const trouble each : drawn.troubles) {
    text += std::string(" ") + trouble_names.at(static_cast<std::size_t>(each));
  }
  return text + '\n' + drawn.config;
}

}  // namespace support::real_stack
