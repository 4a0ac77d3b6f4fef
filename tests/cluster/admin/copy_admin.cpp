#include "cluster/admin/copy_admin.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/state/shard_ranges.hpp"
#include "support/admin_request.hpp"
#include "support/fake_replicas.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using support::admin_request;
using support::fake_replicas;
using support::has_part;
using support::on_fake_replicas;
using support::three_founders;
using Shards = std::vector<std::uint32_t>;
namespace simulation = casty::simulation;

bool is_refused(const std::string& reply, const std::string& reason) {
  return has_part(reply, R"("error")") && has_part(reply, reason);
}
bool is_accepted(const std::string& reply) { return !has_part(reply, R"("error")"); }

std::uint32_t shard_of(const fake_replicas& run, unsigned node) {
  const copy_view& view = run.view(node);
  const auto owned = std::ranges::find(view.shards, view.self, &shard_copies::owner);
  return static_cast<std::uint32_t>(owned - view.shards.begin());
}

TEST_CASE("cluster/admin/copy_admin: recover continues the named shards, and then all others") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    CHECK(is_refused(admin_request(c, 0, "recover accounts"), "no shard of 'accounts' waits"));
    const Shards lost = run.shards_on(0, {101, 102});
    REQUIRE(lost.size() >= 2);
    run.nodes[1]->copies().close_store("accounts");
    run.nodes[2]->copies().close_store("accounts");
    c.run_for(duration::seconds(2));

    const std::string plan = admin_request(c, 0, "plan-recover accounts");
    CHECK(has_part(plan, '"' + ranges_text(lost) + '"'));
    CHECK(has_part(plan, c[1].address() + ", " + c[2].address()));
    CHECK(has_part(admin_request(c, 0, "status"), "casty cluster recover accounts"));
    CHECK(is_refused(admin_request(c, 0, "recover accounts 0-11"), "needs no recovery"));
    CHECK(run.lost.empty());

    CHECK(is_accepted(admin_request(c, 0, "recover accounts " + std::to_string(lost[0]))));
    c.run_for(duration::seconds(2));
    CHECK(run.lost[2] == Shards{lost[0]});
    CHECK(is_accepted(admin_request(c, 1, "recover accounts")));
    c.run_for(duration::seconds(2));

    CHECK(run.lost[0] == lost);
    CHECK(run.has_copies(0, 1));
  });
}

TEST_CASE("cluster/admin/copy_admin: recover accepts a shard whose owner reports the need") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    const std::uint32_t shard = shard_of(run, 1);
    run.nodes[1]->copies().report("accounts", {.shards = {{shard, "no leader", false}}});
    c.run_for(duration::seconds(2));
    CHECK(is_refused(admin_request(c, 0, "recover accounts"), "none needs a recovery"));
    run.nodes[1]->copies().report("accounts", {.shards = {{shard, "a file is absent", true}}});
    c.run_for(duration::seconds(2));

    CHECK(is_accepted(admin_request(c, 0, "recover accounts")));
    c.run_for(duration::seconds(1));

    CHECK(run.lost[0] == Shards{shard});
    CHECK(is_refused(admin_request(c, 0, "recover accounts"), "none needs a recovery"));
  });
}

TEST_CASE("cluster/admin/copy_admin: recover ends the replication of a type without stores") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    for (const auto& each : run.nodes) {
      each.second->copies().close_store("accounts");
    }
    c.run_for(duration::seconds(2));
    CHECK(has_part(admin_request(c, 0, "plan-recover accounts"), "not replicated any more"));

    CHECK(is_accepted(admin_request(c, 0, "recover accounts")));
    c.run_for(duration::seconds(1));

    CHECK(has_part(admin_request(c, 1, "status"), R"("copies":null)"));
  });
}

TEST_CASE("cluster/admin/copy_admin: wrong requests are refused with their reason") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    for (const std::string shards : {"12", "3-1", "x", "1,", "-1", "1-2-3", "99999999999"}) {
      CAPTURE(shards);
      CHECK(is_refused(admin_request(c, 0, "recover accounts " + shards), "from 0 to 11"));
    }
    for (const std::string path : {"/a%", "/a%2", "/a%zz", "/a%00"}) {
      CAPTURE(path);
      CHECK(is_refused(admin_request(c, 0, "backup accounts " + path), "invalid escape"));
    }
    CHECK(is_refused(admin_request(c, 0, "recover orders"), "'orders' is not a replicated type"));
    CHECK(is_refused(admin_request(c, 0, "backup orders /a"), "no open store of 'orders'"));
    CHECK(is_refused(admin_request(c, 0, "backup accounts a.db"), "not an absolute path"));
    CHECK(run.backups.empty());

    c.partition({0});
    c.run_for(duration::seconds(5));
    CHECK(is_refused(admin_request(c, 0, "drain"), "a cluster with a leader"));
    CHECK(is_refused(admin_request(c, 0, "recover accounts"), "a cluster with a leader"));
  });
}

TEST_CASE("cluster/admin/copy_admin: drain takes all copies from a node, until it is cancelled") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    CHECK(is_accepted(admin_request(c, 1, "drain")));
    c.run_for(duration::seconds(3));
    CHECK(run.shards_on(0, {100, 102}).size() == fake_replicas::num_shards);

    CHECK(is_accepted(admin_request(c, 2, "drain")));
    c.run_for(duration::seconds(3));
    CHECK(is_refused(admin_request(c, 0, "drain"), "too few other nodes"));

    CHECK(is_accepted(admin_request(c, 1, "cancel-drain")));
    c.run_for(duration::seconds(3));
    CHECK(run.shards_on(0, {100, 101}).size() == fake_replicas::num_shards);
  });
}

TEST_CASE("cluster/admin/copy_admin: drain is refused if it would break min_acks") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    run.stores[2].rules = {.replicas = 2, .min_acks = 2};
    run.nodes[2]->copies().close_store("accounts");
    c.run_for(duration::seconds(1));
    CHECK(is_refused(admin_request(c, 2, "drain"), "this node has no open store"));
    run.nodes[2]->copies().open_store("accounts", run.stores[2]);
    c.run_for(duration::seconds(1));

    CHECK(is_refused(admin_request(c, 2, "drain"), "2 of 3 (min_acks + 1)"));
  });
}

TEST_CASE("cluster/admin/copy_admin: the status shows a backup until and after its end") {
  on_fake_replicas(three_founders(1), [](simulation::cluster& c, fake_replicas& run) {
    const auto shows = [&](const std::string& part) {
      return has_part(admin_request(c, 0, "status"), part);
    };
    CHECK(is_accepted(admin_request(c, 0, "backup accounts /my%20files/100%25.db")));
    CHECK(run.backups.at(0).path == "/my files/100%.db");
    CHECK(shows(R"("has_ended":false)"));
    CHECK(is_refused(admin_request(c, 0, "backup accounts /b"), "has not ended yet"));
    run.backups[0].done("");
    CHECK(shows(R"("has_ended":true,"failure":"")"));

    CHECK(is_accepted(admin_request(c, 0, "backup accounts /b")));
    run.backups.at(1).done("the disk is full");
    CHECK(shows(R"("number":2,"path":"/b","has_ended":true,"failure":"the disk is full")"));

    CHECK(is_accepted(admin_request(c, 0, "backup accounts /c")));
    run.backups.clear();
    CHECK(shows("closed before the backup was complete"));
  });
}

}  // namespace
