/// @file
/// The reads of projections on this node. Each one goes to the owner of its shard, and is repeated
/// while the shard has no primary.
#pragma once

#include <cstdint>
#include <map>

#include "replication/stream_context.hpp"

namespace casty::replication {

class event_reader {
 public:
  explicit event_reader(stream_context& context) noexcept : context_(&context) {}

  void read(std::uint32_t shard, events_request request, reply_to<event_stream_page> done);
  void receive(std::uint64_t number, event_stream_page&& page);
  void tick();

 private:
  struct open_read {
    std::uint32_t shard;
    events_request request;
    reply_to<event_stream_page> done;
    std::uint64_t deadline;       // a tick
    std::uint64_t repeat_at = 0;  // a tick
  };

  void send(std::uint64_t number, open_read& read);

  stream_context* context_;
  std::map<std::uint64_t, open_read> open_;  // by number
  std::uint64_t last_number_ = 0;
};

}  // namespace casty::replication
