/// @file
/// A hosted entity whose commands can use each function of their context, and can fail.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

namespace support::tills {

using casty::duration;
using casty::errc;

enum class flaw : std::uint8_t { none, rejects, throws, event_throws };

/// A handler does all of it before its flaw shows. It rejects an order that the till cannot pay.
struct Order {
  std::int64_t id = 0;
  std::int64_t cents = 0;
  flaw has = flaw::none;
  bool calls = false;
  bool digs = false;
  std::int64_t limit_ms = 0;  ///< of the call; 0: none
  bool reminds = false;
  std::string tells = {};  ///< the id of another till
  bool erases = false;
  std::string padding = {};
};

enum class entry_kind : std::uint8_t { booked, ticked, answered, unanswered, dug, broken };
struct Entry {
  entry_kind is = {};
  std::int64_t id = 0;
  std::int64_t cents = 0;
  std::string padding = {};
};
struct Books {
  std::int64_t cents = 0;
  std::vector<Entry> entries = {};

  [[nodiscard]] std::int64_t count(entry_kind wanted, std::int64_t id) const;
};

using Verdict = casty::verdict<std::int64_t, std::string>;  // the new balance
struct Book {
  Order order;
  casty::reply_to<Verdict> reply_to;
};
struct Tick {
  std::int64_t id;
};
struct Read {
  casty::reply_to<Books> reply_to;
};
struct Sum {
  std::int64_t factor;
  casty::reply_to<std::int64_t> reply_to;
};
struct Tag {
  std::unordered_set<std::string> tags;
  casty::reply_to<casty::done> reply_to;
};
/// Its performer replies later.
struct Work {
  using reply = std::int64_t;
  std::int64_t id;
};
/// Its performer may block.
struct Dig {
  using reply = casty::done;
  std::int64_t id;
};
struct Till
    : casty::protocol<Book, Tick, Read, Sum, Tag, casty::watched<Sum>, casty::answered<Work>,
                      casty::unanswered<Work>, casty::answered<Dig>> {};

inline constexpr casty::entity_type<Till> tills("tills");

/// The outside of the tills, and what their handlers have seen. It outlives them.
struct outside {
  std::function<void(const Work&, const std::string& key, casty::reply_to<std::int64_t>)> work =
      [](const Work& call, const std::string& /*key*/, const casty::reply_to<std::int64_t>& to) {
        to.tell(call.id);
      };
  std::function<void(const Dig&, const std::string& key)> dig = [](const auto&... /*all*/) {};
  casty::call_options options = {};
  std::function<void(const Order&)> on_order = [](const Order& /*order*/) {};
  std::function<void(std::int64_t id)> on_outcome = [](std::int64_t /*id*/) {};
  std::int64_t event_factor = 1;  ///< another one stands for a repaired event handler
  bool keeps_entries = true;
  bool has_broken_events = false;

  std::map<std::int64_t, int> runs;     ///< of the handler, by order
  std::map<std::int64_t, int> actions;  ///< of `after_commit`
  std::map<std::int64_t, std::string> keys;
  std::int64_t applied_events = 0;
  std::int64_t sums = 0;  ///< runs of the handler of `Sum`
};

[[nodiscard]] casty::entity_behavior<Till> till(outside& world);
casty::sharded_ref<Till> host_tills(casty::clustered_actor_system& node, outside& world,
                                    const casty::entity_options& options = {});
/// The same events from `event_sourced`, for orders that call nothing.
[[nodiscard]] casty::sharded_behavior<Till> older_tills(
    const std::string& prefix, casty::sharding_options options,
    const casty::snapshot_policy& snapshots = {});

/// The sum over all series.
[[nodiscard]] double metric_of(casty::actor_system& system, std::string_view name);

}  // namespace support::tills
