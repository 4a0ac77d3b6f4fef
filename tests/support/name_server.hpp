/// @file
/// A name server for one transport. It replies about the names that a test has given it, and never
/// about others.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "net/transport/name_resolver.hpp"

namespace support {

class name_server {
 public:
  name_server() = default;
  name_server(const name_server&) = delete;
  name_server& operator=(const name_server&) = delete;
  ~name_server() { silence_->set_value(); }

  void set(const std::string& address, std::vector<std::string> addresses) {
    const std::lock_guard lock(replies_->mutex);
    replies_->known.insert_or_assign(address, std::move(addresses));
  }
  void forget_all() {
    const std::lock_guard lock(replies_->mutex);
    replies_->known.clear();
  }
  /// The threads of `name_resolver` may outlive this object.
  [[nodiscard]] casty::net::name_lookup look_up() const {
    return
        [replies = replies_, ended = silence_->get_future().share()](const std::string& address) {
          {
            const std::lock_guard lock(replies->mutex);
            if (const auto found = replies->known.find(address); found != replies->known.end()) {
              return found->second;
            }
          }
          ended.wait();
          throw casty::error(casty::errc::unavailable, "the test has ended");
        };
  }

 private:
  struct table {
    std::mutex mutex;
    std::map<std::string, std::vector<std::string>> known;
  };

  std::shared_ptr<table> replies_ = std::make_shared<table>();
  std::shared_ptr<std::promise<void>> silence_ = std::make_shared<std::promise<void>>();
};

}  // namespace support
