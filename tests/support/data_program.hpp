/// @file
/// A program for simulated nodes. Each of its actors repeats one use of distributed data, through
/// the public handles, and records what it observes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "support/data_history.hpp"

namespace support::data {

inline constexpr std::size_t workload_count = 9;
inline constexpr std::uint32_t pool_permits = 2;
inline constexpr std::uint32_t barrier_parties = 3;
inline constexpr std::uint64_t stable_elements = 1100;  // more than a page
inline constexpr std::uint64_t volatile_elements = 200;

struct Round {};
struct Cell {
  std::uint64_t value = 0;
  std::string padding;
};

/// One actor of the program.
struct user {
  [[nodiscard]] std::uint64_t below(std::uint64_t bound) const { return node.random() % bound; }
  [[nodiscard]] duration up_to(std::uint64_t milliseconds) const {
    return duration::nanoseconds(static_cast<std::int64_t>(below(milliseconds * 1'000'000) + 1));
  }
  /// Often about as long as a round trip, so that timeouts race with grants.
  [[nodiscard]] duration some_wait() const { return up_to(below(2) == 0 ? 30 : 1500); }

  casty::actor_context<Round> ctx;
  simulation::node& node;
  history& seen;
  casty::distributed_data data;
};

template <class Reply>
std::optional<std::uint64_t> number_of(const casty::result<Reply>& reply) {
  return reply ? std::optional<std::uint64_t>(*reply) : std::nullopt;
}

/// Reads and writes a map. Returns whether the operations have succeeded.
casty::task<bool> use_registers(user& self);

void note_taken(history& seen, std::uint64_t element);

casty::distributed_set<std::string> listed_set(const casty::distributed_data& data);

casty::distributed_data open_data(simulation::node& node, const data_settings& chosen);

/// The program of each node.
void start_program(simulation::node& node, history& seen);

}  // namespace support::data
