// Checkpoints of wake lists, and the replay of lists that release 0.5 has left scattered.
#include "sharding/wake/wake_entries.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

#include "sharding/wake/list_pages.hpp"
#include "support/faulty_journal.hpp"
#include "support/till_kit.hpp"
#include "testkit/blocking_journal.hpp"

namespace wake_entries_tests {
namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::sharding::wake_entries;
using casty::sharding::wake_record;
using casty::simulation::cluster;

constexpr casty::detail::wall_ms distant_time = 4'000'000'000'000;

struct stored_list {
  void write() {
    const wake_record record = entries.take_record(sequence);
    written_entries += record.entries.size();
    records[++sequence] = record;
    records.erase(records.begin(), records.upper_bound(entries.written()));
  }
  void recover() {
    entries = {};
    for (const auto& [number, record] : records) {
      entries.replay(record);
    }
    entries.open(1, 1);
  }

  wake_entries entries;
  std::map<std::uint64_t, wake_record> records;
  std::uint64_t sequence = 0;
  std::size_t written_entries = 0;
};

TEST_CASE("sharding/wake/wake_entries: a growing list stays in few records, at a bounded cost") {
  constexpr std::size_t count = 5000;
  stored_list list;
  list.recover();

  for (std::size_t size = 1; size <= count; ++size) {
    (void)list.entries.announce(std::to_string(size), distant_time, false);
    list.write();
    while (list.entries.has_changes()) {
      list.write();
    }
    REQUIRE(list.records.size() <= std::max<std::size_t>(32, size / 16));
    if (size % 100 == 0) {
      list.recover();
      REQUIRE(std::cmp_equal(list.entries.figures(0).scheduled, size));
      REQUIRE_FALSE(list.entries.is_scattered());
    }
  }

  CHECK(list.written_entries <= 18 * count);
  CHECK(list.sequence <= count + (count / 100));
}

TEST_CASE("sharding/wake/wake_entries: the next owner repeats an interrupted checkpoint") {
  constexpr std::int64_t count = wake_record::entries_max + 100;
  stored_list list;
  for (std::int64_t id = 0; id < count; ++id) {
    list.records[++list.sequence] = {.entries = {{std::to_string(id), {distant_time}}}};
  }
  list.recover();
  list.write();

  list.recover();
  CHECK(list.entries.is_scattered());
  list.write();
  list.write();
  list.recover();

  CHECK(list.records.size() == 2);
  CHECK(list.entries.figures(0).scheduled == count);
}

// Loads of lists return short pages, as on a slow disk. `later_pages` can hold all but the first.
class paging_journal final : public faulty_journal {
 public:
  explicit paging_journal(const casty::journal& inner)
      : faulty_journal(inner), later_pages(inner) {}

  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            casty::reply_to<casty::event_page> done) override {
    count_max = std::min<std::size_t>(count_max, 10);
    if (entity.starts_with("casty.wake/") && previous != 0) {
      later_pages.load(entity, previous, count_max, std::move(done));
    } else {
      faulty_journal::load(entity, previous, count_max, std::move(done));
    }
  }

  faulty_journal later_pages;
};

// One node, and a journal with one record for each entry of each list.
struct scattered_lists {
  static constexpr std::uint32_t shards = 10;
  static constexpr std::uint64_t entries = 100;

  scattered_lists() {
    nodes.program = [](casty::simulation::node& /*node*/) {};
    store(*journal, name_of("num_shards"), 0,
          {casty::stored_value::of(casty::sharding::wake_layout{shards})});
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      for (std::uint64_t id = 0; id < entries; ++id) {
        const wake_record record{.list = 1, .entries = {{std::to_string(id), {distant_time}}}};
        store(*journal, name_of(std::to_string(shard)), id, {casty::stored_value::of(record)});
      }
    }
  }
  [[nodiscard]] std::string name_of(const std::string& list) const {
    return "casty.wake/" + nodes.options.node.name + "/tills:" + list;
  }
  void host(cluster& c) {
    (void)host_tills(c[0].system(), nodes.world,
                     {.num_shards = shards, .journal = journal, .replication = {.replicas = 0}});
  }

  casty::journal stored = casty::in_memory_journal();
  std::shared_ptr<paging_journal> journal = std::make_shared<paging_journal>(stored);
  till_cluster nodes;
};

TEST_CASE("sharding/wake/wake_entries: a scattered list gets one checkpoint without any change") {
  scattered_lists lists;

  lists.nodes.run([&](cluster& c) {
    lists.host(c);
    c.run_for(90s);
  });

  casty::testkit::blocking_journal reader(lists.stored);
  for (std::uint32_t shard = 0; shard < scattered_lists::shards; ++shard) {
    const casty::event_page page = reader.load(lists.name_of(std::to_string(shard)), 0);
    REQUIRE(page.events.size() == 1);
    const casty::stored_value& event = page.events.front();
    CHECK(page.last == scattered_lists::entries + 1);
    CHECK(casty::wire::decode_stored<wake_record>(event.type.label(), event.bytes).entries.size() ==
          scattered_lists::entries);
  }
}

TEST_CASE("sharding/wake/wake_entries: few long lists load at a time, unless commands wait") {
  scattered_lists lists;
  faulty_journal& pages = lists.journal->later_pages;
  pages.hold();
  lists.nodes.run([&](cluster& c) {
    lists.host(c);

    CHECK(c[0].system().ask<Book>(tills["new"], Order{}).wait().has_value());
    c.run_for(1s);
    CHECK(pages.held() == casty::sharding::list_pages::loads_max);

    int replies = 0;
    for (int id = 0; id < 100; ++id) {
      c[0].system()
          .ask<Book>(tills["new" + std::to_string(id)], Order{.reminds = true})
          .then([&replies](const casty::result<Verdict>& reply) { replies += reply ? 1 : 0; });
    }
    c.run_for(500ms);
    CHECK(pages.held() == scattered_lists::shards);

    pages.go_on();
    c.run_for(10s);
    CHECK(replies == 100);
  });
}

}  // namespace
}  // namespace wake_entries_tests
