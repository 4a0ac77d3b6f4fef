// Releases of one program whose names have moved, or have only been added.
#include "persistence/entities/stored_names.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/test_system.hpp"
#include "runtime/services/log_sink.hpp"
#include "support/folder.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace stored_names_test {

enum class original_status : std::uint8_t { open, paid, refunded };
enum class appended_status : std::uint8_t { open, paid, refunded, cancelled };
enum class renamed_status : std::uint8_t { open, settled, refunded };
enum class inserted_status : std::uint8_t { open, cancelled, paid, refunded };
enum class exchanged_status : std::uint8_t { paid, open, refunded };

template <class Status>
struct Became {
  Status status = {};
};
template <class Status>
struct Became2 {
  Status status = {};
};
struct Paid {
  std::int64_t cents = 0;
};
struct PaidWithFee {
  std::int64_t fee = 0;
  std::int64_t cents = 0;
};

}  // namespace stored_names_test

template <class Status>
struct casty::schema<stored_names_test::Became<Status>> {
  static constexpr std::string_view name = "Became";
};
template <>
struct casty::schema<stored_names_test::Became<stored_names_test::exchanged_status>> {
  static constexpr std::string_view name = "Became";
  static constexpr std::uint32_t names_revision = 1;
};
template <class Status>
struct casty::schema<stored_names_test::Became2<Status>> {
  static constexpr std::string_view name = "Became";
  static constexpr std::uint32_t version = 2;
  static stored_names_test::Became2<Status> upcast(
      stored_names_test::Became<stored_names_test::original_status> old) {
    const bool is_paid = old.status == stored_names_test::original_status::paid;
    return {is_paid ? Status::paid : Status::open};
  }
};
template <>
struct casty::schema<stored_names_test::Paid> {
  static constexpr std::string_view name = "Paid";
};
template <>
struct casty::schema<stored_names_test::PaidWithFee> {
  static constexpr std::string_view name = "Paid";
};

namespace stored_names_test {

using namespace std::chrono_literals;
using doctest::Contains;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Write {
  casty::reply_to<casty::done> reply_to;
};
struct Read {
  casty::reply_to<std::int64_t> reply_to;
};
struct Order : casty::protocol<Write, Read> {};

namespace {

constexpr casty::entity_type<Order> orders("orders");

// Its state is the number in its last event.
template <class Event>
casty::entity_behavior<Order> order(Event written) {
  const auto apply = [](std::int64_t& state, const Event& e) {
    if constexpr (requires { e.cents; }) {
      state = e.cents;
    } else {
      state = static_cast<std::int64_t>(e.status);
    }
  };
  const auto write = [written](casty::entity_context<Order, Event>& ctx, const Write& /*m*/) {
    ctx.persist(written);
  };
  return behaviors::entity(
      std::int64_t{0}, casty::on_event<Event>(apply),
      casty::on_command<Order>(write, [](std::int64_t state, const Read& /*m*/) { return state; }));
}

casty::entity_behavior<Order> original() {
  return order(Became<original_status>{original_status::paid});
}
casty::entity_behavior<Order> inserted() {
  return order(Became<inserted_status>{inserted_status::paid});
}

enum class action : std::uint8_t { read, write };

struct LocalOrder {
  // Each call stands for one process. Returns the state, or the log if the entity has not started.
  [[nodiscard]] std::string run(const casty::entity_behavior<Order>& program, action what) const {
    std::string log;
    const auto record = [&log](const casty::log_line& line) {
      log += casty::detail::text_of(line.fields);
    };
    casty::testkit::test_system system(1, {.log = casty::log_level::error, .log_to = record});
    const auto actor = system.spawn(program.stored_in(journal, "17"));
    if (what == action::write) {
      system.ask<Write>(actor).get();
    }
    const casty::result<std::int64_t> state = system.ask<Read>(actor).wait();
    system.drain();
    return state ? std::to_string(*state) : log;
  }

  casty::journal journal = casty::in_memory_journal();
};

TEST_CASE_FIXTURE(LocalOrder, "persistence/entities/stored_names: a moved enumerator is refused") {
  CHECK(run(original(), action::write) == "1");

  for (int start = 0; start < 2; ++start) {
    const std::string refusal = run(inserted(), action::read);
    CHECK(refusal.c_str() == Contains("'paid' is value 2 of"));
    CHECK(refusal.c_str() == Contains("add new names at the end"));
  }

  CHECK(run(original(), action::read) == "1");
}

TEST_CASE_FIXTURE(LocalOrder, "persistence/entities/stored_names: a moved field is refused") {
  CHECK(run(order(Paid{5000}), action::write) == "5000");

  CHECK(run(order(PaidWithFee{}), action::read).c_str() == Contains("'cents' is field 2 of"));
}

TEST_CASE_FIXTURE(LocalOrder,
                  "persistence/entities/stored_names: added and replaced names can roll back") {
  CHECK(run(original(), action::write) == "1");

  CHECK(run(order(Became<appended_status>{appended_status::refunded}), action::write) == "2");
  CHECK(run(order(Became<renamed_status>{renamed_status::settled}), action::write) == "1");
  CHECK(run(original(), action::read) == "1");
}

TEST_CASE_FIXTURE(LocalOrder,
                  "persistence/entities/stored_names: without stored values, names may move") {
  CHECK(run(original(), action::read) == "0");

  CHECK(run(inserted(), action::write) == "2");

  CHECK(run(original(), action::read).c_str() == Contains("would misread"));
}

TEST_CASE_FIXTURE(LocalOrder, "persistence/entities/stored_names: each remedy is accepted") {
  CHECK(run(original(), action::write) == "1");

  SUBCASE("an upcaster") { CHECK(run(order(Became2<inserted_status>{}), action::read) == "2"); }
  SUBCASE("names_revision") { CHECK(run(order(Became<exchanged_status>{}), action::read) == "1"); }

  CHECK(run(original(), action::read) == "1");
}

TEST_CASE("persistence/sqlite/file_notes: a node with a file refuses a moved name in host") {
  const support::folder files;
  const auto run = [&files](const casty::entity_behavior<Order>& program, action what) {
    bool has_started = false;
    try {
      casty::clustered_actor_system node(casty::cluster_options{
          .workers = 1, .log = casty::log_level::off, .storage = "sqlite:" + files.file("e.db")});
      (void)node.host(orders, program, {.num_shards = 1});
      node.started();
      has_started = true;
      if (what == action::write) {
        node.ask<Write>(orders["17"]).get();
      }
      return std::to_string(node.ask<Read>(orders["17"]).get());
    } catch (const casty::error& refused) {
      return (has_started ? "" : "at the start: ") + std::string(refused.what());
    }
  };
  CHECK(run(inserted(), action::read) == "0");
  CHECK(run(original(), action::write) == "1");

  const std::string refusal = run(inserted(), action::read);

  CHECK(refusal.starts_with("at the start"));
  CHECK(refusal.c_str() == Contains("'orders' would misread its stored Became"));
  CHECK(run(original(), action::read) == "1");
}

// The version "2" has inserted an enumerator.
struct OrderCluster {
  void run(const char* storage, const std::function<void(simulation::cluster&)>& scenario) {
    simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.data_dir = "data";
    options.node.storage = storage;
    const auto start = [this](simulation::node& node) {
      try {
        (void)node.system().host(orders, node.version() == "2" ? inserted() : original(),
                                 {.num_shards = 3});
        node.system().started();
      } catch (const casty::error& refused) {
        refusal = refused.what();
      }
    };
    (void)simulation::run(log.with(options), start, [&](simulation::cluster& c) {
      c.run_for(10s);
      scenario(c);
    });
  }
  static void replace(simulation::cluster& c, unsigned node, const char* version) {
    c[node].stop();
    c[node].set_version(version);
    c[node].start();
    c.run_for(15s);
  }

  support::recorded_log log;
  std::string refusal;
};

TEST_CASE_FIXTURE(OrderCluster,
                  "persistence/entities/stored_names: a replica refuses the first updated node") {
  run("sqlite:events", [this](simulation::cluster& c) {
    c[0].system().ask<Write>(orders["17"]).get();

    replace(c, 1, "2");

    CHECK(refusal.c_str() == Contains("'paid' is value 2 of"));
    CHECK(c[0].system().ask<Read>(orders["17"]).get() == 1);
    replace(c, 1, "1");
    CHECK(c[1].system().ask<Read>(orders["17"]).get() == 1);
  });
}

TEST_CASE_FIXTURE(OrderCluster,
                  "persistence/entities/stored_names: in a database, no entity misreads") {
  run("postgresql:///orders", [this](simulation::cluster& c) {
    c[0].system().ask<Write>(orders["17"]).get();

    for (unsigned node = 0; node < 3; ++node) {
      replace(c, node, "2");
    }

    CHECK(c[0].system().ask<Read>(orders["17"]).wait().error() == casty::errc::schema_mismatch);
    CHECK(log.has_in_field("would misread"));
  });
}

TEST_CASE_FIXTURE(OrderCluster, "cluster/services/member_names: members compare their names") {
  run("sqlite:events", [this](simulation::cluster& c) {
    CHECK(log.count("has a name at another place") == 0);

    replace(c, 1, "2");  // nothing is stored yet, so it starts

    CHECK(refusal.empty());
    CHECK(log.count("has a name at another place") == 3);
    CHECK(log.has_in_field("'paid' is value 2 of"));
  });
}

}  // namespace

}  // namespace stored_names_test
