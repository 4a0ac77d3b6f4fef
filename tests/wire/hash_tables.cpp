#include "casty/wire/hash_tables.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace {

namespace wire = casty::wire;

std::uint64_t comparisons = 0;

struct counted_equal {
  bool operator()(std::uint64_t left, std::uint64_t right) const noexcept {
    ++comparisons;
    return left == right;
  }
};
// Simulates 64-bit keys that an attacker has chosen to have one of 7 hash values.
struct broken_hash {
  std::size_t operator()(std::uint64_t key) const noexcept { return key % 7; }
};

using hostile_set = std::unordered_set<std::uint64_t, broken_hash, counted_equal>;
using hostile_map = std::unordered_map<std::uint64_t, bool, broken_hash, counted_equal>;

struct with_multiset {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(keys);
  }
  std::unordered_multiset<std::uint64_t> keys;
};

// Sets and maps have the same bytes, whether they are ordered or not.
template <class Read, class Written>
Read reread(const Written& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  comparisons = 0;
  return wire::decode<Read>(buffer.view());
}

template <class Call>
casty::errc error_of(const Call& call) {
  try {
    call();
  } catch (const casty::error& failed) {
    return failed.code();
  }
  return {};
}

TEST_CASE(
    "wire/hash_tables: a reader refuses colliding keys after a bounded number of comparisons") {
  std::set<std::uint64_t> keys;
  std::map<std::uint64_t, bool> values;
  for (std::uint64_t key = 0; key < 20'000; ++key) {
    keys.insert(key);
    values.emplace(key, true);
  }

  CHECK(error_of([&] { (void)reread<hostile_set>(keys); }) == casty::errc::corrupt);
  CHECK(comparisons < 200'000);
  CHECK(error_of([&] { (void)reread<hostile_map>(values); }) == casty::errc::corrupt);
  CHECK(comparisons < 200'000);
}

TEST_CASE("wire/hash_tables: a writer refuses the tables that a reader would refuse") {
  hostile_set keys;
  while (keys.size() < 7 * wire::colliding_keys_max) {
    keys.insert(keys.size());
  }
  CHECK(reread<hostile_set>(keys) == keys);

  keys.insert(keys.size());

  wire::byte_buffer buffer;
  CHECK(error_of([&] { wire::encode(buffer, keys); }) == casty::errc::bad_argument);
}

TEST_CASE("wire/hash_tables: keys that share a bucket by accident are separated") {
  constexpr std::size_t count = 50'000;
  std::unordered_set<std::uint64_t> filled;
  for (std::uint64_t key = 0; filled.size() < count; ++key) {
    filled.insert(key);
  }
  std::set<std::uint64_t> multiples;
  for (std::uint64_t key = 0; key < count; ++key) {
    multiples.insert(key * filled.bucket_count());
  }
  std::unordered_map<std::string, std::uint64_t> by_name;
  for (std::uint64_t key = 0; key < count; ++key) {
    by_name.emplace(std::to_string(key), key);
  }

  const auto separated = reread<std::unordered_set<std::uint64_t>>(multiples);
  CHECK(std::set<std::uint64_t>(separated.begin(), separated.end()) == multiples);
  CHECK(reread<std::unordered_map<std::string, std::uint64_t>>(by_name) == by_name);
}

// Each hundred keys would make the table twice as large.
TEST_CASE("wire/hash_tables: keys that collide in each size of a table allocate few buckets") {
  std::unordered_set<std::uint64_t> victim;
  if (victim.bucket_count() == 0) {  // with libc++
    victim.rehash(1);
  }
  std::vector<std::uint64_t> keys;
  while (victim.bucket_count() < 10'000'000) {
    keys.push_back((keys.size() + 1) * victim.bucket_count());
    while (victim.bucket_size(victim.bucket(keys.back())) >= wire::bucket_keys_max) {
      victim.rehash(2 * victim.bucket_count());
    }
    victim.insert(keys.back());
  }
  REQUIRE(keys.size() < 20'000);

  wire::byte_buffer buffer;
  wire::encode(buffer, keys);
  CHECK(error_of([&] { (void)wire::decode<std::unordered_set<std::uint64_t>>(buffer.view()); }) ==
        casty::errc::corrupt);
}

TEST_CASE("wire/hash_tables: many collisions just below the limit of a bucket are refused") {
  struct coarse_hash {
    std::size_t operator()(std::uint64_t key) const noexcept { return key / 49; }
  };
  using coarse_set = std::unordered_set<std::uint64_t, coarse_hash, counted_equal>;
  std::vector<std::uint64_t> distinct;
  std::vector<std::uint64_t> repeated;
  for (std::uint64_t key = 0; key < 50'000; ++key) {
    distinct.push_back(key);
    repeated.push_back(key % 49);
  }

  CHECK(error_of([&] { (void)reread<coarse_set>(distinct); }) == casty::errc::corrupt);
  CHECK(error_of([&] { (void)reread<coarse_set>(repeated); }) == casty::errc::corrupt);
  const coarse_set keys(distinct.begin(), distinct.end());
  CHECK(error_of([&] { (void)reread<coarse_set>(keys); }) == casty::errc::bad_argument);
}

TEST_CASE("wire/hash_tables: tables with repeated keys have the same limits") {
  std::vector<std::uint64_t> keys(10);
  CHECK(reread<with_multiset>(keys).keys.size() == 10);

  keys.resize(20'000);
  CHECK(error_of([&] { (void)reread<with_multiset>(keys); }) == casty::errc::corrupt);
}

}  // namespace
