/// @file
/// Increments or sets keys of Redis, or appends events to them, and waits until a replica has each
/// write. Or publishes to three subscribers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/connections.hpp"
#include "replication/load.hpp"

namespace bench {

/// `WAIT` blocks its connection. So only the slots of one pipeline share a connection, and a
/// `WAIT`.
class redis_client {
 public:
  /// @param waits_for_disk  The primary and a replica must have synced their append-only files.
  redis_client(const std::string& address, const load_plan& plan, bool waits_for_disk)
      : pipeline_(plan.pipeline),
        open_((plan.in_flight + pipeline_ - 1) / pipeline_),
        subscribers_(plan.prefix == "topic" ? 3 : 0),
        connections_(address, open_.size() + subscribers_),
        sets_(plan.prefix == "put"),
        event_(plan.bytes == 0 ? "" : bulk(std::string(plan.bytes, 'x'))),
        wait_lines_(waits_for_disk ? 4 : 1),
        waits_("*3\r\n" + bulk("WAIT") + bulk("1") + bulk("60000")) {
    // `WAIT` stays in front. With `WAITAOF` alone, a replica may report its sync a second late.
    if (waits_for_disk) {
      waits_ += "*4\r\n" + bulk("WAITAOF") + bulk("1") + bulk("1") + bulk("60000");
    }
    if (subscribers_ != 0) {
      subscribe();
    }
  }

  void write(std::size_t slot, const std::string& key) {
    const std::size_t connection = slot / pipeline_;
    if (open_[connection]++ == 0) {
      without_wait_.push_back(connection);
    }
    if (subscribers_ != 0) {
      connections_.write(connection, "*3\r\n$7\r\nPUBLISH\r\n$5\r\ntopic\r\n$8\r\n12345678\r\n");
      return;
    }
    if (!event_.empty()) {
      connections_.write(connection, "*3\r\n$5\r\nRPUSH\r\n" + bulk(key) + event_);
      return;
    }
    connections_.write(connection, sets_ ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$4\r\nINCR\r\n");
    connections_.write(connection, bulk(key));
    if (sets_) {
      connections_.write(connection, "$8\r\n12345678\r\n");
    }
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::nanoseconds timeout, Ended ended) {
    for (const std::size_t each : without_wait_) {
      connections_.write(each, waits_);
    }
    without_wait_.clear();
    return connections_.exchange(timeout, [&](std::size_t connection, std::string_view input) {
      if (connection >= open_.size()) {
        return input.size();
      }
      if (input.find('-') != std::string_view::npos) {
        throw std::runtime_error("Redis has replied " + std::string(input));
      }
      if (std::cmp_less(std::ranges::count(input, '\n'), open_[connection] + wait_lines_)) {
        return std::size_t{0};
      }
      // The numbers are new values, and counts of copies or subscribers.
      const bool is_acknowledged = input.find(":0\r") == std::string_view::npos;
      const std::size_t count = std::exchange(open_[connection], 0);
      for (std::size_t at = 0; at < count; ++at) {
        ended((connection * pipeline_) + at, is_acknowledged);
      }
      return input.size();
    });
  }

 private:
  // Redis stores no messages, so a publisher does not wait for replicas.
  void subscribe() {
    waits_.clear();
    wait_lines_ = 0;
    for (std::size_t at = 0; at < subscribers_; ++at) {
      connections_.write(open_.size() + at, "*2\r\n" + bulk("SUBSCRIBE") + bulk("topic"));
      connections_.exchange(silence_max,
                            [](std::size_t, std::string_view input) { return input.size(); });
    }
  }

  static std::string bulk(const std::string& word) {
    return '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }

  std::size_t pipeline_;
  std::vector<std::size_t> open_;  // writes, by connection
  std::vector<std::size_t> without_wait_;
  std::size_t subscribers_;  // they have the last connections
  connections connections_;
  bool sets_;
  std::string event_;
  std::size_t wait_lines_;
  std::string waits_;
};

}  // namespace bench
