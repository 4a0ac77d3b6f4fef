/// @file
/// Executes the requests to a store on a thread of their own, so that the event loop never waits.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <utility>

#include "consensus/log_store.hpp"
#include "net/transport/blocking_thread.hpp"

namespace casty::consensus {

/// Its end waits for the open requests.
class threaded_store final : public log_store {
 public:
  threaded_store(std::unique_ptr<store_client> client, net::transport& transport)
      : client_(std::move(client)), thread_(transport) {}

  void send(store_request request, std::function<void(const store_reply&)> done) override {
    const auto reply = std::make_shared<store_reply>();
    thread_.run(
        [this, reply, request = std::move(request)] {
          try {
            *reply = client_->execute(request);
          } catch (const std::exception& failed) {
            reply->failure = failed.what();
          }
        },
        [reply, done = std::move(done)] { done(*reply); });
  }

 private:
  std::unique_ptr<store_client> client_;
  net::blocking_thread thread_;
};

}  // namespace casty::consensus
