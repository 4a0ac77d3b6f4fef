/// @file
/// The machines of a run that tests the promise of replication: their processes, their status, and
/// the invariant that two stores have each acknowledged event.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/ddata/distributed.hpp"
#include "casty/sharding/detail/shard_number.hpp"
#include "simulation/run_state.hpp"
#include "support/copies_settings.hpp"
#include "support/replicated_copies.hpp"

namespace support::copies {

using replicated::list_count;
using replicated::type_name;
using machines = std::vector<unsigned>;

inline bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

inline machines without(machines nodes, unsigned node) {
  std::erase(nodes, node);
  return nodes;
}

class promise_run {
 public:
  /// All machines are down and empty afterwards.
  promise_run(simulation::cluster& nodes, drawn_settings& settings) : c(nodes), drawn(settings) {
    seen.program = drawn.program;
    for (unsigned each = 0; each < c.size(); ++each) {
      c[each].kill();
      c[each].wipe_disk();
    }
    c.always("the copies are counted", [this] {
      count_copies();
      return true;
    });
  }

  [[nodiscard]] simulation::world& world() const { return c[0].inside().run.clockwork; }
  [[nodiscard]] bool one_in(unsigned count) const { return c.below(count) == 0; }
  [[nodiscard]] duration up_to(duration limit) const {
    return duration::nanoseconds(static_cast<std::int64_t>(c.below(limit.count()) + 1));
  }
  [[nodiscard]] unsigned any_of(const machines& nodes) const {
    return nodes.at(c.below(nodes.size()));
  }
  [[nodiscard]] machines running() const { return nodes_up(c); }

  /// Adds a line to the story, which a failure prints.
  void note(unsigned node, const std::string& text) {
    story_ += "\n    " + std::to_string(c.now().count() / 1'000'000) + " ms: node" +
              std::to_string(node) + " " + text;
  }
  void check(const std::string& promise, bool holds) {
    if (!holds) {
      fail(promise);
    }
    c.check(promise, holds);
  }

  /// Starts a process, whose program spawns after `delay`; never with `duration::max()`.
  void start(unsigned node, duration delay = {}) {
    note(node, "starts");
    gone.erase(node);
    seen.lists.erase(node);
    seen.journals.erase(node);
    c[node].start();
    auto&& events = c[node].system().event_stream();
    events.subscribe([this](const casty::shard_lost& event) { lost_types.insert(event.type); });
    events.subscribe([this, node](const casty::shard_forked&) { saw_fork.insert(node); });
    if (delay != duration::max()) {
      world().at(
          world().now() + delay, [this, node] { spawn(node); },
          c[node].inside().process().runs.number());
    }
  }
  void spawn(unsigned node) {
    note(node, "spawns");
    replicated::start_program(c[node], seen);
    if (drawn.has_data) {
      const casty::distributed_options options{
          .name = "data", .journal = seen.journals.at(node), .num_shards = 1, .role = "worker"};
      data.insert_or_assign(node, c[node].system().distributed(options));
    }
    if (spawn_others) {
      spawn_others(node);
    }
    c[node].system().started();
  }
  void crash(unsigned node) {
    note(node, "crashes");
    one_in(2) ? c[node].kill() : c[node].cut_power();
  }
  /// The machine ends with its memory and disk. `start` replaces it at the same address.
  void lose(unsigned node) {
    excuse_one_copy();
    crash(node);
    note(node, "has lost its disk");
    c[node].wipe_disk();
    gone.insert(node);
  }
  /// Terminates the process in order. Its supervisor would kill it after 40 s.
  void stop(unsigned node) {
    note(node, "terminates");
    const bool counted = std::exchange(counts_copies, counts_copies && seen.program.is_durable);
    const duration deadline = world().now() + duration::seconds(40);
    world().at(deadline, [this, node, starts = c[node].starts()] {
      if (c[node].is_up() && c[node].starts() == starts) {
        crash(node);
      }
    });
    c[node].stop();
    if (!seen.program.is_durable) {
      excuse_one_copy();
    }
    counts_copies = counted;
  }

  [[nodiscard]] std::string status(unsigned node) const {
    return c[node].inside().process().request("casty 1 status");
  }
  /// The reasons for which the node waits, as JSON; empty if it has none.
  [[nodiscard]] std::string waits(unsigned node) const {
    const std::string text = status(node);
    const std::size_t at = text.rfind(R"("waiting":[)");
    return contains(text.substr(at), "reason") ? text.substr(at, text.size() - at - 2) : "";
  }
  [[nodiscard]] bool is_ready(unsigned node) const {
    return seen.lists.contains(node) && contains(status(node), R"("is_ready":true)");
  }
  /// The number of events of a list in the store of a node, confirmed there or not.
  [[nodiscard]] std::uint64_t stored(unsigned node, unsigned list) const {
    const replicated::kept_streams* const store = replicated::store_of(c, seen, node);
    const std::string id = std::to_string(list);
    const std::uint32_t shard = casty::detail::shard_number(id, seen.program.num_shards);
    if (store == nullptr) {
      return 0;
    }
    const std::string entity = "lists/" + id;
    const casty::streams::stream_copy& copy = store->copy(shard);
    std::uint64_t size = copy.load(entity, UINT32_MAX, 1).last;
    for (const auto& each : copy.read(copy.state().confirmed.index, SIZE_MAX).records) {
      if (each->kind == casty::streams::record_kind::events && each->entity == entity) {
        size = each->number + each->values.size();
      }
    }
    return size;
  }
  /// The owner of the shard with the smallest in-sync set; any running node if it is down.
  [[nodiscard]] unsigned weakest_owner() const {
    unsigned owner = c.size();
    if (const auto view = replicated::newest_view(c)) {
      const auto size = [](const auto& shard) { return shard.copies.in_sync.size(); };
      owner = replicated::node_of_member(c, *view, std::ranges::min(view->shards, {}, size).owner);
    }
    return owner < c.size() && c[owner].is_up() ? owner : any_of(running());
  }

  simulation::cluster& c;
  drawn_settings& drawn;
  replicated::history seen;
  std::map<unsigned, casty::distributed_data> data;  // by node
  std::set<unsigned> gone;                           // machines that do not return
  std::set<std::string> lost_types;                  // in events `shard_lost`
  std::set<unsigned> saw_fork;                       // nodes that have published `shard_forked`
  bool counts_copies = false;                        // promise 1 applies
  bool accepts_loss = false;                         // the faults exceed the promise
  bool has_recovered = false;
  std::function<void(unsigned node)> spawn_others;  // a further part of the program
  std::vector<std::string> other_types;

 private:
  void fail(const std::string& promise) {
    std::string text = "broken: " + promise + "\n  " + drawn.text() + story_;
    for (const unsigned each : running()) {
      text += "\n  node" + std::to_string(each) + (is_ready(each) ? " ready " : " unready ") +
              waits(each);
    }
    world().fail(text + "\n ");
  }

  // A store that ends may have been one of the two for any event that exists by now.
  void excuse_one_copy() {
    for (unsigned list = 0; list < list_count; ++list) {
      for (unsigned node = 0; node < c.size(); ++node) {
        excused_.at(list) = std::max(excused_.at(list), stored(node, list));
      }
    }
  }

  // It counts in the step of each acknowledgement, and in each 256th step for erased copies.
  void count_copies() {
    for (unsigned list = 0; counts_copies && list < list_count; ++list) {
      const std::uint64_t size = seen.known_sizes.at(list);
      if (std::exchange(counted_.at(list), size) == size && world().steps() % 256 != 0) {
        continue;
      }
      unsigned stores = size <= excused_.at(list) ? 1 : 0;
      for (unsigned node = 0; node < c.size() && stores < 2; ++node) {
        stores += stored(node, list) >= size ? 1 : 0;
      }
      if (stores < 2) {
        fail("promise 1: two stores have each acknowledged event\n  event " + std::to_string(size) +
             " of list " + std::to_string(list));
      }
    }
  }

  std::string story_;
  std::array<std::uint64_t, list_count> excused_ = {};  // sizes of lists
  std::array<std::uint64_t, list_count> counted_ = {};
};

}  // namespace support::copies
