/// @file
/// The asks and lookups of a node that wait for a reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/block_allocator.hpp"

namespace casty::remote {

/// Stores each entry until its reply arrives, or its node is lost.
///
/// @tparam Entry  Has the member `node`, the address of the node that owes the reply.
/// @thread        One at a time.
template <class Entry>
class pending_table {
 public:
  void add(std::uint64_t number, Entry entry) {
    const auto [added, is_new] = entries_.emplace(number, std::move(entry));
    counts_[added->second.node] += is_new ? 1U : 0U;
  }
  [[nodiscard]] Entry* find(std::uint64_t number) noexcept {
    const auto found = entries_.find(number);
    return found == entries_.end() ? nullptr : &found->second;
  }

  /// Removes an entry. Returns nothing if there is none, or if another node owes the reply.
  [[nodiscard]] std::optional<Entry> take(std::uint64_t number, const std::string& sender) {
    const Entry* const found = find(number);
    return found != nullptr && found->node == sender ? take(number) : std::nullopt;
  }
  [[nodiscard]] std::optional<Entry> take(std::uint64_t number) {
    auto found = entries_.extract(number);
    if (!found) {
      return std::nullopt;
    }
    uncount(found.mapped().node);
    return std::move(found.mapped());
  }
  /// Removes all entries of this node for which `is` returns true, and returns them. Constant time
  /// if the node owes nothing: a peer can cause this with each of its messages.
  ///
  /// (const Entry&) -> bool
  template <class Is>
  [[nodiscard]] std::vector<Entry> take_all(const std::string& node, const Is& is) {
    if (!counts_.contains(node)) {
      return {};
    }
    return take_all([&](const Entry& each) { return each.node == node && is(each); });
  }
  /// Removes all entries for which `is` returns true, and returns them.
  ///
  /// (const Entry&) -> bool
  template <class Is>
  [[nodiscard]] std::vector<Entry> take_all(const Is& is) {
    std::vector<Entry> taken;
    for (auto each = entries_.begin(); each != entries_.end();) {
      if (is(each->second)) {
        uncount(each->second.node);
        taken.push_back(std::move(each->second));
        each = entries_.erase(each);
      } else {
        ++each;
      }
    }
    return taken;
  }
  /// Another node owes the replies of this one. Returns false if there are none.
  bool transfer(const std::string& from, const std::string& to) {
    for_each(from, [&](Entry& each) { each.node = to; });
    const auto counted = counts_.extract(from);
    if (counted) {
      counts_[to] += counted.mapped();
    }
    return !counted.empty();
  }
  /// Calls `visit` with each entry of this node.
  template <class Visit>
  void for_each(const std::string& node, const Visit& visit) {
    if (!counts_.contains(node)) {
      return;
    }
    for (auto& [number, entry] : entries_) {
      if (entry.node == node) {
        visit(entry);
      }
    }
  }
  /// (std::uint64_t number, Entry&) -> void
  template <class Visit>
  void for_all(const Visit& visit) {
    for (auto& [number, entry] : entries_) {
      visit(number, entry);
    }
  }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

 private:
  void uncount(const std::string& node) {
    const auto counted = counts_.find(node);
    if (--counted->second == 0) {
      counts_.erase(counted);
    }
  }

  // The numbers are random. In a tree, an ask would cost more with each open one, so a node that
  // has fallen behind would never catch up.
  std::unordered_map<std::uint64_t, Entry, std::hash<std::uint64_t>, std::equal_to<>,
                     detail::block_allocator<std::pair<const std::uint64_t, Entry>>>
      entries_;
  std::map<std::string, std::size_t> counts_;  // of the entries, by node
};

}  // namespace casty::remote
