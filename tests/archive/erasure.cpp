#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/sharding/projection.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/part_messages.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "support/admin_request.hpp"
#include "support/archived_bank.hpp"
#include "support/erased_customer.hpp"
#include "support/work_findings.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::erased;
namespace behaviors = casty::behaviors;
namespace sharding = casty::sharding;
namespace simulation = casty::simulation;
using support::failure_of;
using support::archived::bank;
using support::archived::storage;

constexpr auto all_storages = {storage::pinned, storage::replicated, storage::shared,
                               storage::memory};

// The customers have one shard. The customer "parent" has a child.
struct Shop {
  void start(simulation::node& node, const casty::journal& journal, storage kind) {
    casty::sharding_options options{.num_shards = 1,
                                    .remember_in = journal,
                                    .journal = journal,
                                    .name_prefix = "shop/",
                                    .descendant_separator = separator};
    if (separator.empty()) {
      options.name_prefix.reset();
    }
    if (kind == storage::pinned) {
      options.pinned_to = {simulation::address_of(2)};
    } else if (kind != storage::shared) {
      options.replication.replicas = 2;
    }
    const auto factory = [this, journal](const std::string& id) {
      started += id + ',';
      return behaviors::setup<Customer>([=, this](casty::actor_context<Customer>& ctx) {
        if (id == "parent") {
          child = ctx.spawn(customer("shop/parent#audit", journal));
        }
        return customer("shop/" + id, journal);
      });
    };
    const auto type = node.system().spawn(behaviors::sharded(factory, options), customers);
    type.project("erased", [this](std::uint32_t /*part*/) {
      return casty::shard_projection{
          .on_event = casty::on_positioned_event<casty::entity_erased>(
              [this](const casty::event_position& place, casty::entity_erased /*event*/) {
                erasures[place.entity].insert(place.sequence);
              })};
    });
    refs.insert_or_assign(node.number(), type);
  }

  [[nodiscard]] casty::clustered_actor_system& node() const { return nodes->node(caller); }
  [[nodiscard]] casty::entity_ref<Customer> operator[](const std::string& id) const {
    return refs.at(caller)[id];
  }
  [[nodiscard]] unsigned owner() const {
    const auto owners = sharding::owners_of(casty::detail::shards_of(node()), "customers");
    return static_cast<unsigned>(owners.at(0).at(4) - '0');
  }
  void note(const std::string& id, const std::string& text, int times = 1) const {
    for (int each = 0; each < times; ++each) {
      (void)node().ask<Note>((*this)[id].exactly_once(60s), text).get();
    }
  }
  void fill(const std::string& id) const {
    note(id, "secret", 5);
    (void)node().ask<Spread>((*this)[id].exactly_once(60s), "secret", "receiver").get();
  }
  [[nodiscard]] notes notes_of(const std::string& id) const {
    return node().ask<GetNotes>((*this)[id].exactly_once(60s)).get();
  }
  [[nodiscard]] notes ids() const { return refs.at(caller).ids().get().entries; }
  void restart_owner() const {
    nodes->c[owner()].kill();
    nodes->settle();
  }

  // Each call is another attempt of the same delivery.
  void deliver(const std::string& id) const {
    using casty::detail::call_result;
    auto* const ask = casty::detail::open_ask_for<call_result>(casty::detail::services_of(node()));
    auto receipt = casty::detail::ask_access::make<casty::future<call_result>>(ask);
    sharding::send_task(
        sharding::find_shard_actor(casty::detail::shards_of(node()), "customers", id), id,
        {casty::detail::delivery_task{.mark = {"sender", {7, {1, 1}, 1}},
                                      .message = casty::detail::store_message(Count{})},
         {},
         casty::detail::reply_access::make<call_result>(ask)});
    REQUIRE(std::move(receipt).get().reason == "");
  }

  // In any event, or in the snapshot of this entity.
  [[nodiscard]] bool stores_secret(const std::string& id) const {
    using sharding::part_operation;
    const auto server =
        node()
            .lookup<sharding::part_traffic>("/user/" + sharding::part_server_name("customers"),
                                            simulation::address_of(owner()))
            .get();
    const auto call = [&](part_operation operation, std::uint64_t previous) {
      const sharding::part_values values{previous, {"shop/" + id}};
      const sharding::part_reply reply =
          node()
              .ask<sharding::part_request>(server, static_cast<std::uint8_t>(operation), 0U, values)
              .get();
      REQUIRE(reply.detail == "");
      return reply.values;
    };
    std::string bytes = call(part_operation::snapshots, 0).records;
    for (auto page = call(part_operation::read, 0); !page.records.empty();
         page = call(part_operation::read, page.number)) {
      bytes += page.records;
    }
    return bytes.find("secret") != std::string::npos;
  }

  const bank* nodes = nullptr;
  unsigned caller = 0;
  std::string separator = "#";
  std::map<unsigned, casty::sharded_ref<Customer>> refs;
  std::optional<casty::actor_ref<Customer>> child;
  std::string started;
  std::map<std::string, std::set<std::uint64_t>> erasures;  // as the projection has seen them
};

void with_shop(std::initializer_list<storage> kinds,
               const std::function<void(Shop&, simulation::cluster&)>& scenario,
               std::uint64_t seed = 2, const char* separator = "#") {
  for (const storage kind : kinds) {
    CAPTURE(static_cast<int>(kind));
    Shop shop;
    shop.separator = separator;
    const auto start = [&](simulation::node& node, const casty::journal& journal) {
      shop.start(node, journal, kind);
    };
    support::archived::with_bank(
        {.seed = seed, .kind = kind, .num_shards = 2, .has_data = false, .add_actors = start},
        [&](const bank& nodes) {
          shop.nodes = &nodes;
          shop.erasures.clear();  // a run that fails is repeated
          scenario(shop, nodes.c);
        });
  }
}

void check_failure(casty::future<bool> erasing, const char* text) {
  CHECK(failure_of(std::move(erasing)).c_str() == doctest::Contains(text));
}

TEST_CASE("archive/erasure: an erased entity is not stored, listed or remembered") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& c) {
    shop.fill("alice");
    shop.note("", "secret");
    REQUIRE(shop.stores_secret("alice"));

    CHECK(shop["alice"].erase().get());
    CHECK(shop[""].erase(casty::duration::max()).get());
    CHECK_FALSE(shop["alcie"].erase().get());

    CHECK_FALSE(shop.stores_secret("alice"));
    CHECK(shop.ids() == notes{"receiver"});
    c.run_for(5s);
    CHECK(shop.erasures["shop/alice"].size() == 1);
    shop.started.clear();
    shop.restart_owner();
    c.run_for(5s);
    CHECK(shop.started == "receiver,");
  });
}

TEST_CASE("archive/erasure: an erased entity begins again, and keeps its new snapshots") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& /*c*/) {
    shop.note("alice", "secret", 9);
    for (const int count : {1, 9}) {
      CHECK(shop["alice"].erase().get());

      shop.note("alice", "new", count);
      shop.restart_owner();

      CHECK(shop.notes_of("alice") == notes(count, "new"));
      CHECK(shop.ids() == notes{"alice"});
      CHECK_FALSE(shop.stores_secret("alice"));
    }
  });
}

// Returns false if the erasure has ended before the kill. Without its caller, it may never begin.
bool erases_despite_kill(Shop& shop, simulation::cluster& c, casty::duration delay,
                         bool kills_caller) {
  const std::size_t counted = shop.notes_of("receiver").size();
  const std::string id = std::to_string(counted);
  shop.deliver(id);
  shop.fill(id);
  c.run_for(100ms);
  shop.caller = (shop.owner() + (kills_caller ? 0 : 1)) % 3;

  auto erasing = shop[id].erase(60s);
  const bool has_ended = erasing.is_ready_within(delay);
  shop.restart_owner();

  if (!kills_caller) {
    CHECK(std::move(erasing).get());
  } else if (shop.ids().size() == 2) {
    CHECK(shop.notes_of(id).size() == 6);
    CHECK(shop[id].erase().get());
  }
  c.run_for(2s);
  CHECK_FALSE(shop.stores_secret(id));
  CHECK(shop.erasures["shop/" + id].size() == 1);
  shop.deliver(id);
  CHECK(shop.notes_of(id).empty());
  CHECK(shop.notes_of("receiver").size() == counted + 1);
  return !has_ended;
}

TEST_CASE("archive/erasure: a kill at any step leaves no data, and no delivery is applied again") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& c) {
    for (const bool kills_caller : {true, false}) {
      // The steps of a replicated erasure take longer, so the distance between the kills grows.
      for (auto delay = 0us; erases_despite_kill(shop, c, delay, kills_caller);
           delay += kills_caller ? 300us + delay / 20 : 2ms + delay / 10) {
        REQUIRE(delay < 2s);
      }
    }
  });
}

TEST_CASE("archive/erasure: a repeated request is not applied again, and gets no erased reply") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& c) {
    const unsigned sender = shop.caller = (shop.owner() + 1) % 3;
    shop.fill("alice");
    shop.caller = shop.owner();
    c.hold(shop.caller, sender);
    auto asking =
        c[sender].system().ask<Note>(shop.refs.at(sender)["alice"].exactly_once(60s), "secret");
    c.run_for(200ms);
    REQUIRE(shop.notes_of("alice").size() == 6);

    CHECK(shop["alice"].erase().get());
    c[shop.caller].cut_power();
    c.run_for(10s);
    shop.nodes->settle();

    CHECK(failure_of(std::move(asking)).c_str() == doctest::Contains("no_reply"));
    CHECK(shop.notes_of("alice").empty());
  });
}

TEST_CASE("archive/erasure: the deletion waits for the outbox, and follows by itself") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& c) {
    shop.note("receiver", "closed");
    shop.fill("alice");

    check_failure(shop["alice"].erase(2s), "its outbox has a message for 'receiver'");
    CHECK(shop.ids() == notes{"receiver"});
    shop.restart_owner();
    shop.note("receiver", "open");
    c.run_for(15s);

    CHECK(shop.notes_of("receiver") == notes{"closed", "open", "counted"});
    CHECK_FALSE(shop.stores_secret("alice"));
  });
}

TEST_CASE("archive/erasure: the deletion waits for an export, and follows by itself") {
  with_shop({storage::pinned, storage::replicated, storage::shared},
            [](Shop& shop, simulation::cluster& c) {
              const support::folder files;
              shop.caller = shop.owner();
              shop.fill("alice");
              simulation::node& exporter = c[(shop.caller + 2) % 3];
              bool is_copying = false;
              auto exporting = exporter.system().export_archive(
                  files.file("a"),
                  {.on_progress = [&](const auto& progress) { is_copying = progress.done != 0; }});
              c.eventually("the export copies", [&] { return is_copying; }, 10s);
              exporter.pause();

              check_failure(shop["alice"].erase(2s), "an export is running");
              CHECK(shop.stores_secret("alice"));
              exporter.resume();
              CHECK(failure_of(std::move(exporting)) == "");
              c.run_for(5s);

              CHECK_FALSE(shop.stores_secret("alice"));
            });
}

TEST_CASE("archive/erasure: nothing is erased while a descendant has data") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& /*c*/) {
    shop.caller = shop.owner();
    shop.note("parent", "secret");
    shop.note("parents", "other");
    (void)shop.node().ask<Note>(shop.child.value(), "secret").get();

    check_failure(shop["parent"].erase(), "'shop/parent#audit' has data; call ctx.erase()");
    CHECK(shop.notes_of("parent") == notes{"secret"});
    shop.child.value().tell(Forget{});
    CHECK(shop.node().ask<GetNotes>(shop.child.value()).get().empty());

    CHECK(shop["parent"].erase().get());
    CHECK_FALSE(shop.stores_secret("parent"));
  });
}

TEST_CASE("archive/erasure: nothing is erased while descendants cannot be found") {
  const auto scenario = [](Shop& shop, simulation::cluster& /*c*/) {
    shop.caller = shop.owner();
    shop.note("parent", "secret");
    (void)shop.node().ask<Note>(shop.child.value(), "secret").get();

    check_failure(shop["parent"].erase(), "set name_prefix and descendant_separator");
    CHECK(shop.notes_of("parent") == notes{"secret"});
  };
  with_shop({storage::shared, storage::replicated}, scenario, 2, "");
}

TEST_CASE("archive/erasure: a history that is set aside fails the erasure until it is discarded") {
  simulation::disk_image foreign;
  with_shop(
      {storage::replicated},
      [&](Shop& shop, simulation::cluster& c) {
        shop.restart_owner();
        shop.note("alice", "secret", 9);
        c.run_for(1s);
        foreign = c[2].save_disk();
      },
      4);
  with_shop({storage::replicated}, [&](Shop& shop, simulation::cluster& c) {
    shop.note("alice", "secret");
    c[2].kill();
    c[2].restore_disk(foreign, simulation::disk_parts::journals);
    shop.nodes->settle();
    c.run_for(10s);

    shop["alice"].tell(Forget{});
    c.run_for(1s);
    CHECK(support::work_findings(c, "incomplete_erasure").c_str() == doctest::Contains("alice"));
    const std::string failure = failure_of(shop["alice"].erase());
    REQUIRE(failure.c_str() == doctest::Contains("casty cluster discard"));
    const auto history = std::stoull(failure.substr(failure.find("history ") + 8));
    (void)support::admin_request(c, 0, "discard customers " + std::to_string(history));
    c.run_for(10s);

    CHECK(shop["alice"].erase().get());
  });
}

TEST_CASE("archive/erasure: each failure has its reason, also after the end of the node") {
  with_shop({storage::pinned}, [](Shop& shop, simulation::cluster& c) {
    const casty::entity_ref<Customer> alice = shop["alice"];
    CHECK_THROWS_WITH((void)alice.erase(0s), doctest::Contains("must be positive"));
    const auto plain = shop.node().spawn(
        behaviors::sharded(
            [](const std::string& /*id*/) {
              return behaviors::receive<Forget>([](Forget /*m*/) { return behaviors::same; });
            },
            {.num_shards = 1}),
        "plain");
    check_failure(plain["alice"].erase(), "only an event-sourced entity");
    check_failure(shop["a#b"].erase(), "cannot start");

    c[2].kill();
    const casty::duration began = c.now();
    check_failure(alice.erase(3s), "timeout: the erasure of 'alice' of customers: nothing was");
    CHECK(c.now() - began < 4s);
    auto erasing = alice.erase(1h);
    c[0].stop();
    check_failure(std::move(erasing), "system_terminated");
    CHECK_THROWS_WITH((void)alice.erase(), doctest::Contains("has terminated"));
    shop.nodes->settle();
    CHECK_THROWS_WITH((void)alice.erase(), doctest::Contains("has terminated"));
  });
}

TEST_CASE("archive/erasure: ctx.erase() reports a descendant that keeps its data") {
  with_shop(all_storages, [](Shop& shop, simulation::cluster& c) {
    shop.caller = shop.owner();
    for (const bool erases_child : {true, false}) {
      shop.note("parent", "secret");
      (void)shop.node().ask<Note>(shop.child.value(), "secret").get();
      if (erases_child) {
        shop.child.value().tell(Forget{});
        (void)shop.node().ask<GetNotes>(shop.child.value()).get();
      }

      shop["parent"].tell(Forget{});
      c.run_for(8s);

      CHECK(shop.notes_of("parent").empty());
      CHECK(support::work_findings(c, "incomplete_erasure").empty() == erases_child);
    }
  });
}

TEST_CASE("archive/erasure: the check after ctx.erase() does not delay the end of its node") {
  with_shop({storage::shared}, [](Shop& shop, simulation::cluster& c) {
    shop.note("alice", "secret");
    shop["alice"].tell(Forget{});
    c.run_for(100ms);
    const casty::duration began = c.now();

    c[shop.owner()].stop();

    CHECK(c.now() - began < 4s);
  });
}

TEST_CASE("archive/erasure: a poison delivery that keeps erased data is a finding until it ends") {
  with_shop({storage::replicated}, [](Shop& shop, simulation::cluster& c) {
    shop.note("receiver", "closed");
    shop.fill("alice");
    shop["alice"].tell(Forget{});
    c.run_for(30s);
    CHECK(support::work_findings(c, "unfinished_erasure") == "");
    c.run_for(60s);
    CHECK(support::work_findings(c, "unfinished_erasure").c_str() ==
          doctest::Contains("shop/alice"));

    (void)support::work_order(c, "customers", "alice", "drop", "delivery:1");
    c.run_for(5s);

    CHECK(support::work_findings(c, "unfinished_erasure") == "");
    CHECK_FALSE(shop.stores_secret("alice"));
  });
}

}  // namespace
