// Long histories are deleted in batches, after an erasure and with `deletes_events`.
#include "sharding/storage/event_deleter.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/folder.hpp"
#include "support/long_histories.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::histories;

constexpr std::uint64_t history = 10'000;
constexpr casty::snapshot_policy deleting{.events = history, .keep = 1, .deletes_events = true};

void on_each_storage(const std::function<void(meters&)>& scenario,
                     casty::snapshot_policy snapshots = {}) {
  for (const auto& storage :
       {support::in_streams, support::in_database, support::in_pinned_files}) {
    CAPTURE(storage.kind);
    meters(storage, snapshots).run(scenario);
  }
}

void in_database(const std::function<void(meters&)>& scenario,
                 casty::snapshot_policy snapshots = {}) {
  meters(support::in_database, snapshots).run(scenario);
}

void await_first_batch(const meters& all) {
  all.await_deletion_of(1);
  REQUIRE(all.deleted() < history / 2);
}

casty::future<bool> erase_partly(meters& all) {
  (void)all.add(history);
  casty::future<bool> erasing = all["a"].erase(60s);
  await_first_batch(all);
  all.applied = 0;
  return erasing;
}

TEST_CASE("sharding/storage/event_deleter: an erasure takes batches, and ends with the last one") {
  on_each_storage([](meters& all) {
    (void)all.add(history);

    auto erasing = all["a"].erase();
    std::uint64_t largest_step = 0;
    for (std::uint64_t deleted = 0; !erasing.is_ready_within(5ms);) {
      const std::uint64_t earlier = std::exchange(deleted, all.deleted());
      largest_step = std::max(largest_step, deleted - earlier);
    }

    CHECK(std::move(erasing).get());
    CHECK(all.deleted() > history);
    CHECK(largest_step == 500);
    CHECK(all.calls.open_max <= 500);
  });
}

TEST_CASE("sharding/storage/event_deleter: an erased entity handles commands between batches") {
  on_each_storage([](meters& all) {
    auto erasing = erase_partly(all);

    CHECK(all.add(2) == 2);
    CHECK(all.deleted() < history);

    CHECK(std::move(erasing).get());
    all.restart_owner();
    CHECK(all.add(0) == 2);
  });
}

TEST_CASE("sharding/storage/event_deleter: an erasure continues after an interruption") {
  const std::vector<std::function<void(meters&)>> interruptions{
      [](meters& all) { all.restart_owner(); }, [](meters& all) { (*all.c)[all.owner()].stop(); },
      [](meters& all) { all.c->partition({all.owner()}); },
      [](meters& all) { all["a"].tell(Stop{}); }};
  for (const auto& interrupt : interruptions) {
    CAPTURE(&interrupt - interruptions.data());
    on_each_storage([&](meters& all) {
      auto erasing = erase_partly(all);
      all.calls.delay = 1s;

      interrupt(all);
      all.c->run_for(15s);
      all.c->heal();
      support::settle_shards(*all.c);

      CHECK(std::move(erasing).get());
      CHECK(all.deleted() > history);
      CHECK(all.add(0) == 0);
      CHECK(all.applied == 0);
      CHECK(all.calls.largest <= 500);
    });
  }
}

TEST_CASE("sharding/storage/event_deleter: an erasure without a caller ends after a crash") {
  on_each_storage([](meters& all) {
    (void)all.add(history);
    all["a"].tell(Forget{});
    await_first_batch(all);

    all.restart_owner();
    all.c->run_for(15s);

    CHECK(all.deleted() > history);
  });
}

TEST_CASE("sharding/storage/event_deleter: two waiting callers do not erase again and again") {
  in_database([](meters& all) {
    auto first = erase_partly(all);
    (void)all.add(3);

    auto second = all["a"].erase();
    all.c->run_for(300ms);
    CHECK(all.add(1) == 1);

    CHECK(std::move(first).get());
    CHECK(std::move(second).get());
    CHECK(all.add(0) == 1);
    CHECK(all.deleted() > history + 3);
  });
}

TEST_CASE("sharding/storage/event_deleter: progress renews the default timeout of erase") {
  in_database([](meters& all) {
    all.calls.delay = 3s;
    (void)all.add(history);
    const casty::duration began = all.c->now();

    CHECK(support::error_text(all["a"].erase(5s).wait()).c_str() ==
          doctest::Contains("its history is long; records left: 90"));
    CHECK(all.c->now() - began < 6s);
    CHECK(all["a"].erase().get());

    CHECK(all.c->now() - began > 60s);
  });
}

TEST_CASE("sharding/storage/event_deleter: failing deletions end erase, and are repeated") {
  in_database([](meters& all) {
    auto erasing = erase_partly(all);

    all.calls.fail = true;

    CHECK(support::error_text(std::move(erasing).wait()).c_str() == doctest::Contains("timeout"));
    CHECK(all.log.has_in_field("the disk is full"));
    all.calls.fail = false;
    all.await_deletion_of(history);
  });
}

TEST_CASE("sharding/storage/event_deleter: many erasures share four batches") {
  in_database([](meters& all) {
    for (int id = 0; id < 12; ++id) {
      (void)all.add(1400, std::to_string(id));
    }

    for (int id = 0; id < 12; ++id) {
      all[std::to_string(id)].tell(Forget{});
    }
    all.c->run_for(5s);

    for (int id = 0; id < 12; ++id) {
      CHECK(all.deleted(std::to_string(id)) > 1400);
    }
    CHECK(all.calls.open_max == 2000);
  });
}

TEST_CASE("sharding/storage/event_deleter: an export suspends an erasure") {
  on_each_storage([](meters& all) {
    const support::folder files;
    (void)all.add(2 * history);
    auto erasing = erase_partly(all);
    casty::simulation::node& exporter = (*all.c)[(all.owner() + 2) % 3];
    bool is_copying = false;
    auto exporting = exporter.system().export_archive(
        files.file("a"),
        {.on_progress = [&](const auto& progress) { is_copying = progress.done != 0; }});
    all.c->eventually("the export copies", [&] { return is_copying; }, 10s);

    exporter.pause();
    all.c->run_for(300ms);
    const std::uint64_t deleted = all.deleted();
    all.c->run_for(1500ms);

    CHECK(deleted < 3 * history);
    CHECK(all.deleted() == deleted);
    exporter.resume();
    CHECK(support::error_text(std::move(exporting).wait()) == "");
    CHECK(std::move(erasing).get());
  });
}

TEST_CASE("sharding/storage/event_deleter: batches begin at the oldest event that is left") {
  const auto scenario = [](meters& all) {
    (void)all.add(history);
    await_first_batch(all);
    all.await_deletion_of(history);
    all.restart_owner();
    all.calls.count = 0;

    CHECK(all.add(history) == 2 * history);
    all.await_deletion_of(2 * history);
    all.c->run_for(1s);
    CHECK(all["a"].erase().get());

    CHECK(all.calls.largest <= 500);
    CHECK(all.calls.count <= (history / 500) + 2);
  };
  on_each_storage(scenario, deleting);
}

TEST_CASE("sharding/storage/event_deleter: a new projection holds back the remaining batches") {
  const auto scenario = [](meters& all) {
    (void)all.add(history);
    await_first_batch(all);

    all.is_projection_down = true;
    all.project();
    all.c->run_for(10s);
    const std::uint64_t deleted = all.deleted();
    all.is_projection_down = false;
    all.await_deletion_of(history);

    CHECK(deleted < history / 2);
    CHECK(all.projected == history - deleted);
  };
  on_each_storage(scenario, deleting);
}

TEST_CASE("sharding/storage/event_deleter: an actor outside of shards awaits all its batches") {
  in_database([](meters& all) {
    const auto actor = all.node().spawn(all.meter<Total>("alone", all.journal_of((*all.c)[0])));
    (void)all.node().ask<Add>(actor, history).get();

    actor.tell(Forget{});
    actor.tell(Stop{});
    all.c->run_for(5s);

    CHECK(all.calls.deleted["meters/alone"] > history);
    CHECK(all.calls.open_max == 500);
  });
}

TEST_CASE("sharding/storage/event_deleter: a state without snapshots is erased in one deletion") {
  in_database([](meters& all) {
    const auto actor =
        all.node().spawn(all.meter<UnstorableTotal>("alone", all.journal_of((*all.c)[0])));
    (void)all.node().ask<Add>(actor, history).get();

    actor.tell(Forget{});
    all.c->run_for(5s);

    CHECK(all.calls.largest > history);
  });
}

}  // namespace
