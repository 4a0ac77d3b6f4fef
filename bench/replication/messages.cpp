// Measures reminders and outboxes, beside plain commands of the same run.
//
//   bench_messages speed ENTITIES [CONNINFO]
//   bench_messages memory ENTITIES
//
// `speed` uses three nodes with replicated files, one node with a pinned file, and three nodes with
// the empty PostgreSQL database of CONNINFO. They share this process. `memory` has three processes
// with replicated files, whose entities sleep with one reminder each.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"
#include "support/other_process.hpp"
#include "support/resident.hpp"

namespace messages {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
using clock = std::chrono::system_clock;  // of the reminders

// These three requests store one event each, and reply with the balance before it.
struct Add {
  std::int64_t cents;
  bool passivates;
  casty::reply_to<std::int64_t> reply_to;
};
struct Remind {
  std::int64_t due_ms;
  bool passivates;
  casty::reply_to<std::int64_t> reply_to;
};
struct Transfer {
  std::string to;
  casty::reply_to<std::int64_t> reply_to;
};
struct Credit {  // of one cent: a reminder or a delivery
  std::int64_t due_ms;
};
struct HasReminder {
  casty::reply_to<bool> reply_to;
};
struct Account : casty::protocol<Add, Remind, Transfer, Credit, HasReminder> {};
struct Added {
  std::int64_t cents;
};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");
constexpr std::size_t open_asks_max = 512;
constexpr auto timeout = 120s;

enum class storage : std::uint8_t { replicated, pinned, postgres };

struct counters {
  std::atomic<std::size_t> running = 0;
  std::atomic<std::size_t> credits = 0;
};

double seconds_since(clock::time_point began) {
  return std::chrono::duration<double>(clock::now() - began).count();
}

std::int64_t whole_ms(clock::time_point time) { return time.time_since_epoch() / 1ms; }

void wait_until(const std::function<bool()>& holds, const char* failure) {
  for (const auto deadline = clock::now() + timeout; !holds(); std::this_thread::sleep_for(1ms)) {
    bench::require(clock::now() < deadline, failure);
  }
}

casty::behavior<Account> account(const std::string& id, const casty::journal& journal,
                                 counters& counts) {
  using context = casty::command_context<Account>;
  ++counts.running;
  const std::shared_ptr<counters> counted(&counts, [](counters* all) { --all->running; });
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "account/" + id,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Added>([](std::int64_t sum, Added e) { return sum + e.cents; }),
      .on_command = casty::on_command<Account>(
          [](casty::actor_context<Account>& ctx, const std::int64_t& balance, const Add& m) {
            if (m.passivates) {
              casty::passivate(ctx);
            }
            m.reply_to.tell(balance);
            return behaviors::persisted(Added{m.cents});
          },
          [](context& ctx, const std::int64_t& balance, const Remind& m) {
            ctx.reminders().at("credit", Credit{m.due_ms}, clock::time_point(m.due_ms * 1ms));
            if (m.passivates) {
              casty::passivate(ctx);
            }
            m.reply_to.tell(balance);
            return behaviors::persisted(Added{0});
          },
          [](context& ctx, const std::int64_t& balance, const Transfer& m) {
            ctx.outbox().tell(accounts[m.to], Credit{0});
            m.reply_to.tell(balance);
            return behaviors::persisted(Added{-1});
          },
          [counted](context& ctx, const Credit& m) {
            bench::require(whole_ms(clock::now()) >= m.due_ms, "a reminder is early");
            ctx.after_commit([counted] { ++counted->credits; });
            return behaviors::persisted(Added{1});
          },
          [](context& ctx, const HasReminder& m) {
            m.reply_to.tell(ctx.reminders().is_set("credit"));
            return behaviors::same;
          })});
}

casty::journal open_journal(storage kind, const std::string& place) {
#ifdef CASTY_HAS_POSTGRES
  if (kind == storage::postgres) {
    return casty::postgres_journal(place);
  }
#endif
  bench::require(kind != storage::postgres, "this build lacks PostgreSQL");
  return casty::sqlite_journal(place);
}

// The nodes of this process. The first one sends all requests.
class service {
 public:
  void add_node(const std::vector<std::string>& addresses, std::size_t number, storage kind,
                const std::string& place) {
    casty::cluster_options options = support::member_options(addresses, number, addresses.size());
    options.required_quorum = 0;
    const casty::journal journal = open_journal(kind, place);
    casty::sharding_options sharding{.journal = journal, .name_prefix = "account/"};
    if (kind == storage::pinned) {
      sharding.pinned_to = addresses;
    } else if (kind == storage::replicated) {
      sharding.replication.replicas = 2;
    }
    const auto factory = [this, journal](const std::string& id) {
      return account(id, journal, counts_);
    };
    refs_.push_back(
        nodes_.emplace_back(options).spawn(behaviors::sharded(factory, sharding), accounts));
    nodes_.back().started();
  }
  void settle() {
    (void)nodes_.front().resume_after_export().get();  // waits for each shard
    std::this_thread::sleep_for(3s);                   // for their moves
  }

  [[nodiscard]] const counters& counts() const noexcept { return counts_; }
  template <class Request, class... Fields>
  [[nodiscard]] auto ask(std::size_t id, const Fields&... fields) {
    return nodes_.front().ask<Request>(refs_[0][std::to_string(id)], fields...).within(timeout);
  }
  template <class Request, class... Fields>
  [[nodiscard]] auto ask_once(std::size_t id, const Fields&... fields) {
    return nodes_.front().ask<Request>(refs_[0][std::to_string(id)].exactly_once(timeout),
                                       fields...);
  }
  void await_credits(std::size_t count) const {
    wait_until([&] { return counts_.credits >= count; }, "a stored message is not applied");
  }
  void await_sleep() const {
    wait_until([&] { return counts_.running == 0; }, "an entity does not passivate");
  }

 private:
  counters counts_;
  std::deque<casty::clustered_actor_system> nodes_;
  std::vector<casty::sharded_ref<Account>> refs_;
};

using balances = std::vector<std::int64_t>;  // as expected, by id

// Returns the seconds until the last reply.
double ask_all(std::size_t count,
               const std::function<casty::future<std::int64_t>(std::size_t)>& ask,
               const balances& expected = {}) {
  const clock::time_point began = clock::now();
  std::deque<casty::future<std::int64_t>> open;
  for (std::size_t next = 0, replies = 0; replies < count; ++replies, open.pop_front()) {
    for (; next < count && open.size() < open_asks_max; ++next) {
      open.push_back(ask(next));
    }
    const std::int64_t balance = open.front().get();
    bench::require(expected.empty() || balance == expected[replies], "a balance differs");
  }
  return seconds_since(began);
}

// Leaves all entities running, unless they passivate. Returns the seconds.
double check_balances(service& running, const balances& expected, bool passivates = false) {
  return ask_all(
      expected.size(), [&](std::size_t id) { return running.ask<Add>(id, 0, passivates); },
      expected);
}

void print_rates(const char* name, std::size_t count, double seconds, double plain_seconds) {
  std::printf("  %s: %.0f and %.0f a second, %.2f times the rate\n", name,
              static_cast<double>(count) / seconds, static_cast<double>(count) / plain_seconds,
              plain_seconds / seconds);
}

// One command at a time, in turns. The first reminder of an entity needs an announcement.
void measure_announcements(service& running, std::size_t count) {
  const std::int64_t due_ms = whole_ms(clock::now() + 24h);
  double plain = 0;
  double announcing = 0;
  for (std::size_t id = 0; id < count; ++id) {
    plain += ask_all(1, [&](std::size_t /*at*/) { return running.ask<Add>(id, 0, false); });
    announcing +=
        ask_all(1, [&](std::size_t /*at*/) { return running.ask<Remind>(id, due_ms, false); });
  }
  bench::require(running.ask<HasReminder>(count - 1).get(), "a reminder is missing");
  std::printf(
      "  a command that announces, and a plain one: %.0f and %.0f us, %.2f times the time\n",
      announcing * 1e6 / static_cast<double>(count), plain * 1e6 / static_cast<double>(count),
      announcing / plain);
}

// All reminders have the same time. A round counts only if all entities sleep by then.
void measure_firing(service& running, balances& expected) {
  (void)check_balances(running, expected, true);
  running.await_sleep();
  const double starting = check_balances(running, expected);
  for (auto lead = std::chrono::ceil<std::chrono::seconds>(3s * starting);; lead *= 2) {
    bench::require(lead < 2 * timeout, "the entities do not sleep before their reminders");
    const std::size_t credits = running.counts().credits + expected.size();
    const clock::time_point due = clock::now() + lead;
    (void)ask_all(expected.size(), [&](std::size_t id) {
      ++expected[id];
      return running.ask<Remind>(id, whole_ms(due), true);
    });
    std::this_thread::sleep_until(due - 200ms);
    const bool do_all_sleep = running.counts().running == 0 && clock::now() < due;
    running.await_credits(credits);
    if (do_all_sleep) {
      print_rates("reminders of sleeping entities, and commands", expected.size(),
                  seconds_since(due), starting);
      return;
    }
  }
}

// A transfer ends with the commit of its receiver.
void measure_transfers(service& running, balances& expected, std::size_t count) {
  std::minstd_rand random(static_cast<unsigned>(count));
  const auto choose = [&](std::int64_t cents) {
    const std::size_t id = random() % expected.size();
    expected[id] += cents;
    return id;
  };
  const double asking = ask_all(2 * count, [&](std::size_t at) {
    const std::int64_t cents = at % 2 == 0 ? -1 : 1;
    return running.ask_once<Add>(choose(cents), cents, false);
  });
  const std::size_t credits = running.counts().credits + count;
  const clock::time_point began = clock::now();
  (void)ask_all(count, [&](std::size_t /*at*/) {
    const std::size_t from = choose(-1);
    return running.ask_once<Transfer>(from, std::to_string(choose(1)));
  });
  running.await_credits(credits);
  print_rates("transfers by outbox, and by two asks", count, seconds_since(began), asking);
}

void measure_speed(const char* name, storage kind, std::size_t entities,
                   const std::string& conninfo = {}) {
  std::printf("%s\n", name);
  const support::folder files;
  const auto addresses = support::free_addresses(kind == storage::pinned ? 1 : 3);
  service running;
  for (std::size_t at = 0; at < addresses.size(); ++at) {
    running.add_node(addresses, at, kind,
                     kind == storage::postgres ? conninfo : files.file(std::to_string(at)));
  }
  running.settle();
  balances expected(entities);
  measure_firing(running, expected);
  (void)check_balances(running, expected);
  std::this_thread::sleep_for(1500ms);  // the wake lists store the reports
  measure_announcements(running, entities / 10);
  measure_transfers(running, expected, 4 * entities);
  (void)check_balances(running, expected);
}

// Runs three processes, each of which sets a third of the reminders. Returns the resident bytes of
// each one while all entities sleep. `earlier` entities have reminders already.
std::vector<std::int64_t> resident_with(const support::folder& files,
                                        const std::vector<std::string>& addresses,
                                        std::size_t earlier, std::size_t added) {
  const support::folder signals;
  const auto run_node = [&](std::size_t number, const auto& report) {
    std::size_t arrivals = 0;
    const auto await_others = [&] {
      signals.put(signals.file(std::to_string(arrivals + number)), "");
      arrivals += addresses.size();
      wait_until([&] { return signals.file_count() >= arrivals; }, "another node is late");
    };
    service running;
    running.add_node(addresses, number, storage::replicated, files.file(std::to_string(number)));
    if (number == 0) {
      running.settle();
    }
    await_others();
    const std::int64_t due_ms = whole_ms(clock::now() + 24h);
    (void)ask_all((added + 2 - number) / 3, [&](std::size_t at) {
      return running.ask<Remind>(earlier + (3 * at) + number, due_ms, true);
    });
    await_others();
    running.await_sleep();
    const std::int64_t bytes = bench::resident();
    await_others();
    for (std::size_t id = number; id < earlier; id += 1 + (earlier / 100)) {
      bench::require(running.ask<HasReminder>(id).get(), "a reminder is missing");
    }
    report(std::to_string(bytes));
    ::pause();  // the other nodes still need this one
  };
  std::deque<bench::other_process> nodes;
  for (std::size_t at = 0; at < addresses.size(); ++at) {
    nodes.emplace_back([&](const auto& report) { run_node(at, report); });
  }
  std::vector<std::int64_t> bytes(nodes.size());
  std::ranges::transform(nodes, bytes.begin(),
                         [](const auto& each) { return std::stoll(each.hear()); });
  return bytes;
}

void measure_memory(std::size_t entities) {
  const support::folder files;
  const std::vector<std::string> addresses = support::free_addresses(3);
  const std::vector<std::int64_t> idle = resident_with(support::folder(), addresses, 0, 0);
  const auto print = [&](const char* name, const std::vector<std::int64_t>& bytes) {
    std::printf("%s, beyond an idle node:", name);
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      std::printf(" %.1f", static_cast<double>(bytes[at] - idle[at]) / 1e6);
    }
    std::printf(" MB\n");
  };
  print("after setting the reminders", resident_with(files, addresses, 0, entities));
  // A further reminder waits until its shard has read the wake list.
  print("after a restart",
        resident_with(files, addresses, entities, std::min<std::size_t>(entities, 2000)));
}

void run(const std::vector<std::string>& arguments) {
  const bool is_speed = (arguments.size() == 2 || arguments.size() == 3) && arguments[0] == "speed";
  bench::require(is_speed || (arguments.size() == 2 && arguments[0] == "memory"),
                 "usage: bench_messages speed ENTITIES [CONNINFO] | memory ENTITIES");
  const std::size_t entities = std::stoul(arguments[1]);
  bench::require(entities >= 10, "ENTITIES must be at least 10");
  if (!is_speed) {
    measure_memory(entities);
    return;
  }
  measure_speed("replicated files", storage::replicated, entities);
  measure_speed("a pinned file", storage::pinned, entities);
  if (arguments.size() == 3) {
    measure_speed("PostgreSQL", storage::postgres, entities, arguments[2]);
  }
}

}  // namespace
}  // namespace messages

int main(int count, char** arguments) try {
  (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
  messages::run({arguments + 1, arguments + count});
} catch (const std::exception& failed) {
  (void)std::fprintf(stderr, "%s\n", failed.what());
  return 1;
}
