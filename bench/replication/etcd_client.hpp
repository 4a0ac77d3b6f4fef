/// @file
/// Calls etcd: gRPC on one HTTP/2 connection, with a stream for each call.
#pragma once

#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "replication/connections.hpp"

namespace bench {

/// Ignores the server's flow control, because the open calls never fill its window of 64 KiB.
class etcd_client {
 public:
  /// @param operation  "get" reads linearizably, "lock" takes and releases a lock; others put.
  etcd_client(const std::string& address, std::string operation)
      : connection_(address, 1), operation_(std::move(operation)) {
    connection_.write(0, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    write_frame(frame_type::settings, 0, 0, "");
    write_frame(frame_type::window_update, 0, 0, network_order(reply_bytes_max, 4));
  }

  /// @param key  Less than 128 bytes.
  void write(std::size_t slot, const std::string& key) {
    if (operation_ == "get") {
      begin({slot}, "/etcdserverpb.KV/Range", text_field(1, "put" + key.substr(key.find(':'))));
    } else if (operation_ != "lock") {
      begin({slot}, "/etcdserverpb.KV/Put", text_field(1, key) + text_field(2, "12345678"));
    } else if (leases_.try_emplace(slot, first_lease_ + slot).second) {
      begin({slot, step::lease}, "/etcdserverpb.Lease/LeaseGrant",
            number_field(1, 600) + number_field(2, leases_[slot]));
    } else {
      lock(slot);
    }
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::nanoseconds timeout, Ended ended) {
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
  enum class step : std::uint8_t { last, lease, lock };
  struct call {
    std::size_t slot = 0;
    step purpose = step::last;
    bool has_reply = false;  // a call that fails gets headers only
  };

  static constexpr std::size_t head_bytes = 9;
  static constexpr std::uint8_t end_stream = 1;
  static constexpr std::uint8_t acknowledgement = 1;
  static constexpr std::uint8_t end_headers = 4;
  static constexpr std::size_t reply_bytes_max = 2'000'000'000;

  // HPACK: `POST` and `http` are in the static table. The first call adds four headers to the
  // dynamic table, where they have the indexes 65 to 62.
  std::string headers_for(std::string_view path) {
    if (path == first_path_) {
      return "\x83\x86\xc1\xc0\xbf\xbe";
    }
    if (!first_path_.empty()) {  // a literal with the name at index 4, which is not stored
      return "\x83\x86\x04" + with_size(path) + "\xc0\xbf\xbe";
    }
    first_path_ = path;
    const auto header = [](std::string_view name, std::string_view value) {
      return '\x40' + with_size(name) + with_size(value);
    };
    return "\x83\x86" + header(":path", path) + header(":authority", "localhost") +
           header("content-type", "application/grpc") + header("te", "trailers");
  }

  // Fields of Protocol Buffers.
  static std::string text_field(unsigned field, std::string_view text) {
    return static_cast<char>((field << 3U) | 2U) + with_size(text);
  }
  static std::string number_field(unsigned field, std::uint64_t value) {
    std::string bytes(1, static_cast<char>(field << 3U));
    for (; value >= 0x80; value >>= 7U) {
      bytes += static_cast<char>(value | 0x80U);
    }
    return bytes += static_cast<char>(value);
  }

  void begin(const call& begun, std::string_view path, const std::string& request) {
    const std::uint32_t stream = std::exchange(next_stream_, next_stream_ + 2);
    calls_[stream] = begun;
    write_frame(frame_type::headers, end_headers, stream, headers_for(path));
    write_frame(frame_type::data, end_stream, stream,
                '\0' + network_order(request.size(), 4) + request);
  }
  void lock(std::size_t slot) {
    begin({slot, step::lock}, "/v3lockpb.Lock/Lock",
          text_field(1, "lock") + number_field(2, leases_[slot]));
  }
  // The key of a holder is the name of the lock, and its lease in hexadecimal.
  void unlock(std::size_t slot) {
    std::array<char, 16> digits = {};
    char* const end = std::to_chars(digits.begin(), digits.end(), leases_[slot], 16).ptr;
    begin({slot}, "/v3lockpb.Lock/Unlock",
          text_field(1, "lock/" + std::string(digits.data(), end)));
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
        if (!closed.has_reply || closed.purpose == step::last) {
          ended(closed.slot, closed.has_reply);
        } else {
          closed.purpose == step::lease ? lock(closed.slot) : unlock(closed.slot);
        }
      }
    }
  }

  connections connection_;
  std::string operation_;
  std::string first_path_;
  // Each client has its own leases.
  std::uint64_t first_lease_ =
      static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
  std::unordered_map<std::size_t, std::uint64_t> leases_;  // by slot
  std::unordered_map<std::uint32_t, call> calls_;
  std::uint32_t next_stream_ = 1;
};

}  // namespace bench
