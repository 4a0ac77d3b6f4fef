// The functions of a projection: their progress, their coroutines, and their results at an import.
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/deleting_bank.hpp"
#include "support/folder.hpp"

namespace {

using namespace std::chrono_literals;
using support::Account;
using support::deleting_bank;
using support::Deposited;

// Counts each event once, with its own offset. One call in `one_in` fails.
struct counting_table {
  std::map<std::uint32_t, std::uint64_t> offsets;
  std::uint64_t count = 0;
  unsigned calls = 0;
  unsigned resets = 0;
  unsigned one_in = UINT32_MAX;

  void project(const casty::sharded_ref<Account>& accounts) {
    accounts.project("count", [this](std::uint32_t part) {
      const auto unsaved = std::make_shared<std::uint64_t>();
      return casty::shard_projection{
          .offset = [this, part] { return offsets[part]; },
          .on_event = casty::on_positioned_event<Deposited>([this, unsaved](Deposited /*event*/) {
            if (++calls % one_in == 0) {
              throw std::runtime_error("the table is busy");
            }
            ++*unsaved;
          }),
          .on_page =
              [this, part, unsaved](std::uint64_t position) {
                count += std::exchange(*unsaved, 0);
                offsets[part] = position;
              },
          .on_reset =
              [this, part] {
                count = offsets[part] == 0 ? count : 0;
                offsets[part] = 0;
                ++resets;
              }};
    });
  }
};

TEST_CASE("sharding/storage/read_model: a failure keeps the events before it") {
  deleting_bank bank;
  std::vector<std::uint64_t> seen;
  unsigned calls = 0;
  bool is_down = true;
  bank.project = [&](const casty::sharded_ref<Account>& accounts) {
    accounts.project("rows", [&](std::uint32_t /*part*/) {
      return casty::shard_projection{.on_event = casty::on_positioned_event<Deposited>(
                                         [&](const casty::event_position& place, Deposited /*e*/) {
                                           if (is_down || ++calls % 20 == 0) {
                                             throw std::runtime_error("the index is busy");
                                           }
                                           seen.push_back(place.sequence);
                                         })};
    });
  };
  bank.run(support::in_streams, [&] {
    bank.deposit(300);

    is_down = false;
    bank.wait(8);

    REQUIRE(seen.size() == 300);
    CHECK(seen.back() == 300);
  });
}

TEST_CASE("sharding/storage/read_model: pages with on_page shrink until they succeed") {
  deleting_bank bank;
  counting_table table;
  table.one_in = 1;
  bank.project = std::bind_front(&counting_table::project, &table);
  bank.run(support::in_database, [&] {
    bank.deposit(300);

    table.one_in = 20;
    bank.wait(30);

    CHECK(table.count == 300);
  });
}

struct Store {
  std::string what;
  casty::reply_to<std::uint64_t> reply_to;
};

// Its reply takes some time, and is the number of the calls so far.
casty::behavior<Store> slow_store(std::vector<std::string>& calls) {
  return casty::behaviors::receive<Store>(
      [&calls](casty::actor_context<Store>& ctx, Store m) -> casty::task<casty::behavior<Store>> {
        auto sleeping = ctx.sleep(20ms);
        co_await sleeping;
        calls.push_back(m.what);
        m.reply_to.tell(calls.size());
        co_return casty::behaviors::same;
      });
}

struct awaiting_functions {
  casty::actor_system* system;
  casty::actor_ref<Store> store;

  [[nodiscard]] casty::task<void> call(std::string what) const {
    auto asking = system->ask<Store>(store, std::move(what));
    (void)co_await asking;
  }
  [[nodiscard]] casty::task<std::uint64_t> offset() const {
    auto calling = call("offset");
    co_await calling;
    co_return 0;
  }
};

TEST_CASE("sharding/storage/read_model: each function may be a coroutine, and they run in order") {
  deleting_bank bank;
  bank.project = {};
  std::vector<std::string> calls;
  bank.run(support::in_database, [&] {
    bank.deposit(2);
    std::vector<std::shared_ptr<awaiting_functions>> of_nodes;

    for (const auto& [node, accounts] : bank.accounts) {
      casty::actor_system& system = (*bank.c)[node].system();
      const auto own = of_nodes.emplace_back(
          std::make_shared<awaiting_functions>(&system, system.spawn(slow_store(calls))));
      accounts.project("awaits", [own](std::uint32_t /*part*/) {
        return casty::shard_projection{
            .offset = [own] { return own->offset(); },
            .on_event = casty::on_positioned_event<Deposited>(
                [own](const casty::event_position& place, const Deposited& /*event*/) {
                  return own->call(std::to_string(place.sequence));
                }),
            .on_page = [own](std::uint64_t /*position*/) { return own->call("page"); },
            .on_reset = [own] { return own->call("reset"); }};
      });
    }
    bank.wait(3);

    CHECK(calls == std::vector<std::string>{"reset", "offset", "1", "2", "page"});
  });
}

constexpr support::account_storage more_streams{casty::sharding::storage_kind::replicated, false,
                                                9};

TEST_CASE("sharding/storage/read_model: a move keeps the results that its events cannot build") {
  for (const auto& move : {std::pair(support::in_streams, support::in_streams),
                           std::pair(support::in_streams, more_streams),
                           std::pair(support::in_pinned_files, support::in_database)}) {
    const support::folder files;
    deleting_bank bank;
    counting_table table;
    bank.project = std::bind_front(&counting_table::project, &table);
    bank.run(move.first, [&] {
      bank.deposit(35);
      bank.wait(5);
      (void)bank.node().export_archive(files.file("a"), {.is_final = true}).get();
    });
    const unsigned resets = table.resets;

    const auto scenario = [&] {
      const auto notes = bank.node().import_archive({files.file("a")}).get().notes;
      bank.deposit(5);
      bank.wait(5);

      CHECK(table.count == 40);
      CHECK(table.resets == resets);
      REQUIRE(notes.size() == 1);
      CHECK(notes[0].c_str() == doctest::Contains("'count' of 'accounts' keeps its results"));
    };
    bank.run(move.second, scenario, true);
  }
}

TEST_CASE("sharding/storage/read_model: a move that would ruin a read model has an omission") {
  for (const int deposits : {15, 35}) {
    const support::folder files;
    deleting_bank bank;
    bank.run(support::in_streams, [&] {
      bank.deposit(deposits);
      bank.wait(5);
      bank.table.is_down = true;
      bank.deposit(1);

      const casty::export_options options{.is_final = true, .allows_omissions = true};
      const auto summary = bank.node().export_archive(files.file("a"), options).get();

      CHECK(summary.notes.size() == 1);
      CHECK(summary.omissions == (deposits == 35 ? 1 : 0));
    });
  }
}

TEST_CASE("sharding/storage/read_model: the restore of a backup reports the deleted events") {
  for (const support::account_storage& storage : support::account_storages) {
    const support::folder files;
    deleting_bank bank;
    bank.run(storage, [&] {
      bank.deposit(35);
      bank.wait(5);
      (void)bank.node().export_archive(files.file("a")).get();
    });
    bank.table = {};

    const auto scenario = [&] {
      const auto notes = bank.node().import_archive({files.file("a")}).get().notes;
      bank.wait(5);

      CHECK(bank.table.missed_to == 20);
      CHECK(bank.table.rows.size() == 15);
      REQUIRE(notes.size() == 1);
      CHECK(notes[0].c_str() == doctest::Contains("It gets events_missed"));
    };
    bank.run(storage, scenario, true);
  }
}

}  // namespace
