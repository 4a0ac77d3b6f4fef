/// @file
/// Limits how many keys of a hash table may collide, so that hostile bytes cannot make it slow.
///
/// Each new key is compared with all keys of its bucket: 200,000 keys in one bucket take seconds.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "casty/wire/elements.hpp"

namespace casty::wire {

/// Keys with the same hash value in one table, at most: what has more is refused by both sides.
/// With a fair hash function, the longest of a million buckets has about ten.
inline constexpr std::size_t colliding_keys_max = 100;

namespace detail {

[[noreturn]] void throw_colliding_keys();

// Many buckets just below `colliding_keys_max` are slow, too. So the pairs of keys that share a
// bucket are limited: to this number, plus a few for each key.
inline constexpr std::size_t free_collisions = 100'000;
inline constexpr std::size_t collisions_a_key_max = 8;

template <class Table>
const typename Table::key_type& key_of(const typename Table::value_type& element) noexcept {
  if constexpr (requires { typename Table::mapped_type; }) {
    return element.first;
  } else {
    return element;
  }
}

// A writer refuses what no reader takes: events would be stored, and never be read again.
template <class Table>
void check_collisions(const Table& table) {
  if (table.size() <= colliding_keys_max) {
    return;
  }
  // A quarter of the reader's limit. The rest is for short buckets, and for accidents.
  const std::size_t collisions_max = free_collisions + collisions_a_key_max / 4 * table.size();
  std::size_t collisions = 0;
  for (std::size_t bucket = 0; bucket < table.bucket_count(); ++bucket) {
    if (table.bucket_size(bucket) <= collisions_a_key_max) {
      continue;
    }
    std::vector<std::size_t> hashes;
    for (auto each = table.begin(bucket); each != table.end(bucket); ++each) {
      hashes.push_back(table.hash_function()(detail::key_of<Table>(*each)));
    }
    std::sort(hashes.begin(), hashes.end());
    for (std::size_t at = 1, equal_keys = 0; at < hashes.size(); ++at) {
      equal_keys = hashes[at] == hashes[at - 1] ? equal_keys + 1 : 0;
      collisions += equal_keys;
      if (equal_keys >= colliding_keys_max || collisions > collisions_max) {
        throw_colliding_keys();
      }
    }
  }
}

// The collisions while one table is read.
struct collision_budget {
  std::size_t limit;
  std::size_t spent = 0;
  bool is_renewed = false;
};

// Before a key is added. Keys with different hash values may share a bucket by accident, as the
// multiples of a prime do; another number of buckets separates them. That number is limited:
// with keys that collide on purpose, a small message could allocate gigabytes.
template <class Table>
void limit_collisions(const byte_reader& reader, Table& table, const typename Table::key_type& key,
                      collision_budget& budget) {
  if (table.size() < colliding_keys_max) {
    return;
  }
  constexpr std::size_t buckets_a_key_max = 8;
  while (true) {
    const std::size_t collisions = table.bucket_size(table.bucket(key));
    budget.spent += collisions;
    const bool is_spent = budget.spent > budget.limit;
    if (collisions < colliding_keys_max && !is_spent) {
      return;
    }
    if (table.bucket_count() / buckets_a_key_max >= table.size() ||
        (is_spent && budget.is_renewed)) {
      reader.throw_bad("too many keys of a hash table collide");
    }
    if (is_spent) {
      budget = {.limit = budget.limit, .is_renewed = true};
    }
    table.rehash(2 * table.bucket_count());
  }
}

template <class Archive, class Table>
void load_table(Archive& archive, Table& table) {
  table.clear();
  const std::size_t count = byte_reader(archive.bytes()).read_count();
  collision_budget budget{free_collisions + collisions_a_key_max * count};
  wire::load_each(archive, [&] {
    typename Table::key_type key;
    if constexpr (requires { typename Table::mapped_type; }) {
      typename Table::mapped_type value;
      archive(key, value);
      detail::limit_collisions(archive.bytes(), table, key, budget);
      table.emplace(std::move(key), std::move(value));
    } else {
      archive(key);
      detail::limit_collisions(archive.bytes(), table, key, budget);
      table.insert(std::move(key));
    }
  });
}

}  // namespace detail

}  // namespace casty::wire
