#include "cluster/state/copy_placement.hpp"

#include <algorithm>
#include <tuple>

#include "casty/wire/schema.hpp"
#include "core/containers.hpp"
#include "core/mix_bits.hpp"

namespace casty::cluster {

namespace {

struct ranked_store {
  std::size_t place_in_zone = 0;
  std::uint64_t hash = 0;
  const store_row* row = nullptr;
};

}  // namespace

std::vector<store_row> eligible_stores(const cluster_state& state, const replicated_type& type) {
  std::vector<store_row> eligible;
  for (const store_row& each : type.stores) {
    const member* const host = state.find(each.member);
    if (host != nullptr && host->status != member_status::leaving && !each.is_draining) {
      eligible.push_back(each);
    }
  }
  return eligible;
}

// `mix_bits` is a permutation, so two stores never have the same hash.
std::vector<store_id> rank_stores(std::span<const store_row> stores, std::string_view type,
                                  std::uint32_t shard) {
  const std::uint64_t salt = detail::mix_bits(wire::fingerprint_of_text(type) + shard);
  std::vector<ranked_store> ranked = transformed(stores, [salt](const store_row& each) {
    return ranked_store{.hash = detail::mix_bits(each.id ^ salt), .row = &each};
  });
  std::ranges::sort(ranked, {},
                    [](const ranked_store& each) { return std::tie(each.row->zone, each.hash); });
  for (std::size_t at = 1; at < ranked.size(); ++at) {
    if (ranked[at].row->zone == ranked[at - 1].row->zone) {
      ranked[at].place_in_zone = ranked[at - 1].place_in_zone + 1;
    }
  }
  std::ranges::sort(
      ranked, {}, [](const ranked_store& each) { return std::tie(each.place_in_zone, each.hash); });
  std::vector<store_id> ids(ranked.size());
  std::ranges::transform(ranked, ids.begin(), &store_row::id, &ranked_store::row);
  return ids;
}

std::map<store_id, std::size_t> lacking_copies(const cluster_state& state,
                                               const std::string& type) {
  const replicated_type& copies = state.get().copies.at(type);
  const std::vector<store_row> eligible = eligible_stores(state, copies);
  const auto is_present = [&](store_id id) { return find_store(copies, id)->member != 0; };
  std::map<store_id, std::size_t> lacking;
  for (std::uint32_t shard = 0; shard < copies.rows.size(); ++shard) {
    const copy_row& row = copies.rows[shard];
    if (std::ranges::none_of(row.in_sync, is_present) ||
        std::ranges::includes(row.in_sync, eligible, {}, {}, &store_row::id)) {
      continue;
    }
    const std::vector<store_id> ranked = rank_stores(eligible, type, shard);
    for (std::size_t rank = 0; rank < ranked.size() && rank <= copies.rules.replicas; ++rank) {
      if (!is_in_sync(row, ranked[rank])) {
        ++lacking[ranked[rank]];
      }
    }
  }
  return lacking;
}

}  // namespace casty::cluster
