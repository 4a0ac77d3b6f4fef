#include "archive/type_drop.hpp"

#include <filesystem>
#include <memory>

#include <doctest/doctest.h>

#include "support/admin_request.hpp"
#include "support/archived_bank.hpp"

namespace {

using namespace support::archived;
using casty::cluster::transfer_order;
using support::failure_of;
using support::has;

constexpr unsigned coupon_count = 12;

// A bank whose program may have the second type "coupons".
struct coupon_bank {
  void run(bank_plan plan, const std::function<void()>& scenario) {
    plan.has_data = false;
    plan.num_shards = 4;
    plan.add_actors = [this, plan](casty::simulation::node& node, const casty::journal& journal) {
      casty::sharding_options options =
          options_for(plan, has_own_file ? node.journal("coupons") : journal);
      options.name_prefix = "coupons/";
      const auto factory = [store = options.journal.value_or(journal)](const std::string& id) {
        return account("coupons/" + id, store);
      };
      spawn[node.number()] = [=, this, &node] {
        coupons.insert_or_assign(
            node.number(), node.system().spawn(behaviors::sharded(factory, options), "coupons"));
      };
      if (has_coupons) {
        spawn[node.number()]();
      }
    };
    with_bank(plan, [&](const bank& started) {
      running = &started;
      scenario();
      coupons.clear();
      spawn.clear();
    });
  }
  [[nodiscard]] casty::simulation::cluster& c() const { return running->c; }

  void stop(unsigned node) const {
    c()[node].stop();
    c().eventually("the node ends", [&] { return !c()[node].is_up(); }, 120s);
  }
  void replace(unsigned node, bool with_coupons) {
    has_coupons = with_coupons;
    stop(node);
    running->settle();
  }
  void update(bool with_coupons) {
    for (const unsigned node : {0U, 1U, 2U}) {
      replace(node, with_coupons);
    }
  }
  void fill() const {
    for (unsigned id = 0; id < coupon_count; ++id) {
      (void)running->node().ask<Book>(coupons.at(1)[std::to_string(id)], id).get();
    }
  }
  void fill_and_retire() {
    fill();
    update(false);
  }
  // Empty if an entity does not reply.
  [[nodiscard]] std::optional<std::size_t> stored_coupons(unsigned node = 1) const {
    std::size_t count = 0;
    for (unsigned id = 0; id < coupon_count; ++id) {
      const auto found =
          running->node(node).ask<GetEntries>(coupons.at(node)[std::to_string(id)]).wait();
      if (!found) {
        return std::nullopt;
      }
      count += found->size();
    }
    return count;
  }

  // Returns the failure. `meanwhile` runs when the erasure begins.
  [[nodiscard]] std::string drop(transfer_order order = {.type = "coupons"},
                                 const std::function<void()>& meanwhile = {}) const {
    const auto failure = std::make_shared<std::optional<std::string>>();
    const auto is_erasing = std::make_shared<bool>();
    order.action = transfer_order::verb::drop;
    order.importing.on_progress = [=](const auto& /*progress*/) { *is_erasing = true; };
    casty::cluster::start_transfer(
        running->node(), std::move(order),
        [=](const auto& status, const auto& /*summary*/) { *failure = status.detail; });
    if (meanwhile) {
      c().eventually("the erasure begins", [&] { return *is_erasing; }, 60s);
      meanwhile();
    }
    c().eventually("the drop ends", [&] { return *failure || !c()[1].is_up(); }, 180s);
    return failure->value_or("the node has ended");
  }
  [[nodiscard]] casty::future<casty::archive_summary> save(
      const casty::export_options& options = {}) const {
    std::filesystem::remove(path);
    return running->node().export_archive(path, options);
  }
  [[nodiscard]] std::string omission(const casty::export_options& options = {}) const {
    std::string failure = failure_of(save(options));
    CHECK_MESSAGE(std::filesystem::exists(path), failure);
    return failure;
  }
  [[nodiscard]] std::string restore(const casty::import_options& options = {}) const {
    return failure_of(running->node().import_archive({path}, options));
  }
  [[nodiscard]] std::string findings() const { return support::admin_request(c(), 0, "findings"); }

  bool has_coupons = true;
  bool has_own_file = false;
  const bank* running = nullptr;
  std::map<unsigned, casty::sharded_ref<Account>> coupons = {};
  std::map<unsigned, std::function<void()>> spawn = {};
  support::folder files = {};
  std::string path = files.file("archive");
};

TEST_CASE("archive/type_drop: exports name a dormant type until its drop, and then restore") {
  coupon_bank shop;
  books content;
  shop.run({.seed = 2}, [&] {
    shop.running->work_for(100ms);
    content = shop.running->read();
    shop.fill_and_retire();
    CHECK(has(shop.findings(), "dormant_type"));
    for (const char* const problem : {"no_owner", "missing_hosts", "copies"}) {
      CHECK_FALSE(has(shop.findings(), problem));
    }
    CHECK(shop.drop({.type = "coupons", .only_plans = true}) == "");
    CHECK(has(shop.omission(), "casty cluster drop coupons"));
    CHECK(shop.omission({.skip = {"coupons"}}) == "");
    CHECK(has(failure_of(shop.save({.is_final = true})), "would lack the dormant type"));

    CHECK(shop.drop() == "");
    CHECK(shop.drop() == "");

    shop.replace(0, false);
    CHECK_FALSE(has(shop.findings(), "coupons"));
    shop.running->restart();
    CHECK(shop.omission() == "");
  });
  shop.run({.awaits_import = true}, [&] {
    REQUIRE(shop.restore() == "");
    CHECK(shop.running->read() == content);
  });
}

TEST_CASE("archive/type_drop: a type returns with its data before a drop, and empty after it") {
  coupon_bank shop;
  shop.run({.seed = 2}, [&] {
    shop.fill_and_retire();
    shop.update(true);
    CHECK(shop.stored_coupons() == coupon_count);
    shop.update(false);

    REQUIRE(shop.drop() == "");

    shop.update(true);
    CHECK(shop.stored_coupons() == 0U);
    shop.fill_and_retire();
    CHECK(has(shop.findings(), "dormant_type"));
    CHECK(shop.omission() != "");
  });
}

TEST_CASE("archive/type_drop: a new cluster finds and drops a type that only its files have") {
  coupon_bank shop;
  shop.run({}, [&] {
    shop.fill();
    shop.has_coupons = false;
    shop.running->restart();
    CHECK(has(shop.omission(), "'coupons'"));

    CHECK(shop.drop() == "");

    CHECK(shop.omission() == "");
  });
}

TEST_CASE("archive/type_drop: a canary that has stored nothing is not an omission") {
  for (const storage kind : {storage::replicated, storage::shared, storage::memory}) {
    coupon_bank shop{.has_coupons = false};
    shop.run({.kind = kind}, [&] {
      shop.replace(2, true);
      shop.replace(2, false);

      CHECK(shop.omission() == "");
      CHECK(shop.omission({.is_final = true}) == "");
    });
  }
}

TEST_CASE("archive/type_drop: a used type, an unknown type and an absent host are refused") {
  coupon_bank shop;
  shop.run({.seed = 2}, [&] {
    CHECK(has(shop.drop(), "is in use on"));
    CHECK(has(shop.drop({.type = "cupons"}), "have a type 'cupons'"));
    shop.fill_and_retire();
    shop.stop(0);  // the first one to leave, so its copies are outdated
    const std::string absent = casty::simulation::address_of(0);

    CHECK(has(shop.drop(), "--without " + absent));
    CHECK(shop.omission() != "");
    CHECK(shop.drop({.type = "coupons", .excluded = {absent}}) == "");
    CHECK(shop.omission() == "");

    shop.running->settle();
    CHECK(shop.omission() != "");
    CHECK(shop.drop() == "");
    CHECK(shop.omission() == "");
  });
}

TEST_CASE("archive/type_drop: a type stays dormant when a member fails after its last use") {
  coupon_bank shop;
  shop.run({}, [&] {
    shop.fill_and_retire();
    shop.c()[2].kill();
    shop.c().run_for(30s);

    CHECK(has(shop.omission(), "dormant"));
  });
}

TEST_CASE("archive/type_drop: a type that is partly erased waits until the drop is repeated") {
  coupon_bank shop;
  shop.run({.seed = 2}, [&] {
    shop.fill_and_retire();
    CHECK(has(shop.drop({.type = "coupons"}, [&] { shop.c()[0].kill(); }), "repeat the command"));
    shop.has_coupons = true;
    shop.running->restart();
    CHECK_FALSE(shop.stored_coupons());
    CHECK(has(shop.findings(), "interrupted drop"));

    shop.has_coupons = false;
    shop.running->restart();
    CHECK(shop.drop() == "");

    shop.update(true);
    CHECK(shop.stored_coupons() == 0U);
  });
}

TEST_CASE("archive/type_drop: a drop is repeated after the failure of its node or of a disk") {
  for (const bool is_killed : {false, true}) {
    coupon_bank shop;
    shop.run({.seed = 2}, [&] {
      shop.fill_and_retire();
      const auto fail = [&] {
        if (is_killed) {
          shop.c()[1].kill();
        } else {
          shop.c()[2].set_disk(casty::simulation::disk_state::full);
        }
      };
      CHECK(shop.drop({.type = "coupons"}, fail) != "");
      shop.running->settle();
      CHECK(shop.omission() != "");

      CHECK(shop.drop() == "");

      CHECK(shop.omission() == "");
    });
  }
}

TEST_CASE("archive/type_drop: a host that returns during the drop serves no outdated copy") {
  for (unsigned seed = 0; seed < 9; ++seed) {
    CAPTURE(seed);
    const unsigned host = seed % 3;
    coupon_bank shop;
    shop.run({.seed = seed}, [&] {
      shop.fill();
      shop.replace(0, false);
      shop.fill();
      shop.replace(1, false);
      shop.replace(2, false);

      const std::string failure = shop.drop({.type = "coupons"}, [&] {
        shop.c().run_for(casty::duration::milliseconds(std::int64_t{seed} * seed * seed));
        shop.spawn.at(host)();
      });

      shop.c().run_for(5s);
      for (const unsigned other : {(host + 1) % 3, (host + 2) % 3}) {
        const std::size_t found = shop.stored_coupons(host).value_or(0);
        CHECK((found == 0 || (found == std::size_t{2} * coupon_count && !failure.empty())));
        shop.spawn.at(other)();
      }
    });
  }
}

TEST_CASE("archive/type_drop: a dormant type in an exported journal is restored, or left behind") {
  for (const storage kind : {storage::shared, storage::pinned}) {
    coupon_bank shop;
    shop.run({.kind = kind}, [&] {
      shop.fill_and_retire();
      CHECK(has(shop.drop(), kind == storage::shared ? "drop_type.sql" : "without replicas"));
      CHECK(shop.omission() == "");
    });
    shop.run({.kind = kind, .awaits_import = true}, [&] {
      REQUIRE(shop.restore() == "");
      shop.update(true);
      CHECK(shop.stored_coupons() == coupon_count);
    });
    shop.run({.awaits_import = true}, [&] {
      REQUIRE(shop.restore() == "");
      CHECK(shop.stored_coupons() == coupon_count);
    });
    shop.has_coupons = false;
    shop.run({.kind = kind, .awaits_import = true}, [&] {
      REQUIRE(shop.restore({.skip = {"coupons"}, .skip_names = {"coupons/"}}) == "");
      shop.update(true);
      CHECK(shop.stored_coupons() == 0U);
    });
  }
}

TEST_CASE("archive/type_drop: files that no member opens are an omission until the drop") {
  for (const storage kind : {storage::pinned, storage::replicated}) {
    coupon_bank shop{.has_own_file = true};
    shop.run({.kind = kind}, [&] {
      shop.fill_and_retire();
      CHECK(has(shop.omission(), "'coupons'"));

      transfer_order order{.type = "coupons"};
      if (kind == storage::replicated) {
        CHECK(has(shop.drop(), "a file that it has not opened"));
        order.excluded = {shop.c()[0].address(), shop.c()[1].address(), shop.c()[2].address()};
      }
      CHECK(shop.drop(order) == "");

      CHECK(shop.omission() == "");
    });
  }
}

TEST_CASE("cluster/services/import_watch: a new type waits only until an import has finished") {
  for (const storage kind : {storage::replicated, storage::shared, storage::pinned}) {
    coupon_bank shop{.has_coupons = false};
    shop.run({.kind = kind}, [&] { (void)shop.save().get(); });
    shop.run({.kind = kind, .awaits_import = true}, [&] {
      shop.update(true);
      CHECK_FALSE(shop.stored_coupons());
      shop.update(false);
      REQUIRE(shop.restore() == "");

      shop.has_coupons = true;
      shop.running->restart();

      shop.fill();
      CHECK(shop.stored_coupons() == coupon_count);
      CHECK(shop.omission() == "");
    });
  }
}

}  // namespace
