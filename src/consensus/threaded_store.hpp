/// @file
/// Executes the requests to a store on a thread of their own, so that the event loop never waits.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "consensus/log_store.hpp"
#include "net/transport/blocking_thread.hpp"

namespace casty::consensus {

/// Its end waits for the open requests.
class threaded_store final : public log_store {
 public:
  threaded_store(std::unique_ptr<store_client> client, net::transport& transport)
      : client_(std::move(client)), thread_(transport, "casty-agreedlog") {}

  void send(store_request request, std::function<void(const store_reply&)> done) override {
    const auto reply = std::make_shared<store_reply>();
    thread_.run(
        [client = client_, reply, request = std::move(request)] {
          try {
            *reply = client->execute(request);
          } catch (const std::exception& failed) {
            reply->failure = in_one_line(failed.what());
          }
        },
        [reply, done = std::move(done)] { done(*reply); });
  }

 private:
  // libpq puts its hints on further lines, behind a tab.
  [[nodiscard]] static std::string in_one_line(std::string text) {
    for (auto at = text.find("\n\t"); at != std::string::npos; at = text.find("\n\t", at)) {
      text.replace(at, 2, ". ");
    }
    return text;
  }

  std::shared_ptr<store_client> client_;
  net::blocking_thread thread_;
};

}  // namespace casty::consensus
