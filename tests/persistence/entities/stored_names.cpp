// Releases of one program whose names have moved, or have only been added.
#include "persistence/entities/stored_names.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/test_system.hpp"
#include "runtime/services/log_sink.hpp"
#include "support/changed_names.hpp"
#include "support/folder.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace stored_names_test {

using namespace std::chrono_literals;
using namespace support::names;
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
casty::entity_behavior<Order> without_fee() { return order(Paid{5000}); }
casty::entity_behavior<Order> with_fee() { return order(PaidWithFee{}); }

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
      (void)system.ask<Write>(actor).wait();
    }
    const casty::result<std::int64_t> state = system.ask<Read>(actor).wait();
    system.drain();
    return state ? std::to_string(*state) : log;
  }

  casty::journal journal = casty::in_memory_journal();
};

TEST_CASE_FIXTURE(LocalOrder,
                  "persistence/entities/stored_names: a moved enumerator is converted") {
  CHECK(run(original(), action::write) == "1");

  CHECK(run(inserted(), action::read) == "2");
  CHECK(run(inserted(), action::write) == "2");

  CHECK(run(original(), action::read) == "1");
}

TEST_CASE_FIXTURE(
    LocalOrder,
    "persistence/entities/stored_names: without a mark, a moved enumerator is refused") {
  casty::stored_value event = casty::stored_value::of(Became{original_status::paid});
  event.type = casty::stored_type(casty::wire::label_of<Became<original_status>>);
  journal->persist("17", 0, {event}, casty::ignored);
  CHECK(run(original(), action::read) == "1");

  for (int start = 0; start < 2; ++start) {
    const std::string refusal = run(inserted(), action::read);
    CHECK(refusal.c_str() == Contains("'paid' is value 2 of"));
    CHECK(refusal.c_str() == Contains("add new names at the end"));
  }

  CHECK(run(original(), action::read) == "1");
}

TEST_CASE_FIXTURE(LocalOrder, "persistence/entities/stored_names: a moved field is refused") {
  CHECK(run(without_fee(), action::write) == "5000");

  CHECK(run(with_fee(), action::read).c_str() == Contains("'cents' is field 2 of"));
}

TEST_CASE_FIXTURE(
    LocalOrder,
    "persistence/entities/stored_names: a program that has replaced an event is refused") {
  CHECK(run(original(), action::write) == "1");

  const std::string refusal = run(without_fee(), action::write);

  CHECK(refusal.c_str() == Contains("cannot read its stored Became"));
  CHECK(run(original(), action::read) == "1");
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
  CHECK(run(without_fee(), action::read) == "0");

  CHECK(run(with_fee(), action::write) == "0");

  CHECK(run(without_fee(), action::read).c_str() == Contains("would misread"));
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
  CHECK(run(with_fee(), action::read) == "0");
  CHECK(run(without_fee(), action::write) == "5000");

  const std::string refusal = run(with_fee(), action::read);

  CHECK(refusal.starts_with("at the start"));
  CHECK(refusal.c_str() == Contains("'orders' would misread its stored Paid"));
  CHECK(run(original(), action::read).starts_with("at the start"));
  CHECK(run(without_fee(), action::read) == "5000");
}

// The version "2" has the `second` program.
struct OrderCluster {
  void run(const char* storage, const std::function<void(simulation::cluster&)>& scenario) {
    simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.data_dir = "data";
    options.node.storage = storage;
    options.node.awaits_import = awaits_import;
    const auto start = [this](simulation::node& node) {
      try {
        (void)node.system().host(orders, node.version() == "2" ? second : first, {.num_shards = 3});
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
  static void replace(simulation::cluster& c, unsigned node, const char* version,
                      bool has_new_disk = false) {
    c[node].stop();
    if (has_new_disk) {
      c[node].wipe_disk();
    }
    c[node].set_version(version);
    c[node].start();
    c.run_for(30s);
  }

  casty::entity_behavior<Order> first = without_fee();
  casty::entity_behavior<Order> second = with_fee();
  bool awaits_import = false;
  support::recorded_log log = {};
  std::string refusal = {};
};

TEST_CASE_FIXTURE(OrderCluster,
                  "persistence/entities/stored_names: a replica refuses the first updated node") {
  run("sqlite:events", [this](simulation::cluster& c) {
    c[0].system().ask<Write>(orders["17"]).get();

    replace(c, 1, "2");

    CHECK(refusal.c_str() == Contains("'cents' is field 2 of"));
    CHECK(c[0].system().ask<Read>(orders["17"]).get() == 5000);
    replace(c, 1, "1");
    CHECK(c[1].system().ask<Read>(orders["17"]).get() == 5000);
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

TEST_CASE_FIXTURE(OrderCluster, "wire/label_marks: the names reach nodes with new disks") {
  bool is_readable = false;
  SUBCASE("a moved field") {}
  SUBCASE("a moved enumerator") {
    first = original();
    second = inserted();
    is_readable = true;
  }
  run("sqlite:events", [&](simulation::cluster& c) {
    c[0].system().ask<Write>(orders["17"]).get();

    for (unsigned node = 0; node < 3; ++node) {
      replace(c, node, "2", true);
    }

    const auto state = c[0].system().ask<Read>(orders["17"]).wait();
    CHECK((is_readable ? state.value_or(0) == 2 : state.error() == casty::errc::schema_mismatch));
  });
}

TEST_CASE("wire/label_marks: the names reach the cluster that imports an archive") {
  const support::folder files;
  const std::string path = files.file("orders.archive");
  OrderCluster source{.first = original()};
  source.run("sqlite:events", [&](simulation::cluster& c) {
    c[0].system().ask<Write>(orders["17"]).get();
    (void)c[0].system().export_archive(path).get();
  });

  OrderCluster target{.first = inserted(), .awaits_import = true};
  target.run("sqlite:events", [&](simulation::cluster& c) {
    (void)c[0].system().import_archive({path}).get();

    CHECK(c[0].system().ask<Read>(orders["17"]).get() == 2);
  });
}

TEST_CASE("archive/importer: a program that would misread values without a mark is refused") {
  const support::folder files;
  const std::string path = files.file("orders.archive");
  OrderCluster source{.first = original()};
  source.run("postgresql:///orders", [&](simulation::cluster& c) {
    casty::stored_value event = casty::stored_value::of(Became{original_status::paid});
    event.type = casty::stored_type(casty::wire::label_of<Became<original_status>>);
    c[0].system().storage()->persist("orders/17", 0, {event}, casty::ignored);
    c.run_for(1s);
    (void)c[0].system().export_archive(path).get();
  });

  OrderCluster changed{.first = inserted(), .awaits_import = true};
  changed.run("sqlite:events", [&](simulation::cluster& c) {
    CHECK_THROWS_WITH((void)c[0].system().import_archive({path}).get(),
                      Contains("'orders' would misread its stored Became"));
  });
  OrderCluster same{.first = original(), .awaits_import = true};
  same.run("sqlite:events", [&](simulation::cluster& c) {
    (void)c[0].system().import_archive({path}).get();
    CHECK(c[0].system().ask<Read>(orders["17"]).get() == 1);
  });
}

// Its state is the number in its last event.
template <class Event>
casty::behavior<Order> older_order(const casty::journal& journal, Event written) {
  const auto apply = [](std::int64_t /*state*/, const Event& e) {
    return static_cast<std::int64_t>(e.status);
  };
  const auto write = [written](const Write& m) {
    m.reply_to.tell({});
    return behaviors::persisted(written);
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "17",
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Event>(apply),
      .on_command = casty::on_command<Order>(write, [](const std::int64_t& state, const Read& m) {
        m.reply_to.tell(state);
        return behaviors::same;
      })});
}

TEST_CASE("wire/label_marks: an entity of event_sourced converts a moved enumerator") {
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  const casty::journal journal = casty::in_memory_journal();
  system.ask<Write>(system.spawn(older_order(journal, Became{original_status::paid}))).get();

  const auto later = system.spawn(older_order(journal, Became{inserted_status::open}));

  CHECK(system.ask<Read>(later).get() == 2);
}

}  // namespace

}  // namespace stored_names_test
