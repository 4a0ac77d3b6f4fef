/// @file
/// The laws of consensus/log_store.hpp, for each store.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "consensus/log_store.hpp"
#include "support/store_cluster.hpp"

namespace support {

using store_connector =
    std::function<std::unique_ptr<consensus::store_client>(const std::string& cluster)>;

inline consensus::shared_bytes patterned_bytes(std::size_t count, std::size_t first) {
  std::vector<std::byte> bytes(count);
  for (std::size_t at = 0; at < count; ++at) {
    bytes[at] = static_cast<std::byte>((first + at) % 257);
  }
  return std::make_shared<const std::vector<std::byte>>(std::move(bytes));
}

inline void check_store_lists(consensus::store_client& store) {
  using namespace consensus;
  const std::string type = "it's/\\\xff";
  const std::string bytes("a\0\xff", 3);
  CHECK(store.execute(read_list{type}).list.empty());
  CHECK(store.execute(keep_list{type, 5, "first"}).is_written);
  CHECK(store.execute(keep_list{type, UINT64_MAX, "higher"}).is_written);
  CHECK(store.execute(keep_list{type, UINT64_MAX, bytes}).is_written);
  CHECK_FALSE(store.execute(keep_list{type, 6, "lower"}).is_written);
  CHECK(store.execute(keep_list{"orders", 0, "other"}).is_written);
  CHECK(store.execute(read_list{type}).list == bytes);
}

/// @param store  Is empty.
inline void check_store_requests(consensus::store_client& store) {
  using namespace consensus;
  const auto writes = [&](const store_request& request) {
    return store.execute(request).is_written;
  };
  const auto read = [&](std::uint64_t after) { return store.execute(read_log{after}); };
  constexpr std::uint64_t top = std::uint64_t{1} << 63U;  // beyond signed numbers
  const log_head first{.cluster_id = UINT64_MAX, .last = 1, .hash = top, .beat = 7};
  const shared_bytes small = patterned_bytes(300, 0);
  const shared_bytes large = patterned_bytes(std::size_t{2} << 20U, 1);
  check_store_lists(store);
  CHECK(read(0).head == log_head());
  CHECK_FALSE(writes(append_entry{first, small, 2}));
  REQUIRE(writes(replace_log{0, first, small}));
  CHECK_FALSE(writes(replace_log{0, {1, 1, 1, 1}, large}));
  CHECK(read(0).head == first);
  CHECK(*read(0).snapshot == *small);

  CHECK_FALSE(writes(append_entry{{UINT64_MAX, 1, top, 8}, small, 2, true}));
  CHECK(writes(append_entry{first, small, 2, true}));
  CHECK_FALSE(writes(append_entry{first, small, 3}));
  CHECK_FALSE(writes(renew_lead{.lead = 3, .beat = 10}));
  CHECK(writes(renew_lead{.lead = 2, .beat = 11}));
  for (std::uint64_t last = 2; last < 300; ++last) {
    REQUIRE(writes(
        append_entry{{UINT64_MAX, last, last}, patterned_bytes(1 + (last % 3), last), last + 1}));
  }
  CHECK(read(1).head == log_head{UINT64_MAX, 300, 300, 11});
  CHECK(read(1).entries.size() == read_log::entries_max);
  CHECK(*read(1).entries.front() == *small);
  CHECK(*read(299).entries.at(0) == *patterned_bytes(3, 299));
  CHECK((read(300).entries.empty() && read(300).snapshot == nullptr &&
         read(400).snapshot == nullptr));

  CHECK_FALSE(writes(store_snapshot{299, patterned_bytes(large->size(), 2), 290}));
  CHECK(writes(store_snapshot{300, large, 100}));
  CHECK(read(99).entries.empty());
  CHECK((*read(99).snapshot == *large));
  CHECK(read(100).entries.size() == 200);

  CHECK_FALSE(writes(replace_log{299, first, small}));
  CHECK(writes(replace_log{300, {5, 200, 5, 5}, small}));
  CHECK(*read(150).snapshot == *small);
  CHECK(read(200).entries.empty());
  CHECK_FALSE(writes(renew_lead{.lead = 2, .beat = 12}));
  CHECK(store.execute(read_list{"orders"}).list == "other");
}

/// Of the threads that append the same entry at once, one succeeds.
inline void check_racing_appends(const store_connector& connect) {
  const consensus::shared_bytes bytes = patterned_bytes(1, 0);
  std::atomic<std::uint64_t> written = 0;
  std::vector<std::thread> threads;
  threads.reserve(3);
  for (int each = 0; each < 3; ++each) {
    threads.emplace_back([&, store = connect("race")] {
      for (std::uint64_t last = 0; last < 50;) {
        try {
          const consensus::store_request request =
              last == 0 ? consensus::store_request(consensus::replace_log{0, {1, 1, 1, 1}, bytes})
                        : consensus::append_entry{{1, last, last}, bytes, last + 1};
          written += store->execute(request).is_written ? 1 : 0;
          ++last;
        } catch (const casty::error&) {
          written += 1000;  // fails the test
          return;
        }
      }
    });
  }
  for (std::thread& each : threads) {
    each.join();
  }
  CHECK(written == 50);
}

/// All laws, and the conformance suite of the agreed log with a connection for each member.
inline void check_real_store(const store_connector& connect) {
  check_store_requests(*connect("requests"));
  check_racing_appends(connect);
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    std::vector<std::unique_ptr<consensus::store_client>> clients(4);
    for (auto& each : clients) {
      each = connect("it's-" + std::to_string(seed));
    }
    CHECK(check_store_log(seed, [&](std::size_t member) -> consensus::store_client& {
            return *clients.at(member);
          }) > 5);
  }
}

/// The text of the error with which a call fails; empty if it returns.
inline std::string store_error_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

}  // namespace support
