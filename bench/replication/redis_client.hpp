/// @file
/// Increments keys of Redis, and waits until a replica has each increment.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>

#include "replication/connections.hpp"

namespace bench {

/// `WAIT` blocks its connection, so each slot has its own.
class redis_client {
 public:
  /// @param waits_for_disk  The primary and a replica must have synced their append-only files.
  redis_client(const std::string& address, std::size_t slots, bool waits_for_disk)
      : connections_(address, slots),
        reply_lines_(waits_for_disk ? 5 : 2),
        waits_("*3\r\n" + bulk("WAIT") + bulk("1") + bulk("60000")) {
    // `WAIT` stays in front. With `WAITAOF` alone, a replica may report its sync a second late.
    if (waits_for_disk) {
      waits_ += "*4\r\n" + bulk("WAITAOF") + bulk("1") + bulk("1") + bulk("60000");
    }
  }

  void write(std::size_t slot, const std::string& key) {
    connections_.write(slot, "*2\r\n$4\r\nINCR\r\n");
    connections_.write(slot, bulk(key));
    connections_.write(slot, waits_);
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::milliseconds timeout, Ended ended) {
    return connections_.exchange(timeout, [&](std::size_t slot, std::string_view input) {
      if (input.find('-') != std::string_view::npos) {
        throw std::runtime_error("Redis has replied " + std::string(input));
      }
      if (std::ranges::count(input, '\n') < reply_lines_) {
        return std::size_t{0};
      }
      // The numbers are the new value, and counts of copies.
      ended(slot, input.find(":0\r") == std::string_view::npos);
      return input.size();
    });
  }

 private:
  static std::string bulk(const std::string& word) {
    return '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }

  connections connections_;
  std::ptrdiff_t reply_lines_;
  std::string waits_;
};

}  // namespace bench
