// A node of a payment service, whose orders call a bank on the loopback. It prints the port of its
// gateway, and runs until a signal.
//
// usage: call_runner_node CONFIG BANK_PORT TIMEOUT_SECONDS AT_ONCE ABANDONED_MAX
#include "casty/persistence/calls.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

namespace payments {

// clang-format off
struct Charge { std::string order; using reply = casty::done; };
struct Receipt { std::string order; using reply = casty::done; };  // has no `unanswered`

using Outcomes = std::vector<std::string>;
struct Pay { std::optional<std::chrono::seconds> limit; casty::reply_to<casty::done> reply_to; };
struct Confirm { casty::reply_to<casty::done> reply_to; };
struct GetOutcomes { casty::reply_to<Outcomes> reply_to; };
struct Order : casty::protocol<Pay, Confirm, GetOutcomes, casty::answered<Charge>,
                               casty::unanswered<Charge>, casty::answered<Receipt>> {};
struct Ended { std::string outcome; };
struct OrderState { Outcomes outcomes; };
// clang-format on

constexpr casty::entity_type<Order> orders("orders");
using context = casty::entity_context<Order, Ended>;

// Sends one line, and waits for one byte. It has no timeout, so that the bank can make it hang.
void ask_bank(std::uint16_t port, const std::string& line) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int link = socket(AF_INET, SOCK_STREAM, 0);
  char reply = 0;
  const bool has_reply =
      connect(link, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      send(link, line.data(), line.size(), MSG_NOSIGNAL) > 0 && recv(link, &reply, 1, 0) == 1;
  close(link);
  if (!has_reply) {
    throw std::runtime_error("the bank has closed the connection");
  }
}

casty::entity_behavior<Order> order(std::uint16_t bank_port, const casty::call_options& options) {
  const auto pay = [](context& ctx, const Pay& m) {
    if (m.limit) {
      ctx.call(Charge{ctx.id()}, *m.limit);
    } else {
      ctx.call(Charge{ctx.id()});
    }
  };
  const auto performer = [bank_port](const auto& call, const std::string& key) {
    ask_bank(bank_port, call.order + ' ' + key + '\n');
  };
  return casty::behaviors::entity(
      OrderState{}, casty::on_event<Ended>([](OrderState& s, const Ended& e) {
        s.outcomes.push_back(e.outcome);
      }),
      casty::on_command<Order>(
          pay, [](context& ctx, const Confirm& /*m*/) { ctx.call(Receipt{ctx.id()}); },
          [](const OrderState& s, const GetOutcomes& /*m*/) { return s.outcomes; },
          [](context& ctx, const casty::answered<Charge>& /*m*/) { ctx.persist(Ended{"paid"}); },
          [](context& ctx, const casty::unanswered<Charge>& /*m*/) {
            ctx.persist(Ended{"unanswered"});
          },
          [](context& ctx, const casty::answered<Receipt>& /*m*/) { ctx.persist(Ended{"sent"}); }),
      casty::perform<Charge>(performer, options), casty::perform<Receipt>(performer, options));
}

int run(const std::vector<std::string>& words) {
  const auto number = [&](std::size_t at) {
    return static_cast<std::uint16_t>(std::stoul(words.at(at)));
  };
  const casty::call_options options = {
      .at_once = number(3), .timeout = std::chrono::seconds(number(2)), .abandoned_max = number(4)};
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(words.at(0))));
  node.host(orders, order(number(1), options), {.num_shards = 12});
  casty::http_gateway api(node, {});
  api.expose<Pay, Confirm, GetOutcomes>(orders);
  std::cout << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

}  // namespace payments

int main(int count, char** words) try {
  return payments::run({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
