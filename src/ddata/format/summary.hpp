/// @file
/// The structures of a data shard, as operators see them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ddata/format/operations.hpp"

namespace casty::ddata {

struct claim_summary {
  session_id session = {};
  std::uint64_t token = 0;  // of a permit
  std::string party = {};
};

struct structure_summary {
  std::string id = {};
  std::int64_t size = 0;    // the value of a counter; the entries or elements in this shard
  std::uint32_t count = 0;  // of permits or parties
  std::uint64_t holder_count = 0;
  std::uint64_t waiter_count = 0;
  std::vector<claim_summary> holders = {};  // the first ones
  std::vector<claim_summary> waiters = {};
};

/// A shard lists the first structures of each kind, and the first claims of each structure.
inline constexpr std::size_t listed_structures_max = 100;
inline constexpr std::size_t listed_claims_max = 16;

/// It travels without a schema, so a further field needs two releases.
struct shard_summary {
  std::vector<structure_summary> structures = {};
  std::vector<std::uint8_t> cut_kinds = {};  // the shard has more structures of these kinds
};

/// See `structure_info` for the fields. Failed elements count for their queue.
struct listed_structure {
  std::string id = {};
  std::int64_t size = 0;
  std::uint64_t holders = 0;
  std::uint64_t waiters = 0;
  std::uint64_t producers = 0;
  std::uint64_t delayed = 0;
  std::uint64_t failed = 0;
  std::uint64_t age_ns = 0;
};

/// Selects the first structures whose ids are greater than `after_id`.
struct list_range {
  std::string_view after_id = {};
  std::uint64_t rows_max = UINT64_MAX;
};

/// In the reply of a shard, and in a page.
inline constexpr std::uint32_t list_rows_max = 1000;

struct shard_list {
  std::vector<listed_structure> structures = {};  // ordered by id
  bool has_more = false;
};

/// Adds the first structures of each kind in a table that is ordered by their ids.
template <class Table, class Describe>
void summarize(shard_summary& to, const Table& table, const Describe& describe) {
  std::size_t count = 0;
  data_kind kind = {};
  for (auto each = table.begin(); each != table.end();) {
    count = std::exchange(kind, kind_in(each->first)) == kind_in(each->first) ? count + 1 : 1;
    if (count <= listed_structures_max) {
      to.structures.push_back(describe(each->second));
      to.structures.back().id = each->first;
      ++each;
    } else {
      to.cut_kinds.push_back(code_of(kind));
      each = kind >= data_kind::failed_queue
                 ? table.end()
                 : table.lower_bound(std::string(1, static_cast<char>(code_of(kind) + 1)));
    }
  }
}

}  // namespace casty::ddata
