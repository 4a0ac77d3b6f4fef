// Measures the cost of an event that is durable in PostgreSQL, with one entity and with a hundred
// concurrent ones. For comparison, measures libpq without casty, with one and with a hundred events
// per transaction. Also measures eight writers with slow commits, and the pause of a failover.
#include <future>
#include <vector>

#include <libpq-fe.h>

#include "casty/persistence/postgres_journal.hpp"
#include "support/entity.hpp"
#include "support/postgres_server.hpp"
#include "support/single_run.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

support::postgres_server& server() {
  static support::postgres_server instance;
  return instance;
}

constexpr std::int64_t events_max = 20'000;

void postgres_one_entity(benchmark::State& state) {
  const auto journal = casty::postgres_journal(server().conninfo());
  bench::measure(state, 1, events_max / 10,
                 [&](std::int64_t count) { return bench::persist_all(journal, 1, count); });
}
BENCHMARK(postgres_one_entity)->Apply(bench::nanoseconds);

void postgres_hundred_entities(benchmark::State& state) {
  const auto journal = casty::postgres_journal(server().conninfo());
  bench::measure(state, 100, events_max,
                 [&](std::int64_t count) { return bench::persist_all(journal, 100, count); });
}
BENCHMARK(postgres_hundred_entities)->Apply(bench::nanoseconds);

// The same rows, written by libpq alone, with a prepared statement.
class bare_table {
 public:
  explicit bare_table(const std::string& conninfo) : open_(::PQconnectdb(conninfo.c_str())) {
    bench::require(::PQstatus(open_) == CONNECTION_OK, "no server");
    run("CREATE TABLE IF NOT EXISTS bare(position bigserial PRIMARY KEY, entity bigint, "
        "sequence bigint, type integer, bytes bytea, UNIQUE(entity, sequence))");
    run("TRUNCATE bare");
    end(::PQprepare(open_, "insert",
                    "INSERT INTO bare(entity, sequence, type, bytes) VALUES($1, $2, 1, 'ab')", 2,
                    nullptr));
  }
  bare_table(const bare_table&) = delete;
  bare_table& operator=(const bare_table&) = delete;
  ~bare_table() { ::PQfinish(open_); }

  void add(std::int64_t count, std::int64_t a_transaction) {
    for (std::int64_t each = 0; each < count;) {
      run("BEGIN");
      for (std::int64_t number = 0; number < a_transaction && each < count; ++number, ++each) {
        const std::string entity = std::to_string(number);
        const std::string sequence = std::to_string(++sequence_);
        const char* values[] = {entity.c_str(), sequence.c_str()};
        end(::PQexecPrepared(open_, "insert", 2, values, nullptr, nullptr, 0));
      }
      run("COMMIT");
    }
  }

 private:
  void run(const char* sql) { end(::PQexec(open_, sql)); }
  static void end(PGresult* got) {
    bench::require(::PQresultStatus(got) == PGRES_COMMAND_OK, ::PQresultErrorMessage(got));
    ::PQclear(got);
  }

  PGconn* open_;
  std::int64_t sequence_ = 0;
};

void postgres_bare(benchmark::State& state) {
  bare_table table(server().conninfo());
  bench::measure(state, state.range(0), state.range(0) == 1 ? events_max / 10 : events_max,
                 [&](std::int64_t count) {
                   const bench::meter measurement;
                   table.add(count, state.range(0));
                   return measurement.read();
                 });
}
BENCHMARK(postgres_bare)->ArgName("a_transaction")->Arg(1)->Arg(100)->Apply(bench::nanoseconds);

void administer(const std::string& conninfo, const char* sql) {
  PGconn* const session = ::PQconnectdb(conninfo.c_str());
  ::PQclear(::PQexec(session, sql));
  const std::string problem = ::PQerrorMessage(session);
  ::PQfinish(session);
  bench::require(problem.empty(), problem.c_str());
}

bool add_event(casty::testkit::blocking_journal& journal, const std::string& entity,
               std::uint64_t previous) {
  return !journal.persist(entity, previous, {casty::stored_value::of(bench::Added{1})}).failed();
}

// Each writer has its own connection and one entity. A trigger delays each commit by 10 ms.
void postgres_eight_writers(benchmark::State& state) {
  const support::postgres_server slow;
  (void)casty::postgres_journal(slow.conninfo(), {.concurrent_appends = state.range(0) != 0});
  administer(
      slow.conninfo(),
      "CREATE FUNCTION delay() RETURNS trigger AS 'BEGIN PERFORM pg_sleep(0.01); RETURN NEW; "
      "END' LANGUAGE plpgsql; CREATE CONSTRAINT TRIGGER delay AFTER INSERT ON casty.events "
      "INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION delay()");
  const std::uint64_t events_each = bench::is_tiny() ? 2 : 40;
  const auto write = [&](const casty::journal& opened, const std::string& entity) {
    casty::testkit::blocking_journal journal(opened);
    for (std::uint64_t last = 0; last < events_each; ++last) {
      bench::require(add_event(journal, entity, last), "an append has failed");
    }
  };
  std::vector<casty::journal> journals;
  while (journals.size() < 8) {
    journals.push_back(casty::postgres_journal(slow.conninfo()));
  }
  std::vector<std::future<void>> writers;
  const bench::meter measurement;
  for (const casty::journal& each : journals) {
    writers.push_back(std::async(std::launch::async, write, each, std::to_string(writers.size())));
  }
  for (std::future<void>& each : writers) {
    each.get();
  }
  bench::report(state, measurement.read().nanoseconds / static_cast<std::int64_t>(8 * events_each));
}
BENCHMARK(postgres_eight_writers)->ArgName("concurrent")->Arg(0)->Arg(1)->Apply(bench::single_run);

// From the crash of the primary to the next acknowledged event, with the promotion of the standby.
void postgres_failover(benchmark::State& state) {
  support::postgres_server primary;
  support::postgres_server standby(&primary);
  administer(primary.conninfo(), "ALTER SYSTEM SET synchronous_standby_names = '*'");
  primary.stop();
  primary.start();
  casty::testkit::blocking_journal journal(casty::postgres_journal(
      primary.conninfo() + " host=" + primary.host() + ',' + standby.host()));
  bench::require(add_event(journal, "a", 0), "the first append has failed");
  bench::measure_once(state, [&] {
    primary.stop();
    auto promotion = std::async(std::launch::async, [&] { standby.promote(); });
    while (!add_event(journal, "a", 1)) {
      promotion.wait_for(std::chrono::milliseconds(10));
    }
  });
}
BENCHMARK(postgres_failover)->Apply(bench::single_run);

}  // namespace
