/// @file
/// The commands of mixed_node.cpp for `replay_version`, commit times in a projection, and a type
/// that is retired. chronicles.py uses them.
///
/// Stored data contains these names and types, so they never change.
///
///     write CHRONICLE TEXT  stores the text; prints the seconds since 1970 before and after that
///     pad CHRONICLE         stores enough events for a snapshot that no sample replays
///     read CHRONICLE        prints "TEXT@RELEASE" of each entry, with the release that applied it
///     times                 prints "TEXT,SECONDS" of each entry that this node has projected
///     host                  hosts the type "coupons", until the process ends
///
/// A chronicle is "chronicles/ID", or "coupons/ID" after `host`.
#pragma once

#include <chrono>
#include <cstdint>
#include <istream>
#include <memory>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/sharding/projection.hpp"
#include "wallet.hpp"

namespace bank {

struct Entered {
  std::string text;
};
struct ChronicleEvent : casty::protocol<Entered, Padded> {};

struct ChronicleState {
  std::vector<std::string> entries;
};

struct Enter {
  std::string text;
  casty::reply_to<casty::done> reply_to;
};
struct GetChronicle {
  casty::reply_to<ChronicleState> reply_to;
};
struct Chronicle : casty::protocol<Enter, Pad, GetChronicle> {};

inline constexpr casty::entity_type<Chronicle> chronicles("chronicles");
inline constexpr casty::entity_type<Chronicle> coupons("coupons");

/// Replaces `clock_lag`, because replicated files and archives have no commit times before 2020.
inline constexpr casty::duration chronicle_clock_lag = casty::duration::seconds(2500 * 86'400LL);

/// A state names the releases that have computed it, and so shows whether a snapshot was used.
/// casty would report that difference for a snapshot of up to 1,000 records, which it samples.
inline casty::entity_behavior<Chronicle> chronicle(const std::string& release) {
  using context = casty::entity_context<Chronicle, ChronicleEvent>;
  const auto events = casty::on_event<ChronicleEvent>(
      [release](ChronicleState& state, const Entered& event) {
        state.entries.push_back(event.text + '@' + release);
      },
      [](ChronicleState&, Padded) {});
  const auto commands = casty::on_command<Chronicle>(
      [](context& ctx, const Enter& m) { ctx.persist(Entered{m.text}); },
      [](context& ctx, const Pad&) {
        for (int count = 0; count < 1001; ++count) {
          ctx.persist(Padded{});
        }
      },
      [](const ChronicleState& state, const GetChronicle&) { return state; });
  return casty::behaviors::entity(ChronicleState{}, events, commands);
}

/// Hosts the chronicles on a member, and runs the commands.
class chronicle_commands {
 public:
  chronicle_commands(casty::clustered_actor_system& node, std::string release)
      : node_(node), release_(std::move(release)) {
    host(chronicles).project("times", [seen = projected_](std::uint32_t /*part*/) {
      const auto add = [seen](const casty::timed_position& place, const Entered& event) {
        const std::lock_guard lock(seen->mutex);
        seen->words.insert(event.text + ',' + (place.time ? seconds_of(*place.time) : "unknown"));
      };
      // Each start reads all events, so `on_reset` has no work. An import requires it.
      return casty::shard_projection{.offset = [] { return std::uint64_t{0}; },
                                     .on_event = casty::on_positioned_event<Entered>(add),
                                     .on_reset = [] {}};
    });
  }

  /// Returns the result, or the code of the error.
  std::string run(std::istream& words) try {
    std::string command;
    std::string name;
    std::string text;
    words >> command >> name >> text;
    if (command == "times") {
      const std::lock_guard lock(projected_->mutex);
      return joined(projected_->words);
    }
    if (command == "host") {
      (void)host(coupons);
      return "done";
    }
    const auto type = name.starts_with("coupons/") ? coupons : chronicles;
    return use(command, type[name.substr(name.find('/') + 1)], text);
  } catch (const casty::error& failed) {
    return std::string(to_string(failed.code()));
  }

 private:
  struct projected_times {
    std::mutex mutex;
    std::set<std::string> words;
  };

  static constexpr casty::duration timeout = casty::duration::seconds(100);

  static std::string seconds_of(std::chrono::system_clock::time_point time) {
    return std::to_string(std::chrono::system_clock::to_time_t(time));
  }

  static std::string joined(const auto& words) {
    std::string line;
    for (const std::string& each : words) {
      line += each + ' ';
    }
    return line;
  }

  casty::sharded_ref<Chronicle> host(const casty::entity_type<Chronicle>& type) {
    casty::entity_options options{.num_shards = 3};
    options.replay_version = "1";
    options.walk_share = 0;  // it would correct the states, which name the release on purpose
    return node_.host(type, chronicle(release_), options);
  }

  std::string use(const std::string& command, const casty::entity_name<Chronicle>& name,
                  const std::string& text) {
    if (command == "write") {
      const std::string before = seconds_of(std::chrono::system_clock::now());
      node_.ask<Enter>(name.exactly_once(timeout), text).get();
      return before + ' ' + seconds_of(std::chrono::system_clock::now());
    }
    if (command == "pad") {
      node_.ask<Pad>(name.exactly_once(timeout)).get();
      return "done";
    }
    if (command == "read") {
      return joined(node_.ask<GetChronicle>(name.exactly_once(timeout)).get().entries);
    }
    throw std::invalid_argument("unknown command '" + command + "'");
  }

  casty::clustered_actor_system& node_;
  std::string release_;
  std::shared_ptr<projected_times> projected_ = std::make_shared<projected_times>();
};

}  // namespace bank
