#include "ddata/client/listing.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "ddata/client/survey.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"
#include "support/admin_request.hpp"
#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::structure_info;
using casty::structure_kind;

std::vector<structure_info> all_structures(const casty::distributed_data& data) {
  std::vector<structure_info> all;
  casty::page_cursor cursor;
  while (!cursor.is_at_end()) {
    const auto page = data.structures(cursor).get();
    CHECK(page.entries.size() <= 1000);
    all.insert(all.end(), page.entries.begin(), page.entries.end());
    cursor = page.next;
  }
  CHECK(data.structures(cursor).get().entries.empty());
  return all;
}

TEST_CASE("ddata/client/listing: a listing and a survey have the figures of each kind") {
  with_data([](data_cluster& nodes) {
    CHECK(all_structures(nodes[0]).empty());
    const auto jobs = nodes[0].queue<int>("jobs", {.capacity = 10});
    (void)nodes[0].counter("c").decrement(3);
    (void)nodes[0].set<int>("s").add(1);
    for (int each = 0; each < 10; ++each) {
      (void)nodes[0].map<int, int>("m").put(each, each);
      (void)jobs.enqueue(each, {.delay = each < 3 ? 1h : 0h});
    }
    CHECK(jobs.fail_first().get());
    const auto reserved = jobs.reserve().get();
    for (int each = 0; each < 3; ++each) {
      (void)jobs.enqueue(each, {.wait = 1h});
    }
    (void)nodes[0].queue<int>("lost").failed().enqueue(1);
    const auto held = nodes[0].lock("l").hold().get();
    const auto waiting = nodes[1].lock("l").hold();
    const auto permit = nodes[0].semaphore("p", 2).hold().get();
    const auto arrival = nodes[0].barrier("b").arrive(2);
    nodes.c.run_for(2s);

    const std::vector<structure_info> all = all_structures(nodes[2]);
    (void)admin_request(nodes.c, 0, "data");
    nodes.c.run_for(1s);
    const std::string survey = admin_request(nodes.c, 0, "data 1");

    const casty::duration age = all.at(3).age;
    CHECK((age >= 2s && age < 3s));
    CHECK(all ==
          std::vector<structure_info>{{structure_kind::counter, "c", -3},
                                      {structure_kind::map, "m", 10},
                                      {structure_kind::set, "s", 1},
                                      {structure_kind::queue, "jobs", 6, 1, 0, 2, 3, 1, age},
                                      {.kind = structure_kind::queue, .name = "lost", .failed = 1},
                                      {structure_kind::lock, "l", 0, 1, 1},
                                      {structure_kind::semaphore, "p", 0, 1},
                                      {structure_kind::barrier, "b", 0, 0, 1}});
    CHECK(has(survey, R"("holder_count":1,"waiter_count":0,"delayed":3,"failed":1)"));
    CHECK(has(survey, R"("kind":"queue","name":"lost","size":0)"));
    CHECK_FALSE(has(survey, "failed_queue"));
  });
}

TEST_CASE("ddata/client/listing: the pages have each of 100,000 structures once, in order") {
  with_data(
      [](data_cluster& nodes) {
        std::vector<structure_info> expected;
        for (int each = 0; each < 100'000; ++each) {
          const std::string name = std::to_string(100'000 + each);
          structure_info& added = expected.emplace_back(structure_info{.name = name});
          if (each < 94'000) {
            (void)nodes[0].counter(name).increment(added.size = each);
          } else if (each < 96'500) {
            for (added.kind = structure_kind::set; added.size < 5; ++added.size) {
              (void)nodes[0].set<std::int64_t>(name).add(added.size);
            }
          } else {
            added.kind = structure_kind::queue;
            if (each % 3 != 0) {
              (void)nodes[0].queue<int>(name).enqueue(1, {.delay = 1h});
              added.delayed = 1;
            }
            if (each % 3 != 1) {
              (void)nodes[0].queue<int>(name).failed().enqueue(1);
              added.failed = 1;
            }
          }
          if (each % 5000 == 4999) {
            nodes.c.run_for(1s);
          }
        }

        CHECK(all_structures(nodes[0]) == expected);
      },
      open_in_memory, data_nodes(1));
}

TEST_CASE("ddata/client/listing: a listing waits through a failover") {
  with_data([](data_cluster& nodes) {
    for (int each = 0; each < 40; ++each) {
      (void)nodes[0].queue<int>(std::to_string(each)).enqueue(1).get();
    }

    nodes.c[1].kill();

    CHECK(all_structures(nodes[0]).size() == 40);
  });
}

TEST_CASE(
    "ddata/client/listing: a listing without owners fails with the reason, or with its node") {
  with_data(
      [](data_cluster& nodes) {
        const casty::duration start = nodes.c.now();

        const std::string text = failure_of(nodes[0].structures());

        CHECK(has(text, "timeout: distributed data: structures after 15 s: "));
        CHECK(has(text, "keeper"));
        CHECK((nodes.c.now() - start >= 15s && nodes.c.now() - start < 15200ms));
        auto open = nodes[0].structures();
        nodes.c[0].stop();
        CHECK_FALSE(open.wait().has_value());
        CHECK(nodes[0].structures().wait().error() == casty::errc::system_terminated);
      },
      [](simulation::node& node) { return node.system().distributed({.role = "keeper"}); });
}

TEST_CASE("ddata/client/listing: only an operation fixes the number of shards in a journal") {
  std::uint32_t num_shards = 2;
  with_data(
      [&](data_cluster& nodes) {
        const auto restart_with = [&](std::uint32_t shards) {
          nodes.c[0].stop();
          num_shards = shards;
          nodes.c[0].start();
          nodes.c.run_for(6s);
        };
        CHECK(all_structures(nodes[0]).empty());

        restart_with(3);
        CHECK(nodes[0].counter("c").increment().get() == 1);

        restart_with(2);
        CHECK(has(failure_of(nodes[0].structures()), "cannot start"));
      },
      [&](simulation::node& node) {
        return node.system().distributed(
            {.journal = node.shared_journal("db"), .num_shards = num_shards});
      },
      data_nodes(1));
}

TEST_CASE("ddata/client/listing: an invalid list fails a listing, and makes a survey incomplete") {
  namespace ddata = casty::ddata;
  namespace detail = casty::detail;
  with_data([](data_cluster& nodes) {
    const ddata::data_replies invalid;
    detail::ask_state* const ask = detail::open_future(
        *detail::services_of(nodes.c[0].system())->first_inbox,
        detail::data_reply_of<int, &detail::number_in<int>>, casty::duration::max());
    detail::describe_request(ask, " structures");
    auto page = detail::ask_access::make<casty::future<int>>(ask);
    casty::wire::byte_buffer summary;
    casty::wire::encode(summary, ddata::shard_summary{{{.id = "\x04jobs", .size = 7}}});
    ddata::survey merged("data", 1);

    ddata::listing(ddata::open_reply(ask), {}, 1).add(0, invalid);
    merged.add(0, ddata::request_kind::list, invalid);
    merged.add(0, ddata::request_kind::survey, {0, std::string(ddata::text_of(summary.view()))});

    CHECK(has(failure_of(std::move(page)), "the list of shard 0 is not valid"));
    CHECK(has(merged.json({}), R"("name":"jobs","size":7)"));
    CHECK(has(merged.json({}), R"("silent_shards":"0")"));
  });
}

}  // namespace
