// A replicator with prepared views, notes and stores.
#include "replication/replicator.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/node_copies.hpp"
#include "persistence/admission.hpp"
#include "sharding/storage/shard_access.hpp"
#include "support/faulty_journal.hpp"
#include "support/spawned_lists.hpp"

namespace announcing {

// Stores an event. It also sets a reminder, unless `days` is 0.
struct Plan {
  std::int64_t days;
  casty::reply_to<bool> reply_to;
};
struct Due {};
struct Planner : casty::protocol<Plan, Due> {};

}  // namespace announcing

namespace {

using namespace support::replicated;
using announcing::Due;
using announcing::Plan;
using announcing::Planner;

void show_view(simulation::node& node, const copy_view& view) {
  dynamic_cast<casty::cluster::node_copies&>(
      casty::detail::cluster_services_of(node.system()).copies)
      .keeper_of_store(type_name)
      ->view_changed(std::make_shared<const copy_view>(view));
}

// The note begins a round with an older copy, to which the node's own copy gives way.
TEST_CASE("replication/replicator: a note waits for its store, but not for another cluster") {
  namespace replication = casty::replication;
  for (const bool is_same_cluster : {true, false}) {
    with_spawned_lists(1, {}, [is_same_cluster](spawned_lists& lists) {
      simulation::node& node = (*lists.c)[0];
      lists.spawn({0});
      const auto own_copy = [&] { return store_of(*lists.c, lists.seen, 0)->copy(0).state(); };
      const copy_state older = own_copy();
      REQUIRE(lists.append(0, 1).empty());
      copy_view view = *view_of(node);
      const casty::cluster::store_row sender{.id = 2, .member = 99, .address = "former:1"};
      replication::note_writer notes;
      notes.append({0, view.shards[0].epoch + 1, 1, replication::begin_round{older}});
      const std::string path = "/user/" + replication::replicator_name(type_name);
      node.system()
          .lookup<replication::peer_traffic>(path, node.address())
          .get()
          .tell(replication::peer_message{view.cluster_id, sender.member, view.self, sender.id,
                                          notes.take()});

      if (!is_same_cluster) {
        show_view(node, {});
        ++view.cluster_id;
      }
      view.stores.insert(view.stores.begin(), sender);
      show_view(node, view);
      lists.c->run_for(duration::milliseconds(20));

      CHECK((own_copy().end <= older.end) == is_same_cluster);
    });
  }
}

// Of all nodes together. The protocol of the peers is the first part of the replicator's.
std::uint64_t stream_ticks(simulation::cluster& c) {
  namespace replication = casty::replication;
  using casty::detail::ref_access;
  const std::string path = "/user/" + replication::replicator_name(type_name);
  std::uint64_t ticks = 0;
  for (unsigned each = 0; each < c.size(); ++each) {
    const auto peer =
        c[each].system().lookup<replication::peer_traffic>(path, c[each].address()).get();
    ref_access::make<replication::replicator_messages>(ref_access::get(peer))
        .tell(replication::call_of(
            [&ticks](const replication::replicator& self) { ticks += self.stream_ticks(); }));
  }
  c.run_for(duration::milliseconds(20));
  return ticks;
}

TEST_CASE("replication/replicator: idle shards get one tick in 5 s, also after a write") {
  with_spawned_lists(3, support::three_founders(1).node, [](spawned_lists& lists) {
    constexpr std::uint32_t shards = 20;
    lists.seen.program.num_shards = shards;
    lists.spawn({0, 1, 2});
    lists.wait(10);
    REQUIRE(lists.append(0, 1).empty());
    lists.wait(1);
    const std::uint64_t before = stream_ticks(*lists.c);

    lists.wait(10);

    const std::uint64_t ticks = stream_ticks(*lists.c) - before;
    CHECK(ticks >= 2 * 3 * shards);
    CHECK(ticks <= 3 * 3 * shards);
  });
}

TEST_CASE("replication/replicator: all copies store the last confirmation before a shard idles") {
  with_spawned_lists(3, support::three_founders(1).node, [](spawned_lists& lists) {
    lists.spawn({0, 1, 2});
    for (std::uint64_t value = 1; value <= 3; ++value) {
      REQUIRE(lists.append(0, value).empty());

      lists.wait(1);

      for (unsigned node = 0; node < 3; ++node) {
        const copy_state& copy = store_of(*lists.c, lists.seen, node)->copy(0).state();
        CHECK(copy.end > value);
        CHECK(copy.confirmed.index == copy.end);
      }
    }
  });
}

struct store_probe {
  // Its check in the background has found damage, which the next read of a snapshot reports.
  bool is_damaged = false;
  std::size_t commits = 0;
  bool has_steps = false;
  unsigned unfinished_steps = 0;  // they reply at once, so only a store in memory keeps the order

  [[nodiscard]] bool take_step() noexcept {
    if (unfinished_steps == 0) {
      return false;
    }
    --unfinished_steps;
    return true;
  }
};

class probed_store final : public casty::streams::stream_store {
 public:
  probed_store(std::shared_ptr<stream_store> inner, store_probe& probe)
      : inner_(std::move(inner)), probe_(&probe) {}

  void describe(store_id new_id, casty::reply_to<casty::streams::store_description> done) override {
    inner_->describe(new_id, done);
  }
  void write(casty::streams::store_write changes,
             casty::reply_to<casty::journal_status> done) override {
    ++probe_->commits;
    inner_->write(std::move(changes), done);
  }
  void load_snapshot(std::uint32_t shard, std::string_view entity,
                     casty::reply_to<casty::snapshot_result> done) override {
    if (probe_->is_damaged) {
      done.tell(
          casty::detail::refusal<casty::snapshot_result>({casty::errc::corrupt, "a bad page"}));
    } else {
      inner_->load_snapshot(shard, entity, done);
    }
  }
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t bytes_max,
            casty::reply_to<casty::streams::stream_page> done) override {
    inner_->read(shard, previous, bytes_max, done);
  }
  void load(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
            std::size_t count_max, casty::reply_to<casty::event_page> done) override {
    if (probe_->take_step()) {
      done.tell(casty::detail::refusal<casty::event_page>(casty::streams::unfinished_query()));
    } else {
      inner_->load(shard, entity, previous, count_max, done);
    }
  }
  [[nodiscard]] bool use_steps() noexcept override { return probe_->has_steps; }
  void await_deletions(std::uint32_t /*shard*/,
                       casty::reply_to<casty::journal_status> done) override {
    done.tell(probe_->take_step() ? casty::streams::unfinished_query() : casty::journal_status());
  }
  void entities(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                casty::reply_to<casty::entity_page> done) override {
    inner_->entities(shard, previous, count_max, done);
  }
  // The tests call none of these.
  void events(std::uint32_t /*shard*/, std::uint64_t /*previous*/, std::size_t /*count_max*/,
              casty::reply_to<casty::event_stream_page> /*done*/) override {}
  void backup(const std::string& /*path*/, store_id /*new_id*/,
              casty::reply_to<casty::journal_status> /*done*/) override {}

 private:
  std::shared_ptr<stream_store> inner_;
  store_probe* probe_;
};

class probed_file final : public faulty_journal, public casty::streams::stream_source {
 public:
  probed_file(const casty::journal& file, store_probe& probe)
      : faulty_journal(file),
        source_(casty::detail::journal_access::streams_of(file)),
        probe_(&probe) {}

  [[nodiscard]] casty::streams::store_medium medium() const noexcept override {
    return source_->medium();
  }
  [[nodiscard]] std::shared_ptr<casty::streams::stream_store> open(
      std::string_view type, std::uint32_t num_shards) override {
    return std::make_shared<probed_store>(source_->open(type, num_shards), *probe_);
  }

 private:
  [[nodiscard]] stream_source* source_of_streams() noexcept override { return this; }

  stream_source* source_;
  store_probe* probe_;
};

TEST_CASE("replication/replicator: an idle node finds the damage of its file, and closes it") {
  store_probe probe{.is_damaged = true};
  with_spawned_lists(1, {}, [&probe](spawned_lists& lists) {
    simulation::node& node = (*lists.c)[0];
    const casty::journal file = std::make_shared<probed_file>(node.journal("lists.db"), probe);
    const auto entity = [file, &lists](const std::string& id) {
      return list(id, file, {}, lists.seen);
    };
    const casty::sharding_options options{
        .num_shards = 1, .journal = file, .replication = {.replicas = 2}};
    node.system().spawn(behaviors::sharded(entity, options), type_name);
    lists.wait(5);
    REQUIRE_FALSE(lists.shows(0, "a bad page"));

    lists.wait(58);  // a description has shown no damage, so the second failure closes it for 10 s

    CHECK(lists.shows(0, "a bad page"));
    CHECK(view_of(node)->stores.front().member == 0);
  });
}

// One entity in a shard with three copies.
struct planner_shard {
  casty::behavior<Planner> planner(const casty::journal& file) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "planner",
        .journal = file,
        .initial_state = 0,
        .on_event = casty::on_event<Due>([](int count, Due /*event*/) { return count + 1; }),
        .on_command = casty::on_command<Planner>(
            [this](casty::command_context<Planner>& ctx, const Plan& m) {
              token =
                  casty::detail::fencing_token_of(casty::detail::ref_access::get(ctx.self()).actor)
                      .get();
              if (m.days != 0) {
                ctx.reminders().once("due", Due{}, duration::seconds(m.days * 86'400));
              }
              m.reply_to.tell(true);
              return behaviors::persisted(Due{});
            },
            [](Due /*reminder*/) { return behaviors::same; })});
  }
  casty::sharded_ref<Planner> spawn_on(const spawned_lists& lists, unsigned number) {
    const simulation::node& node = (*lists.c)[number];
    const casty::journal file =
        std::make_shared<probed_file>(node.journal(lists.seen.program.file), probe);
    const auto entity = [this, file](const std::string& /*id*/) { return planner(file); };
    const casty::sharding_options options{
        .num_shards = 1, .journal = file, .replication = {.replicas = 2}};
    return node.system().spawn(behaviors::sharded(entity, options), type_name);
  }
  casty::entity_ref<Planner> spawn(const spawned_lists& lists) {
    std::vector<casty::sharded_ref<Planner>> refs;
    refs.reserve(3);
    for (unsigned each = 0; each < 3; ++each) {
      refs.push_back(spawn_on(lists, each));
    }
    lists.wait(10);
    REQUIRE((*lists.c)[0].system().ask<Plan>(refs[0]["one"], 1000).get());
    return refs[0]["one"];
  }

  store_probe probe;
  const casty::detail::fencing_token* token = nullptr;
};

TEST_CASE("replication/replicator: loads and large deletions reply after their last step") {
  planner_shard shard{.probe = {.has_steps = true, .unfinished_steps = 100}};
  with_spawned_lists(1, {}, [&shard](spawned_lists& lists) {
    auto& system = (*lists.c)[0].system();
    const casty::journal file =
        std::make_shared<probed_file>(casty::in_memory_journal(), shard.probe);
    const auto entity = [&shard, file](const std::string& /*id*/) { return shard.planner(file); };
    const casty::sharding_options options{
        .num_shards = 1, .journal = file, .replication = {.replicas = 2}};
    const auto planners = system.spawn(behaviors::sharded(entity, options), type_name);
    lists.wait(10);
    for (unsigned each = 0; each < 300; ++each) {
      REQUIRE(system.ask<Plan>(planners["one"], 0).get());
    }
    REQUIRE(shard.probe.unfinished_steps == 0);
    std::vector<unsigned> steps_left;
    const auto receiver = system.spawn(
        behaviors::receive<casty::journal_status>([&](const casty::journal_status& status) {
          CHECK(!status.failed());
          steps_left.push_back(shard.probe.unfinished_steps);
          return behaviors::same;
        }));

    shard.probe.unfinished_steps = 100;
    for (const std::uint64_t sequence : {10U, 290U}) {
      (*casty::sharding::access_of(*shard.token).store())->delete_to("planner", sequence, receiver);
      lists.wait(1);
    }

    CHECK(steps_left == std::vector<unsigned>{100, 0});
  });
}

TEST_CASE("replication/replicator: a node is not ready until it has warmed up a large copy") {
  planner_shard shard{.probe = {.has_steps = true}};
  with_spawned_lists(3, support::three_founders(1).node, [&shard](spawned_lists& lists) {
    simulation::cluster& c = *lists.c;
    const casty::entity_ref<Planner> planner = shard.spawn(lists);
    for (unsigned each = 0; each < 1000; ++each) {
      REQUIRE(c[0].system().ask<Plan>(planner, 0).get());
    }
    const auto is_warming = [&c] {
      return std::ranges::any_of(view_of(c[0])->records,
                                 [](const auto& each) { return each.second->is_warming; });
    };
    const auto has_three_copies = [&c] {
      return view_of(c[0])->shards[0].copies.in_sync.size() == 3;
    };
    CHECK_FALSE(is_warming());
    c[2].stop();
    REQUIRE(c[0].system().ask<Plan>(planner, 0).get());
    lists.wait(5);
    c[2].start();
    (void)shard.spawn_on(lists, 2);

    c.eventually(
        "it warms up in sync", [&] { return has_three_copies() && is_warming(); },
        duration::seconds(20));
    c.run_for(duration::milliseconds(100));
    CHECK(lists.shows(2, R"("is_ready":false)"));
    CHECK(lists.shows(0, "prepares the indexes"));
    lists.wait(2);
    CHECK_FALSE(is_warming());
    CHECK(lists.shows(2, R"("is_ready":true)"));
  });
}

// A tick adds a commit at times.
TEST_CASE("replication/replicator: an announcement shares the commits of its command") {
  planner_shard shard;
  with_spawned_lists(3, support::three_founders(1).node, [&shard](spawned_lists& lists) {
    const casty::entity_ref<Planner> entity = shard.spawn(lists);
    const auto commits_of = [&](bool announces) {
      shard.probe.commits = 0;
      for (std::int64_t days = 100; days > 0; --days) {
        REQUIRE((*lists.c)[0].system().ask<Plan>(entity, announces ? days : 0).get());
      }
      return shard.probe.commits;
    };

    const std::size_t plain = commits_of(false);
    const std::size_t announced = commits_of(true);

    CHECK(plain >= 300);
    CHECK(announced <= plain + (plain / 10));
  });
}

TEST_CASE("replication/replicator: the next tick stores a lone write that needs only a place") {
  planner_shard shard;
  with_spawned_lists(3, support::three_founders(1).node, [&shard](spawned_lists& lists) {
    (void)shard.spawn(lists);
    auto& stream = dynamic_cast<casty::replication::stream_journal&>(
        **casty::sharding::access_of(*shard.token).store());
    const auto end_at = [&](unsigned node) {
      return store_of(*lists.c, lists.seen, node)->copy(0).state().end;
    };
    for (std::uint64_t previous = 0; previous < 4; ++previous) {
      lists.wait(2);  // the shard becomes idle
      const std::uint64_t end = end_at(0);

      stream.enqueue(shard.token->epoch, "lone", previous, {casty::stored_value::of(Due{})},
                     casty::ignored);
      lists.c->run_for(casty::replication::tick_interval + duration::milliseconds(30));

      for (unsigned node = 0; node < 3; ++node) {
        CHECK(end_at(node) == end + 1);
      }
    }
  });
}

}  // namespace
