/// @file
/// Calls `Put` of etcd: gRPC on one HTTP/2 connection, with a stream for each call.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_map>

#include "replication/connections.hpp"

namespace bench {

/// Ignores the server's flow control, because the open calls never fill its window of 64 KiB.
class etcd_client {
 public:
  explicit etcd_client(const std::string& address) : connection_(address, 1) {
    connection_.write(0, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    write_frame(frame_type::settings, 0, 0, "");
    write_frame(frame_type::window_update, 0, 0, network_order(reply_bytes_max, 4));
  }

  /// @param key  Less than 128 bytes.
  void write(std::size_t slot, const std::string& key) {
    const std::uint32_t stream = next_stream_;
    next_stream_ += 2;
    calls_[stream] = {.slot = slot};
    write_frame(frame_type::headers, end_headers, stream,
                stream == 1 ? first_headers() : std::string(later_headers));
    // A PutRequest: the key is field 1, and the value field 2.
    const std::string request = '\x0a' + with_size(key) + '\x12' + with_size("12345678");
    write_frame(frame_type::data, end_stream, stream,
                '\0' + network_order(request.size(), 4) + request);
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::milliseconds timeout, Ended ended) {
    return connection_.exchange(timeout, [&](std::size_t /*connection*/, std::string_view input) {
      std::string_view rest = input;
      while (rest.size() >= head_bytes && rest.size() >= head_bytes + number(rest, 3)) {
        const std::size_t size = number(rest, 3);
        receive({static_cast<frame_type>(rest[3]), (number(rest.substr(4), 1) & end_stream) != 0,
                 number(rest.substr(5), 4), rest.substr(head_bytes, size)},
                ended);
        rest.remove_prefix(head_bytes + size);
      }
      return input.size() - rest.size();
    });
  }

 private:
  enum class frame_type : std::uint8_t {
    data = 0,
    headers = 1,
    reset_stream = 3,
    settings = 4,
    ping = 6,
    go_away = 7,
    window_update = 8,
  };
  struct frame {
    frame_type type;
    bool is_last;  // of its stream; for settings and pings: an acknowledgement
    std::uint32_t stream;
    std::string_view payload;
  };
  struct call {
    std::size_t slot = 0;
    bool has_reply = false;  // a call that fails gets headers only
  };

  static constexpr std::size_t head_bytes = 9;
  static constexpr std::uint8_t end_stream = 1;
  static constexpr std::uint8_t acknowledgement = 1;
  static constexpr std::uint8_t end_headers = 4;
  static constexpr std::size_t reply_bytes_max = 2'000'000'000;

  // HPACK: `POST` and `http` are in the static table. The first call adds four headers to the
  // dynamic table, where they have the indexes 65 to 62.
  static constexpr std::string_view later_headers = "\x83\x86\xc1\xc0\xbf\xbe";
  static std::string first_headers() {
    const auto header = [](std::string_view name, std::string_view value) {
      return '\x40' + with_size(name) + with_size(value);
    };
    return "\x83\x86" + header(":path", "/etcdserverpb.KV/Put") +
           header(":authority", "localhost") + header("content-type", "application/grpc") +
           header("te", "trailers");
  }

  static std::string with_size(std::string_view text) {
    return network_order(text.size(), 1).append(text);
  }
  static std::string network_order(std::size_t value, std::size_t size) {
    std::string bytes;
    while (size-- != 0) {
      bytes += static_cast<char>(value >> (8 * size));
    }
    return bytes;
  }
  static std::uint32_t number(std::string_view bytes, std::size_t size) {
    std::uint32_t value = 0;
    for (const char each : bytes.substr(0, size)) {
      value = value * 256 + static_cast<unsigned char>(each);
    }
    return value;
  }

  void write_frame(frame_type type, std::uint8_t flags, std::uint32_t stream,
                   std::string_view payload) {
    connection_.write(0, network_order(payload.size(), 3) + static_cast<char>(type) +
                             static_cast<char>(flags) + network_order(stream, 4));
    connection_.write(0, payload);
  }

  template <class Ended>
  void receive(const frame& received, Ended& ended) {
    if (received.type == frame_type::go_away) {
      throw std::runtime_error("etcd has ended the connection");
    }
    if (received.type == frame_type::settings && !received.is_last) {
      write_frame(frame_type::settings, acknowledgement, 0, "");
    } else if (received.type == frame_type::ping && !received.is_last) {
      write_frame(frame_type::ping, acknowledgement, 0, received.payload);
    } else if (const auto open = calls_.find(received.stream); open != calls_.end()) {
      open->second.has_reply = open->second.has_reply || received.type == frame_type::data;
      if (received.is_last || received.type == frame_type::reset_stream) {
        const call closed = open->second;
        calls_.erase(open);
        ended(closed.slot, closed.has_reply);
      }
    }
  }

  connections connection_;
  std::unordered_map<std::uint32_t, call> calls_;
  std::uint32_t next_stream_ = 1;
};

}  // namespace bench
