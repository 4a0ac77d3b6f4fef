/// @file
/// Limits how many keys of a hash table may collide, so that hostile bytes cannot make it slow.
///
/// Each new key is compared with all keys of its bucket: 200,000 keys in one bucket take seconds.
/// The limits protect a node from its peers. They do not apply to stored values.
///
/// Includes cereal.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/sorted_tables.hpp"
#include "casty/wire/detail/table_layouts.hpp"
#include "casty/wire/elements.hpp"

namespace casty::wire {

/// The most keys with the same hash value in a table that is written.
inline constexpr std::size_t colliding_keys_max = 50;
/// The most keys in a bucket of a table that is read. With a fair hash function, the longest of a
/// million buckets has about ten.
inline constexpr std::size_t bucket_keys_max = 2 * colliding_keys_max;

namespace detail {

[[noreturn]] void throw_colliding_keys();

// Many buckets just below their limit are slow, too. So the pairs of keys that share a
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

// A sender refuses what no receiver takes.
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

// Keys with different hash values may share a bucket by accident, as the multiples of a prime do.
// More buckets separate them. Their number is limited: with keys that collide on purpose, a small
// message could allocate gigabytes.
template <class Table>
void add_buckets(const byte_reader& reader, Table& table) {
  constexpr std::size_t buckets_a_key_max = 8;
  if (table.bucket_count() / buckets_a_key_max >= table.size()) {
    reader.throw_bad("too many keys of a hash table collide");
  }
  table.rehash(2 * table.bucket_count());
}

// Called before a key is added.
template <class Table>
void limit_collisions(const byte_reader& reader, Table& table, const typename Table::key_type& key,
                      collision_budget& budget) {
  if (table.size() < bucket_keys_max) {
    return;
  }
  while (table.bucket_size(table.bucket(key)) >= bucket_keys_max) {
    detail::add_buckets(reader, table);
  }
  budget.spent += table.bucket_size(table.bucket(key));
  if (budget.spent > budget.limit) {
    if (budget.is_renewed) {
      reader.throw_bad("too many keys of a hash table collide");
    }
    budget = {.limit = budget.limit, .is_renewed = true};
    detail::add_buckets(reader, table);
  }
}

template <class Table>
[[nodiscard]] bool has_long_bucket(const Table& table) {
  for (std::size_t bucket = 0; bucket < table.bucket_count(); ++bucket) {
    if (table.bucket_size(bucket) > bucket_keys_max) {
      return true;
    }
  }
  return false;
}

// Each key gets an archive of its own, because an archive numbers the shared objects in its order.
template <class Archive, class Table>
void save_sorted(Archive& archive, const Table& table, sorted_tables& sorter) {
  std::vector<sorted_tables::element> elements(table.size());
  auto next = elements.begin();
  for (const auto& each : table) {
    next->address = std::addressof(each);
    Archive scratch;
    scratch.value() = archive.value();
    scratch.value().to = &(next++)->order;
    if (const auto& key = detail::key_of<Table>(each); table.count(key) == 1) {
      scratch(key);
    } else {
      wire::save_element(scratch, each);
    }
  }
  sorter.sort(elements);
  archive.bytes().append_varint(elements.size());
  for (const sorted_tables::element& each : elements) {
    wire::save_element(archive, *static_cast<const typename Table::value_type*>(each.address));
  }
}

template <class Archive, class Table>
void save_table(Archive& archive, const Table& table) {
  if (!archive.value().is_stored) {
    detail::check_collisions(table);
  } else if (table_layouts* const layouts = table_layouts::current()) {
    layouts->add_encoded(table.size(), {table.bucket_count(), table.max_load_factor()});
  }
  if (sorted_tables* const sorter = sorted_tables::current();
      sorter != nullptr && table.size() > 1) {
    detail::save_sorted(archive, table, *sorter);
  } else {
    wire::save_elements(archive, table);
  }
}

// The result of an insertion has a flag only if the keys are unique.
template <class Table, class Inserted>
[[nodiscard]] typename Table::iterator position_of(const Inserted& inserted) noexcept {
  if constexpr (std::is_same_v<Inserted, typename Table::iterator>) {
    return inserted;
  } else {
    return inserted.first;
  }
}

// libstdc++ and libc++ put a new element before the others of its bucket, and a new bucket before
// all others. The elements keep their addresses.
template <class Table>
void restore_order(Table& table, const std::vector<const typename Table::key_type*>& keys,
                   table_layout layout) {
  Table ordered(0, table.hash_function(), table.key_eq(), table.get_allocator());
  ordered.max_load_factor(layout.max_load_factor);
  if (const std::size_t count =
          layout.bucket_count != 0 ? layout.bucket_count : table.bucket_count();
      count > 1) {
    ordered.rehash(count);
  }
  for (auto key = keys.rbegin(); key != keys.rend(); ++key) {
    ordered.insert(table.extract(**key));
  }
  table.swap(ordered);
}

template <class Archive, class Table>
void load_table(Archive& archive, Table& table) {
  table.clear();
  const bool has_limits = !archive.value().is_stored;
  table_layouts* const layouts = has_limits ? nullptr : table_layouts::current();
  const table_layout layout = layouts == nullptr ? table_layout() : layouts->take_next();
  std::vector<const typename Table::key_type*> keys;
  const std::size_t count = byte_reader(archive.bytes()).read_count();
  collision_budget budget{free_collisions + collisions_a_key_max * count};
  wire::load_each(archive, [&] {
    const std::size_t size = table.size();
    [[maybe_unused]] object_tracker::position start;
    if constexpr (may_be_tracked<Table>) {
      start = archive.tracker().now();
    }
    auto key = maker<typename Table::key_type>::make(archive);
    if (has_limits) {
      detail::limit_collisions(archive.bytes(), table, key, budget);
    }
    typename Table::iterator added;
    if constexpr (requires { typename Table::mapped_type; }) {
      added = detail::position_of<Table>(
          table.emplace(std::move(key), maker<typename Table::mapped_type>::make(archive)));
    } else {
      added = detail::position_of<Table>(table.insert(std::move(key)));
    }
    if (layouts != nullptr && table.size() != size) {
      keys.push_back(std::addressof(detail::key_of<Table>(*added)));
    }
    if (has_limits && table.size() == size) {
      archive.bytes().throw_bad("a hash table repeats a key");
    }
    if constexpr (may_be_tracked<Table>) {
      if (table.size() == size) {  // the element was destroyed
        archive.tracker().expire(start, held_by::unique_pointer);
      }
    }
  });
  if (layouts != nullptr) {
    detail::restore_order(table, keys, layout);
  }
  // The last growth of the table may have moved earlier keys into one bucket.
  while (has_limits && table.size() > bucket_keys_max && detail::has_long_bucket(table)) {
    detail::add_buckets(archive.bytes(), table);
  }
}

}  // namespace detail

class input_archive;
class output_archive;

// These overloads replace the functions of cereal.
template <class Key, class Hash, class Equal, class Allocator>
void save(output_archive& archive,
          const std::unordered_set<Key, Hash, Equal, Allocator>& elements) {
  detail::save_table(archive, elements);
}
template <class Key, class Value, class Hash, class Equal, class Allocator>
void save(output_archive& archive,
          const std::unordered_map<Key, Value, Hash, Equal, Allocator>& elements) {
  detail::save_table(archive, elements);
}
template <class Key, class Hash, class Equal, class Allocator>
void load(input_archive& archive, std::unordered_set<Key, Hash, Equal, Allocator>& elements) {
  detail::load_table(archive, elements);
}
template <class Key, class Value, class Hash, class Equal, class Allocator>
void load(input_archive& archive,
          std::unordered_map<Key, Value, Hash, Equal, Allocator>& elements) {
  detail::load_table(archive, elements);
}
template <class Key, class Hash, class Equal, class Allocator>
void save(output_archive& archive,
          const std::unordered_multiset<Key, Hash, Equal, Allocator>& elements) {
  detail::save_table(archive, elements);
}
template <class Key, class Hash, class Equal, class Allocator>
void load(input_archive& archive, std::unordered_multiset<Key, Hash, Equal, Allocator>& elements) {
  detail::load_table(archive, elements);
}
template <class Key, class Value, class Hash, class Equal, class Allocator>
void save(output_archive& archive,
          const std::unordered_multimap<Key, Value, Hash, Equal, Allocator>& elements) {
  detail::save_table(archive, elements);
}
template <class Key, class Value, class Hash, class Equal, class Allocator>
void load(input_archive& archive,
          std::unordered_multimap<Key, Value, Hash, Equal, Allocator>& elements) {
  detail::load_table(archive, elements);
}

}  // namespace casty::wire
