// A replicator with prepared views, notes and stores.
#include "replication/replicator.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

#include "cluster/services/node_copies.hpp"
#include "persistence/admission.hpp"
#include "support/faulty_journal.hpp"
#include "support/spawned_lists.hpp"

namespace {

using namespace support::replicated;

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

// Its check in the background has found damage, which the next read of a snapshot reports.
class damaged_store final : public casty::streams::stream_store {
 public:
  explicit damaged_store(std::shared_ptr<stream_store> inner) : inner_(std::move(inner)) {}

  void describe(store_id new_id, casty::reply_to<casty::streams::store_description> done) override {
    inner_->describe(new_id, done);
  }
  void write(casty::streams::store_write changes,
             casty::reply_to<casty::journal_status> done) override {
    inner_->write(std::move(changes), done);
  }
  void load_snapshot(std::uint32_t /*shard*/, std::string_view /*entity*/,
                     casty::reply_to<casty::snapshot_result> done) override {
    done.tell(casty::detail::refusal<casty::snapshot_result>({casty::errc::corrupt, "a bad page"}));
  }
  // An idle node calls none of these.
  void read(std::uint32_t /*shard*/, std::uint64_t /*previous*/, std::size_t /*bytes_max*/,
            casty::reply_to<casty::streams::stream_page> /*done*/) override {}
  void load(std::uint32_t /*shard*/, std::string_view /*entity*/, std::uint64_t /*previous*/,
            std::size_t /*count_max*/, casty::reply_to<casty::event_page> /*done*/) override {}
  void entities(std::uint32_t /*shard*/, std::string_view /*previous*/, std::size_t /*count_max*/,
                casty::reply_to<casty::entity_page> /*done*/) override {}
  void events(std::uint32_t /*shard*/, std::uint64_t /*previous*/, std::size_t /*count_max*/,
              casty::reply_to<casty::event_stream_page> /*done*/) override {}
  void backup(const std::string& /*path*/, store_id /*new_id*/,
              casty::reply_to<casty::journal_status> /*done*/) override {}

 private:
  std::shared_ptr<stream_store> inner_;
};

class damaged_file final : public faulty_journal, public casty::streams::stream_source {
 public:
  explicit damaged_file(const casty::journal& file)
      : faulty_journal(file), source_(casty::detail::journal_access::streams_of(file)) {}

  [[nodiscard]] casty::streams::store_medium medium() const noexcept override {
    return source_->medium();
  }
  [[nodiscard]] std::shared_ptr<casty::streams::stream_store> open(
      std::string_view type, std::uint32_t num_shards) override {
    return std::make_shared<damaged_store>(source_->open(type, num_shards));
  }

 private:
  [[nodiscard]] stream_source* source_of_streams() noexcept override { return this; }

  stream_source* source_;
};

TEST_CASE("replication/replicator: an idle node finds the damage of its file, and closes it") {
  with_spawned_lists(1, {}, [](spawned_lists& lists) {
    simulation::node& node = (*lists.c)[0];
    const casty::journal file = std::make_shared<damaged_file>(node.journal("lists.db"));
    const auto entity = [file, &lists](const std::string& id) {
      return list(id, file, {}, lists.seen);
    };
    const casty::sharding_options options{
        .num_shards = 1, .journal = file, .replication = {.replicas = 2}};
    node.system().spawn(behaviors::sharded(entity, options), type_name);
    lists.wait(5);
    REQUIRE_FALSE(lists.shows(0, "a bad page"));

    lists.wait(45);  // another failure would close it for only 10 s

    CHECK(lists.shows(0, "a bad page"));
    CHECK(view_of(node)->stores.front().member == 0);
  });
}

}  // namespace
