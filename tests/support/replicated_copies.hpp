/// @file
/// Reads the copies of all simulated nodes, and checks their invariants after each step:
///
/// - Every copy in the in-sync set has every confirmed record.
/// - A position names one record for ever.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/services/node_services.hpp"
#include "replication/history.hpp"
#include "support/replicated_program.hpp"
#include "support/stored_streams.hpp"

namespace support::replicated {

using casty::cluster::copy_view;
using casty::streams::copy_state;
using casty::streams::kept_streams;
using casty::streams::store_id;
using casty::streams::stream_position;

/// Null if the node has not opened a store.
inline const kept_streams* store_of(simulation::cluster& c, const history& seen, unsigned node) {
  if (seen.program.is_durable) {
    return support::stored_streams(c[node], seen.program.file, type_name);
  }
  const auto journal = seen.journals.find(node);
  if (!c[node].is_up() || journal == seen.journals.end()) {
    return nullptr;
  }
  const std::vector<const kept_streams*> stores =
      support::stored_streams(journal->second, type_name);
  return stores.empty() ? nullptr : stores.front();
}

/// Null while the node is down, or not a member that has the type.
inline std::shared_ptr<const copy_view> view_of(simulation::node& node) {
  if (!node.is_up()) {
    return nullptr;
  }
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-static-cast-downcast)
  const auto& services = casty::detail::cluster_services_of(node.system());
  const std::shared_ptr<const copy_view> view = services.copies.view_of(type_name);
  return view == nullptr || view->shards.empty() ? nullptr : view;
}

/// The newest view of a running node; null if none has one.
inline std::shared_ptr<const copy_view> newest_view(simulation::cluster& c) {
  std::shared_ptr<const copy_view> newest;
  for (unsigned each = 0; each < c.size(); ++each) {
    const std::shared_ptr<const copy_view> view = view_of(c[each]);
    newest = view != nullptr && (newest == nullptr || view->index > newest->index) ? view : newest;
  }
  return newest;
}

/// The node with this member; `c.size()` if there is none.
inline unsigned node_of_member(simulation::cluster& c, const copy_view& view,
                               std::uint64_t member) {
  const auto user = view.users.find(member);
  unsigned node = user == view.users.end() ? c.size() : 0;
  while (node < c.size() && c[node].address() != user->second) {
    ++node;
  }
  return node;
}

class copy_watch {
 public:
  copy_watch(simulation::cluster& c, const history& seen) : c_(&c), seen_(&seen) {}

  /// The watch must live until the end of the run.
  void begin() {
    c_->always("a position names one record", [this] { return read_changes(); });
    c_->always("each in-sync copy has all confirmed records", [this] { return are_sets_whole(); });
  }
  /// The store may lack confirmed records until `end_excuses`: its file was replaced.
  void excuse(store_id store) {
    excused_.insert(store);
    std::erase_if(copies_, [store](const auto& each) { return each.first.first == store; });
  }
  void end_excuses() { excused_.clear(); }
  /// An operator has accepted a loss.
  void forget_confirmations() {
    confirmed_.clear();
    for (const auto& [key, copy] : copies_) {
      given_up_[key.second] = std::max(given_up_[key.second], copy.confirmed);
    }
  }

  [[nodiscard]] bool has_truncated() const noexcept { return has_truncated_; }
  [[nodiscard]] bool has_erased() const noexcept { return has_erased_; }
  [[nodiscard]] bool has_copied_gap() const noexcept { return has_copied_gap_; }
  /// A store has left a set, and entered it again.
  [[nodiscard]] bool has_rejoined() const noexcept { return has_rejoined_; }
  /// An owner has given its shard to another member without beginning its epoch.
  [[nodiscard]] bool has_skipped_epoch() const noexcept { return has_skipped_epoch_; }

 private:
  using copy_key = std::pair<store_id, std::uint32_t>;

  bool read_changes() {
    stores_.clear();
    bool is_consistent = true;
    for (unsigned node = 0; node < c_->size(); ++node) {
      const kept_streams* const store = store_of(*c_, *seen_, node);
      if (store == nullptr) {
        continue;
      }
      stores_.push_back(store);
      for (const auto& [shard, copy] : store->copies()) {
        copy_state& known = copies_[{store->id(), shard}];
        if (known != copy.state()) {
          is_consistent = read_change(shard, copy, known) && is_consistent;
          known = copy.state();
          is_changed_ = true;
        }
      }
    }
    return is_consistent;
  }

  bool read_change(std::uint32_t shard, const casty::streams::stream_copy& copy,
                   const copy_state& known) {
    const copy_state& state = copy.state();
    if (state.confirmed > given_up_[shard]) {
      confirmed_[shard] = std::max(confirmed_[shard], state.confirmed);
    }
    std::uint64_t previous = casty::replication::common_index(known, state);
    has_truncated_ = has_truncated_ || (previous < known.end && state.end != 0);
    has_erased_ = has_erased_ || (known.end != 0 && state.end == 0);
    for (const casty::streams::record_ptr& each : copy.read(previous, SIZE_MAX).records) {
      const std::size_t taken = std::max<std::size_t>(each->values.size(), 1);
      has_copied_gap_ = has_copied_gap_ || (each->index - taken != previous &&
                                            !casty::replication::is_complete(known));
      previous = each->index;
      const auto begun =
          std::ranges::upper_bound(state.epochs, previous, {}, &stream_position::index);
      const std::size_t hash = hash_of(*each);
      if (records_.try_emplace({shard, std::prev(begun)->epoch, previous}, hash).first->second !=
          hash) {
        return false;
      }
    }
    return true;
  }

  static std::size_t hash_of(const casty::streams::stream_record& record) {
    std::string text = record.entity + '/' + std::to_string(record.number);
    for (const casty::stored_value& each : record.values) {
      for (std::size_t at = 0; at < std::min<std::size_t>(each.bytes.size(), 24); ++at) {
        text += static_cast<char>(each.bytes[at]);
      }
    }
    return std::hash<std::string>()(text) + static_cast<std::size_t>(record.kind);
  }

  // A node may have applied a later change before it died, so the newest view is kept.
  bool are_sets_whole() {
    for (unsigned node = 0; node < c_->size(); ++node) {
      if (const std::shared_ptr<const copy_view> view = view_of((*c_)[node])) {
        std::shared_ptr<const copy_view>& newest = views_[view->cluster_id];
        if (newest == nullptr) {
          cluster_id_ = view->cluster_id;
        }
        if (newest == nullptr || view->index > newest->index) {
          note_changes(newest == nullptr ? *view : *newest, *view);
          newest = view;
          is_changed_ = true;
        }
      }
    }
    if (!std::exchange(is_changed_, false) || cluster_id_ == 0) {
      return true;
    }
    return std::ranges::all_of(stores_,
                               [this](const kept_streams* store) { return is_whole(*store); });
  }

  void note_changes(const copy_view& former, const copy_view& later) {
    for (std::uint32_t shard = 0; shard < later.shards.size(); ++shard) {
      const casty::cluster::shard_copies& from = former.shards[shard];
      const casty::cluster::shard_copies& to = later.shards[shard];
      const auto next_record = records_.lower_bound({shard, from.epoch, 0});
      const bool has_begun =
          next_record != records_.end() && std::get<0>(next_record->first) == shard;
      has_skipped_epoch_ |=
          from.owner != 0 && to.owner != 0 && from.owner != to.owner && !has_begun;
      for (const store_id each : to.copies.in_sync) {
        const bool was_in_set = !entered_.emplace(each, shard).second;
        has_rejoined_ |= was_in_set && std::ranges::count(from.copies.in_sync, each) == 0;
      }
    }
  }

  bool is_whole(const kept_streams& store) {
    const copy_view& view = *views_.at(cluster_id_);
    return std::ranges::all_of(confirmed_, [&](const auto& each) {
      const auto& [shard, confirmed] = each;
      const std::vector<store_id>& in_sync = view.shards.at(shard).copies.in_sync;
      if (casty::replication::contains(store.copy(shard).state(), confirmed)) {
        return true;
      }
      return std::ranges::find(in_sync, store.id()) == in_sync.end() ||
             excused_.contains(store.id());
    });
  }

  simulation::cluster* c_;
  const history* seen_;
  std::vector<const kept_streams*> stores_;  // in this step
  std::map<copy_key, copy_state> copies_;
  std::map<std::tuple<std::uint32_t, std::uint64_t, std::uint64_t>, std::size_t> records_;
  std::map<std::uint32_t, stream_position> confirmed_;  // by shard
  std::map<std::uint32_t, stream_position> given_up_;
  std::set<store_id> excused_;
  std::set<copy_key> entered_;                                       // a set, at any time
  std::map<std::uint64_t, std::shared_ptr<const copy_view>> views_;  // by cluster
  std::uint64_t cluster_id_ = 0;                                     // the youngest one
  bool is_changed_ = false;
  bool has_truncated_ = false;
  bool has_erased_ = false;
  bool has_copied_gap_ = false;
  bool has_rejoined_ = false;
  bool has_skipped_epoch_ = false;
};

}  // namespace support::replicated
