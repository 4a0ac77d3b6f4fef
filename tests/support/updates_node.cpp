// An HTTP service on replicated entities, for sharded_updates.py. It serves /ACTION/ACCOUNT on the
// port after that of its node.
//
//     updates_node ADDRESS FILE SEED...
#include <cstdint>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "../../examples/http_server.hpp"
#include "support/updates_bank.hpp"

namespace {

asio::awaitable<response> respond(const updates::bank& bank, std::string target) {
  const auto ready = std::make_shared<asio::steady_timer>(co_await asio::this_coro::executor,
                                                          asio::steady_timer::time_point::max());
  response reply;
  const std::size_t slash = target.find('/', 1);
  bank.serve(target.substr(1, slash - 1), target.substr(slash + 1),
             [ready, &reply](std::string text) {
               reply.result(text.starts_with("casty:") ? http::status::service_unavailable
                                                       : http::status::ok);
               reply.body() = std::move(text);
               asio::post(ready->get_executor(), [ready] { ready->cancel(); });
             });
  boost::system::error_code canceled;
  co_await ready->async_wait(asio::redirect_error(asio::use_awaitable, canceled));
  co_return reply;
}

int run(const std::vector<std::string>& words) {
  const std::string host = words.at(1).substr(0, words[1].find(':'));
  const auto port = static_cast<std::uint16_t>(std::stoi(words[1].substr(host.size() + 1)));
  casty::clustered_actor_system node({.name = "bank",
                                      .host = host,
                                      .port = port,
                                      .seed_nodes = {words.begin() + 3, words.end()},
                                      .version = updates::version_of_build()});
  const updates::bank bank = updates::open_bank(node, words.at(2));
  http_server server(
      {asio::ip::make_address(host), static_cast<std::uint16_t>(port + 1)},
      [&bank](const request& asked) { return respond(bank, std::string(asked.target())); });
  const auto hook = node.before_termination(
      "http", [&](casty::termination_hold hold) { server.close_and_drain(std::move(hold)); });
  return node.run_until_signal() ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  try {
    return run({words, words + count});
  } catch (const std::exception& failed) {
    (void)std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
