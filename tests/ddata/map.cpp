#include "casty/ddata/map.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"
#include "support/data_versions.hpp"
#include "support/spelled_types.hpp"

namespace {

using namespace support;
using casty::errc;

template <class Structure>
std::vector<typename Structure::page> all_pages(const Structure& structure) {
  std::vector<typename Structure::page> pages;
  for (casty::page_cursor cursor; !cursor.is_at_end(); cursor = pages.back().next) {
    pages.push_back(structure.pages(cursor).get());
  }
  return pages;
}

TEST_CASE("ddata/map: compare_and_set takes nullopt for an absent key") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, int>("m");

    CHECK_FALSE(map.compare_and_set("", 1, 2).get());
    CHECK(map.compare_and_set("", std::nullopt, std::nullopt).get());
    CHECK(map.compare_and_set("", std::nullopt, 1).get());
    CHECK_FALSE(map.compare_and_set("", std::nullopt, 2).get());
    CHECK_FALSE(map.compare_and_set("", 2, 3).get());
    CHECK(map.compare_and_set("", 1, 3).get());
    CHECK_FALSE(map.put("", 4).get());
    CHECK(map.compare_and_set("", 4, std::nullopt).get());
    CHECK_FALSE(map.contains("").get());
    CHECK_FALSE(map.erase("").get());
  });
}

TEST_CASE("ddata/map: a handle uses the keys and values that another compiler has stored") {
  with_data([](data_cluster& nodes) {
    const auto other = nodes[0].map<spelled::OtherPaid, spelled::OtherPaid>("m");
    CHECK(other.put({1}, {10}).get());

    const auto own = nodes[1].map<spelled::Paid, spelled::Paid>("m");

    CHECK(own.get({1}).get().value_or(spelled::Paid{}).cents == 10);
    CHECK(own.put({2}, {20}).get());
    CHECK(nodes[1].map<spelled::Paid, spelled::Paid>("m").size().get() == 2);
    CHECK(other.contains({2}).get());
  });
}

TEST_CASE("ddata/map: structures of different kinds share nothing") {
  with_data([](data_cluster& nodes) {
    CHECK(nodes[0].map<int, int>("same").put(1, 2).get());

    CHECK(nodes[0].set<std::string>("same").size().get() == 0);
    CHECK(nodes[0].queue<int>("same").size().get() == 0);
    CHECK_FALSE(nodes[0].counter("same").destroy().get());
    CHECK(nodes[1].map<int, int>("same").get(1).get() == 2);
  });
}

TEST_CASE("ddata/map: a handle with another definition changes nothing, until a destroy") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, int>("m");
    CHECK(map.put("a", 1).get());

    for (const unsigned node : {0U, 1U}) {
      for (int key = 0; key < 10; ++key) {
        CHECK(
            failure_of(nodes[node].map<int, int>("m").put(key, 1)) ==
            "casty: schema_mismatch: distributed data: put of map 'm': its keys are text, not i32");
        CHECK(has(
            failure_of(
                nodes[node].map<std::string, int>("m", {.shards = 2}).put(std::to_string(key), 1)),
            "bad_argument: distributed data: put of map 'm': it was defined with shards = 100"));
      }
    }
    CHECK(map.size().get() == 1);

    CHECK(map.destroy().get());
    CHECK(nodes[1].map<int, int>("m").put(1, 1).get());
    CHECK(map.get("a").wait().error() == errc::schema_mismatch);
  });
}

TEST_CASE("ddata/map: the changes of different handles keep their order around the first check") {
  with_data([](data_cluster& nodes) {
    for (int value = 0; value < 10; ++value) {
      (void)nodes[0].map<int, int>("m").put(1, value);
      (void)nodes[0].map<char, int>("m").put('x', value);
      if (value == 4) {
        (void)nodes[0].map<int, int>("m").put(2, value);
      }
    }

    CHECK(nodes[0].map<int, int>("m").get(1).get() == 9);
    CHECK(nodes[0].map<int, int>("m").size().get() == 2);
  });
}

TEST_CASE("ddata/map: a key or value that is too large is refused") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, std::string>("m");
    const std::string largest((1U << 20U) - 3, 'x');  // its length takes three bytes

    CHECK(has(failure_of(map.put("k", largest + 'x')),
              "too_large: distributed data: put of map 'm': the value has 1048577 bytes"));
    CHECK(has(failure_of(map.get(std::string(65'536, 'k'))), "the key has 65539 bytes"));
    CHECK(map.compare_and_set("k", largest + 'x', "").wait().error() == errc::too_large);
    CHECK(map.put("k", largest).get());
    CHECK(map.compare_and_set("k", largest, largest).get());
  });
}

TEST_CASE("ddata/map: reads that do not fit into one reply return, before a later change") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<int, std::string>("m", {.shards = 1});
    const std::string value(1'000'000, 'x');
    CHECK(map.put(1, value).get());
    std::vector<casty::future<std::optional<std::string>>> reads;
    reads.reserve(20);

    for (int each = 0; each < 20; ++each) {
      reads.push_back(nodes[1].map<int, std::string>("m", {.shards = 1}).get(1));
    }

    (void)nodes[1].map<int, std::string>("m", {.shards = 1}).erase(1);

    for (auto& each : reads) {
      CHECK(bool(each.get() == value));
    }
  });
}

TEST_CASE("ddata/map: pages have each entry once, and are limited in entries and bytes") {
  with_data([](data_cluster& nodes) {
    const auto map = nodes[0].map<int, std::string>("m");
    const auto set = nodes[0].set<std::tuple<int, std::string>>("s", {.shards = 1});
    CHECK(all_pages(map).size() == 1);
    for (int key = 0; key < 2500; ++key) {
      (void)map.put(key, std::string(key < 8 ? 400'000 : 1, 'x'));
      (void)set.add({key, "x"});
    }

    std::map<int, std::size_t> sizes;
    for (const auto& page : all_pages(map)) {
      std::size_t bytes = 0;
      for (const auto& [key, value] : page.entries) {
        CHECK(bytes < 1U << 20U);
        bytes += value.size();
        CHECK(sizes.emplace(key, value.size()).second);
      }
      CHECK(page.entries.size() <= 1000);
    }
    const auto pages = all_pages(set);

    CHECK(sizes.size() == 2500);
    CHECK(sizes.at(7) == 400'000);
    REQUIRE(pages.size() == 3);
    CHECK(pages[2].entries.size() == 500);
    CHECK(set.pages(pages[2].next).get().entries.empty());
  });
}

TEST_CASE("ddata/map: values of an earlier schema are read and compared") {
  with_data([](data_cluster& nodes) {
    const auto older = nodes[0].map<int, FirstProfile>("m");
    const auto newer = nodes[1].map<int, Profile>("m");
    CHECK(older.put(1, {"Ada"}).get());

    CHECK(newer.get(1).get() == Profile{"Ada", 7});
    CHECK(newer.pages().get().entries.at(0).second == Profile{"Ada", 7});
    CHECK_FALSE(newer.compare_and_set(1, Profile{"Ada", 8}, std::nullopt).get());
    CHECK(newer.compare_and_set(1, Profile{"Ada", 7}, Profile{"Ada", 9}).get());
    CHECK(has(failure_of(nodes[0].map<int, int>("m").get(1)), "is of type Profile, not i32"));
    CHECK(newer.get(1).get() == Profile{"Ada", 9});
  });
}

TEST_CASE(
    "ddata/map: a value with added fields is read, and only drops_unknown_fields replaces it") {
  with_data([](data_cluster& nodes) {
    const auto older = nodes[0].map<int, FirstProfile>("m");
    const auto dropping = nodes[0].map<int, FirstProfile>("m", {.drops_unknown_fields = true});
    const auto newer = nodes[1].map<int, Profile>("m");
    CHECK(newer.put(1, {"Ada", 9}).get());
    CHECK(newer.put(2, {"Bo", 9}).get());

    CHECK(older.get(1).get().value().name == "Ada");
    CHECK(older.pages().get().entries.size() == 2);
    CHECK(older.put(1, {"Cy"}).wait().error() == errc::schema_mismatch);
    CHECK(older.compare_and_set(1, {{"Ada"}}, std::nullopt).wait().error() ==
          errc::schema_mismatch);
    CHECK(newer.get(1).get() == Profile{"Ada", 9});

    CHECK_FALSE(dropping.put(1, {"Cy"}).get());
    CHECK(dropping.compare_and_set(2, {{"Bo"}}, {{"Di"}}).get());
    CHECK(newer.get(1).get() == Profile{"Cy", 7});
    CHECK(newer.get(2).get() == Profile{"Di", 7});
  });
}

TEST_CASE("ddata/map: compare_and_set ignores the order in hash tables, and is not overtaken") {
  with_data([](data_cluster& nodes) {
    using tables = std::unordered_map<int, std::unordered_set<int>>;
    const auto map = nodes[0].map<int, tables>("m");
    const tables stored{{1, {1, 2, 3}}, {2, {4, 5}}};
    const tables reordered{{2, {5, 4}}, {1, {3, 1, 2}}};
    const tables other{{1, {4, 5}}, {2, {1, 2, 3}}};

    auto absent = map.compare_and_set(1, stored, other);
    (void)map.put(1, stored);
    auto unequal = map.compare_and_set(1, other, std::nullopt);
    auto equal = map.compare_and_set(1, reordered, other, casty::duration::seconds(1));

    CHECK(bool(map.get(1).get() == other));
    CHECK_FALSE(absent.get());
    CHECK_FALSE(unequal.get());
    CHECK(equal.get());
    nodes.c.run_for(casty::duration::seconds(1));
    CHECK(map.size().get() == 0);
  });
}

TEST_CASE("ddata/map: only a new entry defines a map, and any handle can destroy it") {
  with_data([](data_cluster& nodes) {
    const auto numbers = nodes[0].map<int, int>("m");
    CHECK_FALSE(numbers.contains(1).get());
    CHECK_FALSE(numbers.erase(1).get());
    CHECK_FALSE(numbers.compare_and_set(1, 1, 2).get());
    CHECK(numbers.size().get() == 0);

    CHECK(nodes[1].map<std::string, int>("m").put("a", 1).get());

    for (int key = 0; key < 10; ++key) {
      CHECK(numbers.get(key).wait().error() == errc::schema_mismatch);
    }
    auto refused = numbers.put(1, 1);
    auto destroyed = numbers.destroy();
    CHECK(numbers.put(1, 1).get());
    CHECK(refused.wait().error() == errc::schema_mismatch);
    CHECK(destroyed.get());
  });
}

}  // namespace
