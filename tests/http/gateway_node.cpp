// A node or a client with a gateway. It prints the port, and runs until a signal.
//
// usage: gateway_node CONFIG [client] [text] [books] [defaults] [token=FILE] [host=HOST]
//                     [connections=N] [allow=HOST] [boards] [shelves] [steps=FIFO]
//                     [started] [prices] [waiters=TYPE] [tallies=exposed|hidden]
#include "casty/http/gateway.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <tuple>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"
#include "support/adapted_types.hpp"
#include "support/boards.hpp"
#include "support/json_types.hpp"
#include "support/shelves.hpp"

namespace gateway_test {

namespace behaviors = casty::behaviors;
using namespace json_types;
using namespace std::chrono_literals;

// clang-format off
// NOLINTNEXTLINE(readability-identifier-naming): a type of the user
enum class Refusal : std::uint8_t { too_little, closed };
using Verdict = casty::verdict<Money, Refusal>;
struct Deposit { Money cents; casty::reply_to<Money> reply_to; };
struct Withdraw { casty::reply_to<Verdict> reply_to; Money cents; };
struct GetId { casty::reply_to<std::string> reply_to; };
struct Quote { Everything order; casty::reply_to<Everything> reply_to; };
struct Note { std::string text; casty::reply_to<casty::done> reply_to; };
struct Repeat { std::uint32_t count; casty::reply_to<std::string> reply_to; };
struct Hidden { casty::reply_to<casty::done> reply_to; };
struct Mail { std::string text; using reply = casty::done; };
struct Account : casty::protocol<Deposit, Withdraw, GetId, Quote, Note, Repeat, Hidden,
                                 casty::answered<Mail>> {};
struct Booked { Money cents; Speed speed; };
struct Balance { Money cents; };

struct Wide { std::optional<std::string> a, b, c, d, e, f, g, h, i, j; };
struct Wait { std::chrono::milliseconds span; std::optional<std::string> padding;
              std::optional<std::vector<Wide>> rows; casty::reply_to<bool> reply_to; };
// clang-format on

constexpr casty::entity_type<Account> accounts("accounts");
using context = casty::entity_context<Account, Booked>;

void block_for(std::chrono::milliseconds span) {
  std::promise<void> never;
  never.get_future().wait_for(span);
}

casty::entity_behavior<Account> account() {
  const auto deposit = [](context& ctx, const Balance& s, const Deposit& m) {
    ctx.persist(Booked{Money(s.cents.cents() + m.cents.cents()), Speed::express});
    return Money(s.cents.cents() + m.cents.cents());
  };
  const auto withdraw = [](context& ctx, const Balance& s, const Withdraw& m) -> Verdict {
    if (m.cents > s.cents) {
      return casty::rejected(Refusal::too_little);
    }
    ctx.persist(Booked{Money(s.cents.cents() - m.cents.cents()), Speed::normal});
    return Money(s.cents.cents() - m.cents.cents());
  };
  const auto note = [](context& ctx, const Note& m) {
    if (m.text == "throw") {
      throw std::runtime_error("a secret of the handler");
    }
    if (m.text == "crash") {
      std::_Exit(1);
    }
    if (m.text == "slow") {
      return block_for(20ms);
    }
    ctx.call(Mail{m.text});
  };
  return behaviors::entity(
      Balance{Money(0)}, casty::on_event<Booked>([](const Booked& e) { return Balance{e.cents}; }),
      casty::on_command<Account>(
          deposit, withdraw, note, [](context& ctx, const GetId& /*m*/) { return ctx.id(); },
          [](const Quote& m) { return m.order; },
          [](const Repeat& m) { return std::string(m.count, 'x'); }, [](const Hidden& /*m*/) {},
          [](const casty::answered<Mail>& /*m*/) {}),
      casty::perform<Mail>([](const Mail& mail, const std::string& /*key*/) {
        if (mail.text == "hang") {
          block_for(1h);
        }
        throw std::runtime_error("the mail server is down");
      }));
}

// clang-format off
struct Lot { std::optional<int> limit = 10; int count = 1; };
struct Bid { int price; std::optional<int> floor; casty::reply_to<std::string> reply_to;
             int fee = 5; std::vector<Lot> lots; Money tip = Money(7); int rank; };
// clang-format on
struct Book : casty::protocol<adapted::Place, adapted::Find, Bid> {};
constexpr casty::entity_type<Book> books("books");

// Its requests, reply, event and state are adapted for Boost.Hana.
casty::entity_behavior<Book> book() {
  using adapted::Order;
  const auto place = [](casty::entity_context<Book, Order>& ctx, const adapted::Place& m) {
    Order placed = {};
    placed.sequence = m.sequence;
    std::ranges::copy(m.symbol, placed.symbol);
    ctx.persist(placed);
    return placed;
  };
  const auto find = [](const Order& last, const adapted::Find& /*m*/) { return last; };
  const auto bid = [](const Bid& m) {
    return casty::to_json(std::tuple(m.floor, m.fee, m.lots, m.tip, m.rank));
  };
  return behaviors::entity(Order{}, casty::on_event<Order>([](const Order& e) { return e; }),
                           casty::on_command<Book>(place, find, bid));
}

casty::behavior<Wait> waiter(const std::string& /*id*/) {
  return behaviors::receive<Wait>(
      [](casty::actor_context<Wait>& ctx, Wait m) -> casty::task<casty::behavior<Wait>> {
        co_await ctx.sleep(m.span);
        m.reply_to.tell(true);
        co_return behaviors::same;
      });
}

struct Tally {
  casty::reply_to<casty::done> reply_to;
};
struct Tallied {};

// Its entities are event-sourced, but the type does not name their journal.
casty::sharded_ref<Tally> spawn_tallies(casty::clustered_actor_system& node) {
  const auto tally = [journal = casty::in_memory_journal()](const std::string& id) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = id,
        .journal = journal,
        .initial_state = 0,
        .on_event = casty::on_event<Tallied>([](int count, Tallied /*e*/) { return count + 1; }),
        .on_command = casty::on_command<Tally>([](const Tally& m) {
          m.reply_to.tell(casty::done{});
          return behaviors::persisted(Tallied{});
        })});
  };
  return node.spawn(behaviors::sharded(tally, {.num_shards = 1}), "tallies");
}

template <class Call>
void require_refusal(casty::errc code, const Call& call) {
  try {
    call();
  } catch (const casty::error& refused) {
    if (refused.code() == code) {
      return;
    }
  }
  throw std::logic_error("a wrong use of the gateway was accepted");
}

void expose_shelves(casty::http_gateway& api) {
  using namespace shelves_test;
  using statuses = std::vector<casty::rejection_status>;
  for (const statuses& wrong :
       {statuses{{"not_fuond", 404}}, statuses{{"Gone", 410}}, statuses{{"", 404}},
        statuses{{"not_found", 503}}, statuses{{"not_found", 404}, {"not_found", 410}}}) {
    require_refusal(casty::errc::bad_argument,
                    [&] { api.expose<Count>(shelves, {.statuses = wrong}); });
  }
  api.expose<Stock, Take, List, Count, Check>(shelves,
                                              {.statuses = {{"not_found", 404}, {"Gone", 410}}});
  constexpr casty::expose_options constant{.requires_key = true, .applies_defaults = true};
  api.expose<Echo>(shelves, constant);
}

// Only the second request has a default that its author has chosen.
struct SetPrice {
  casty::reply_to<casty::done> reply_to;
  std::int64_t cents;
};
struct SetStock {
  casty::reply_to<casty::done> reply_to;
  std::int64_t count = 1;
};
struct Article : casty::protocol<SetPrice, SetStock> {};

// Takes each step of its start when a line arrives in the pipe.
int serve_in_steps(casty::actor_system& system, const std::string& pipe) {
  casty::http_gateway api(system);
  std::cout << api.port() << '\n' << std::flush;
  // An `ifstream` of libc++ would wait until its buffer is full.
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> steps(std::fopen(pipe.c_str(), "r"),
                                                              &std::fclose);
  (void)std::fgetc(steps.get());
  api.expose<GetId>(accounts);
  (void)std::fgetc(steps.get());
  api.expose<Deposit>(accounts);
  return system.run_until_signal() ? 0 : 1;
}

int serve(casty::actor_system& system, const casty::sharded_ref<Wait>& waiters,
          std::map<std::string, std::string> given) {
  if (given.contains("steps")) {
    return serve_in_steps(system, given["steps"]);
  }
  given.insert({{"host", "127.0.0.1"}, {"connections", "1024"}});
  casty::http_gateway api(
      system, {.host = given["host"],
               .token_file = given["token"],
               .int64_as_text = given.contains("text"),
               .connections_max = static_cast<std::uint32_t>(std::stoul(given["connections"])),
               .allowed_hosts = given.contains("allow") ? std::vector{given["allow"]}
                                                        : std::vector<std::string>()});
  api.expose<Deposit, GetId, Quote, Note, Repeat>(accounts);
  api.expose<Withdraw>(accounts, {.requires_key = true});
  api.expose<Wait>(waiters, {.is_event_sourced = false, .deadline = 3s});
  if (given.contains("books")) {
    api.expose<adapted::Place, adapted::Find, Bid>(
        books, {.applies_defaults = given.contains("defaults")});
  }
  if (given.contains("boards")) {
    boards_test::expose(api);
  }
  if (given.contains("shelves")) {
    expose_shelves(api);
  }
  if (given.contains("prices")) {
    api.expose<SetPrice, SetStock>(casty::entity_type<Article>("articles"),
                                   {.applies_defaults = true});
  }
  if (given.contains("tallies")) {
    const auto tallies = spawn_tallies(casty::node_of(system));
    if (given["tallies"] == "exposed") {
      api.expose<Tally>(tallies, {.is_event_sourced = false});
    }
  }
  require_refusal(casty::errc::name_taken, [&] { api.expose<Hidden, Deposit>(accounts); });
  require_refusal(casty::errc::bad_argument,
                  [&] { api.expose<Hidden>(accounts, {.is_event_sourced = false}); });
  require_refusal(casty::errc::unavailable,
                  [&] { const casty::http_gateway second(system, {.port = api.port()}); });
  std::cout << api.port() << '\n' << std::flush;
  return system.run_until_signal() ? 0 : 1;
}

int run(const std::vector<std::string>& words) {
  std::map<std::string, std::string> given;
  for (const std::string& each : words) {
    given[each.substr(0, each.find('='))] = each.substr(each.find('=') + 1);
  }
  const auto config = casty::load_config(words.at(0));
  if (given.contains("client")) {
    casty::cluster_client client(config);
    return serve(client, client.sharded<Wait>("waiters").get(), given);
  }
  casty::clustered_actor_system node(casty::cluster_options_of(config));
  node.host(accounts, account(), {.num_shards = 6});
  if (given.contains("books")) {
    node.host(books, book(), {.num_shards = 1});
  }
  if (given.contains("boards")) {
    boards_test::host(node);
  }
  if (given.contains("shelves")) {
    node.host(shelves_test::shelves, shelves_test::shelf(), {.num_shards = 1});
  }
  given.emplace("waiters", "waiters");
  const auto waiters = node.spawn(behaviors::sharded(waiter, {.num_shards = 3}), given["waiters"]);
  if (given.contains("started")) {
    node.started();
  }
  return serve(node, waiters, given);
}

}  // namespace gateway_test

int main(int count, char** words) try {
  return gateway_test::run({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
