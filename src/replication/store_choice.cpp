#include "replication/store_choice.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/state/copy_placement.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

namespace {

using cluster::store_row;

constexpr std::uint64_t return_ticks = ticks_in(duration::seconds(60));

}  // namespace

void store_choice::update(const cluster::copy_view& view, std::uint64_t tick) {
  std::vector<store_row> eligible;
  std::ranges::copy_if(view.stores, std::back_inserter(eligible), [&](const store_row& each) {
    return each.member != 0 && !each.is_draining && !has(view.leaving, each.member);
  });
  const bool is_same = std::exchange(eligible_, eligible) == eligible;
  note_files(view, tick);

  std::vector<store_row> expected = std::move(eligible);
  for (const auto& [id, file] : files_) {
    const bool is_replaced =
        std::ranges::find(eligible_, file.row.address, &store_row::address) != eligible_.end();
    if (tick < file.expected_until && !file.row.is_draining && !is_replaced) {
      expected.push_back(file.row);
    }
  }
  if (std::exchange(expected_, expected) != expected || !is_same) {
    ++version_;
  }
}

// The cluster forgets an absent store that is in no set, so this node remembers it. A new node
// probably replaces it, and is not ready before it has its copies.
void store_choice::note_files(const cluster::copy_view& view, std::uint64_t tick) {
  bool has_new_file = false;
  for (const store_row& each : view.stores) {
    if (each.is_durable) {
      has_new_file = has_new_file || (each.member != 0 && !files_.contains(each.id));
      files_[each.id].row = each;
    }
  }
  for (auto& [id, file] : files_) {
    if (std::ranges::find(eligible_, id, &store_row::id) != eligible_.end()) {
      file.expected_until = 0;
    } else if (file.expected_until == 0) {
      file.expected_until = tick + return_ticks;
    } else if (has_new_file) {
      file.expected_until = tick;
    }
  }
  std::erase_if(files_, [&](const auto& each) {
    return tick >= each.second.expected_until &&
           std::ranges::find(view.stores, each.first, &store_row::id) == view.stores.end();
  });
}

store_ranks store_choice::ranks_for(const std::string& type, std::uint32_t shard) const {
  return {cluster::rank_stores(eligible_, type, shard),
          cluster::rank_stores(expected_, type, shard)};
}

}  // namespace casty::replication
