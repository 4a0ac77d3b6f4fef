/// @file
/// The attempts of the deliveries of one shard. Senders repeat them, so it may drop any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "persistence/messages/wake_host.hpp"

namespace casty::sharding {

/// Limits the open attempts for each receiver, so that many senders cannot overload it. No I/O.
class courier {
 public:
  struct attempt {
    std::string sender;
    detail::stored_delivery delivery;
  };
  enum class ending : std::uint8_t { applied, poison, not_reached };

  /// Returns the attempt if it begins now.
  [[nodiscard]] std::optional<attempt> add(attempt&& added);
  /// Returns the attempt that begins in place of this one. `ended` need not have its message.
  [[nodiscard]] std::optional<attempt> end(const attempt& ended, ending kind);

  /// The delivery has left its outbox without a receipt. An open attempt may still be applied.
  void drop(const std::string& sender, const detail::delivery_number& number);

  /// The deliveries whose receivers have refused them.
  [[nodiscard]] std::size_t poison() const noexcept { return poison_.size(); }
  /// The sender of one of them, or an empty text.
  [[nodiscard]] std::string poison_sender() const {
    return poison_.empty() ? std::string() : poison_.begin()->first;
  }

 private:
  using delivery_key = std::pair<std::string, detail::delivery_number>;
  struct receiver {
    std::size_t open = 0;
    std::list<attempt> waiting = {};
  };

  std::map<std::pair<std::string, std::string>, receiver> receivers_;
  std::set<delivery_key> known_;  // open or waiting
  std::set<delivery_key> poison_;
  std::size_t waiting_bytes_ = 0;
};

}  // namespace casty::sharding
