/// @file
/// Values that exceed the limits of messages, and an entity that stores them. Compiles with every
/// release.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"

namespace unusual {

struct Node {
  std::shared_ptr<Node> next;
  std::weak_ptr<Node> owner;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(next, owner);
  }
};

/// Two keys that differ only in `variant` are equal after they were read.
struct Key {
  int number = 0;
  int variant = 0;

  friend bool operator==(const Key&, const Key&) = default;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(number);
  }
};
struct ConstantHash {
  std::size_t operator()(const Key& /*key*/) const noexcept { return 0; }
};

struct Values {
  std::unordered_multimap<std::string, int> multimap;
  std::unordered_multiset<int> multiset;
  std::unordered_set<Key, ConstantHash> keys;
  std::vector<std::shared_ptr<Node>> nodes;
  std::multimap<int, char> sorted;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(multimap, multiset, keys, nodes, sorted);
  }
};

/// The non-empty parts of the values, as text.
inline std::string summary_of(const Values& values) {
  std::string text;
  const auto add = [&text](std::size_t count, const char* unit) {
    text += count == 0 ? "" : std::to_string(count) + unit;
  };
  add(values.multimap.count("tag"), " in a multimap");
  add(values.multiset.count(7), " in a multiset");
  add(values.keys.size(), " colliding");
  if (!values.nodes.empty()) {
    const std::shared_ptr<Node>& last = values.nodes.back();
    std::size_t length = 0;
    for (const Node* node = last.get(); node != nullptr; node = node->next.get()) {
      ++length;
    }
    add(length, last->next->owner.lock() == last ? " in a cycle" : " in a chain");
  }
  for (const auto& each : values.sorted) {
    text += each.second;
  }
  return text;
}

/// The samples, by the summary that they have after they were read.
inline std::map<std::string, Values> samples() {
  std::map<std::string, Values> made;
  for (const int count : {101, 1000}) {
    for (int number = 0; number < count; ++number) {
      made[std::to_string(count) + " in a multimap"].multimap.emplace("tag", number);
      made[std::to_string(count) + " in a multiset"].multiset.insert(7);
      made[std::to_string(count) + " colliding"].keys.insert({.number = number});
    }
  }
  made["1 colliding"].keys = {{.number = 1, .variant = 1}, {.number = 1, .variant = 2}};
  const auto owner = std::make_shared<Node>();
  owner->next = std::make_shared<Node>(Node{.next = nullptr, .owner = owner});
  made["2 in a cycle"].nodes = {owner};
  // Each node refers to a node that was written before, so the bytes are not nested.
  std::shared_ptr<Node> last;
  for (int number = 0; number < 300; ++number) {
    last = std::make_shared<Node>(Node{.next = last, .owner = {}});
    made["300 in a chain"].nodes.push_back(last);
  }
  made["abc"].sorted = {{1, 'a'}, {1, 'b'}, {1, 'c'}};
  return made;
}

struct Put {
  Values values;
};
struct GetSummary {
  casty::reply_to<std::string> reply_to;
};
struct Keeper : casty::protocol<Put, GetSummary> {};

/// An entity whose name begins with "snapshot/" replaces each event by a snapshot.
inline casty::behavior<Keeper> keeper(const std::string& name, const casty::journal& journal) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = Values{},
      .on_event = casty::on_event<Values>([](const Values&, const Values& event) { return event; }),
      .on_command = casty::on_command<Keeper>(
          [](const Values&, const Put& put) { return casty::behaviors::persisted(put.values); },
          [](const Values& state, const GetSummary& get) {
            get.reply_to.tell(summary_of(state));
            return casty::behaviors::same;
          }),
      .snapshots = {
          .events = name.starts_with("snapshot/") ? 1U : 0U, .keep = 1, .deletes_events = true}});
}

/// Stores each sample as the event of "event/SUMMARY", and as the snapshot of "snapshot/SUMMARY".
inline void store_samples(const casty::journal& journal) {
  casty::actor_system system({.workers = 1});
  for (const auto& [summary, values] : samples()) {
    for (const char* prefix : {"event/", "snapshot/"}) {
      const auto entity = system.spawn(keeper(prefix + summary, journal));
      entity.tell(Put{values});
      (void)system.ask<GetSummary>(entity).get();
    }
  }
}

}  // namespace unusual
