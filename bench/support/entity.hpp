/// @file
/// An event-sourced counter, for benchmarks of journals.
#pragma once

#include <string>

#include "casty/persistence.hpp"
#include "support/meter.hpp"

namespace bench {

struct Added {
  std::int64_t amount = 0;
};
struct Add {
  std::int64_t amount;
};
struct Get {
  casty::reply_to<std::int64_t> reply_to;
};
struct Fill {
  std::int64_t events;
};
struct Counter : casty::protocol<Add, Get, Fill> {};

[[nodiscard]] inline casty::behavior<Counter> counter(std::string id, casty::journal journal,
                                                      std::uint32_t commands_per_write = 1) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = std::move(id),
      .journal = std::move(journal),
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Added>([](std::int64_t sum, Added e) { return sum + e.amount; }),
      .on_command = casty::on_command<Counter>(
          [](const std::int64_t&, Add m) { return casty::behaviors::persisted(Added{m.amount}); },
          [](const std::int64_t& sum, const Get& m) {
            m.reply_to.tell(sum);
            return casty::behaviors::same;
          },
          [](const Fill& m) {
            return casty::effect<Added>(
                std::vector<casty::any_event<Added>>(static_cast<std::size_t>(m.events), Added{1}));
          }),
      .commands_per_write = commands_per_write,
  });
}

/// Persists `count` events in total, with the given number of entities. Returns the time from the
/// first command to the last reply, measured by a thread outside of actors.
[[nodiscard]] inline cost persist_all(const casty::journal& journal, std::int64_t entities,
                                      std::int64_t count, std::uint32_t commands_per_write = 1) {
  casty::actor_system system(one_worker());
  std::vector<casty::actor_ref<Counter>> counters;
  std::vector<std::int64_t> sums_before;
  for (std::int64_t each = 0; each < entities; ++each) {
    counters.push_back(
        system.spawn(counter("entity " + std::to_string(each), journal, commands_per_write)));
    sums_before.push_back(system.ask<Get>(counters.back()).get());
  }
  const meter measurement;
  for (std::int64_t each = 0; each < count; ++each) {
    counters[static_cast<std::size_t>(each % entities)].tell(Add{1});
  }
  std::int64_t added = 0;
  for (std::size_t each = 0; each < counters.size(); ++each) {
    added += system.ask<Get>(counters[each]).within(timeout_max).get() - sums_before[each];
  }
  const cost spent = measurement.read();
  require(added == count, "an event is missing");
  return spent;
}

}  // namespace bench
