/// @file
/// Sends deposits with idempotency keys to HTTP/1.1 servers, over a connection for each slot.
#pragma once

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>

#include "replication/connections.hpp"
#include "replication/load.hpp"

namespace bench {

/// Deposits are numbered from the `first_key` of the plan. The number determines the idempotency
/// key and the note, so a load that runs twice over its keys in turn consists of retries.
class http_client {
 public:
  http_client(const std::string& addresses, const load_plan& plan)
      : connections_(addresses, plan.in_flight), number_(plan.first_key), note_(plan.bytes, ' ') {}

  void write(std::size_t slot, const std::string& account) {
    // Random letters, so that a store which compresses gains as little as with real data.
    std::minstd_rand random(++number_);
    std::ranges::generate(note_, [&random] { return static_cast<char>('a' + (random() % 26)); });
    const std::string body = R"({"note":")" + note_ + "\"}";
    connections_.write(slot, "POST /accounts/" + account +
                                 "/Deposit HTTP/1.1\r\nHost: localhost\r\n"
                                 "Content-Type: application/json\r\nIdempotency-Key: deposit-" +
                                 std::to_string(number_) + "\r\nContent-Length: " +
                                 std::to_string(body.size()) + "\r\n\r\n" + body);
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::nanoseconds timeout, Ended ended) {
    return connections_.exchange(timeout, [&](std::size_t slot, std::string_view input) {
      if (!is_complete(input)) {
        return std::size_t{0};
      }
      const bool is_acknowledged = input.starts_with("HTTP/1.1 200 ");
      if (!is_acknowledged) {
        std::cerr << input << '\n';
      }
      ended(slot, is_acknowledged);
      return input.size();
    });
  }

 private:
  [[nodiscard]] static bool is_complete(std::string_view response) {
    constexpr std::string_view blank_line = "\r\n\r\n";
    constexpr std::string_view length_field = "\r\ncontent-length:";
    const std::size_t head_size = response.find(blank_line);
    if (head_size == std::string_view::npos) {
      return false;
    }
    std::string head(response.substr(0, head_size));
    std::ranges::transform(head, head.begin(), [](unsigned char each) {
      return static_cast<char>(std::tolower(each));
    });
    const std::size_t at = head.find(length_field);
    if (at == std::string::npos) {
      throw std::runtime_error("a response does not have a Content-Length: " + head);
    }
    const std::size_t body_size = std::stoul(head.substr(at + length_field.size()));
    return response.size() >= head_size + blank_line.size() + body_size;
  }

  connections connections_;
  std::uint64_t number_;  // of the last deposit
  std::string note_;
};

}  // namespace bench
