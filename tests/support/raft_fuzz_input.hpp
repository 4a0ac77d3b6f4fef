/// @file
/// Creates numbers and messages from the input of a fuzzer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "consensus/raft_types.hpp"

namespace support {

namespace consensus = casty::consensus;

class raft_fuzz_input {
 public:
  raft_fuzz_input(const std::uint8_t* data, std::size_t size) : left_(data, size) {}

  [[nodiscard]] bool is_empty() const { return left_.empty(); }
  std::uint8_t byte() {
    const std::uint8_t next = left_.empty() ? 0 : left_.front();
    left_ = left_.subspan(left_.empty() ? 0 : 1);
    return next;
  }
  /// Returns small numbers in most cases, so that equal numbers occur often.
  std::uint64_t number() {
    const std::uint8_t next = byte();
    if (next < 0xF0) {
      return next % 16;
    }
    std::uint64_t large = 0;
    for (int count = 0; count < 8; ++count) {
      large = large << 8 | byte();
    }
    return large;
  }
  casty::duration time() { return casty::duration::milliseconds(100 * byte()); }

  /// Any message that the codec could have read.
  consensus::raft_message message(consensus::log_id to) {
    consensus::raft_message made{number(), to, number(), {}};
    switch (byte() % std::variant_size_v<decltype(made.content)>) {
      case 0:
        made.content = consensus::vote_request{number(), number(), flag(), flag()};
        break;
      case 1:
        made.content = consensus::vote_reply{flag(), flag()};
        break;
      case 2: {
        consensus::append_request request{number(), number(), number(), time(), {}};
        for (std::uint64_t index = request.previous_index + 1, count = byte() % 4; count > 0;
             --count, ++index) {
          request.entries.push_back(entry(flag() ? index : number()));
        }
        made.content = std::move(request);
        break;
      }
      case 3:
        made.content = consensus::append_reply{flag(), number(), time()};
        break;
      case 4:
        made.content = consensus::install_request{number(),
                                                  number(),
                                                  voters(),
                                                  number(),
                                                  number(),
                                                  number(),
                                                  std::vector<std::byte>(byte() % 8),
                                                  time()};
        break;
      case 5:
        made.content = consensus::install_reply{number(), number(), flag(), time()};
        break;
      case 6:
        made.content = consensus::campaign_now{number(), number()};
        break;
      case 7:
        made.content = consensus::forwarded_command{number(), data()};
        break;
      default:
        made.content = consensus::refused_command{number()};
    }
    return made;
  }

 private:
  bool flag() { return byte() % 2 != 0; }
  consensus::shared_bytes data() {
    return std::make_shared<const std::vector<std::byte>>(byte() % 8);
  }
  consensus::log_ids voters() {
    consensus::log_ids ids(byte() % 4);
    for (consensus::log_id& each : ids) {
      each = number();
    }
    return ids;
  }
  consensus::entry entry(std::uint64_t index) {
    consensus::entry made{.index = index, .term = number()};
    made.kind = static_cast<consensus::entry_kind>(byte() % 3);
    made.proposer = number();
    made.request = number();
    made.data = made.kind == consensus::entry_kind::command ? data() : nullptr;
    made.voters = made.kind == consensus::entry_kind::voters ? voters() : consensus::log_ids();
    return made;
  }

  std::span<const std::uint8_t> left_;
};

}  // namespace support
