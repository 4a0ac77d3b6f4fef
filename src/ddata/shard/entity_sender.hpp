/// @file
/// Sends the calls of `entity_deliveries` through the shard actors of their entities.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "casty/persistence/detail/stored_message.hpp"
#include "ddata/shard/data_shard.hpp"
#include "ddata/shard/entity_deliveries.hpp"

namespace casty::ddata {

struct delivery_ended {
  std::weak_ptr<const void> sender;
  entity_deliveries::receiver to;
  std::size_t values;
  result<detail::call_result> reply;
};

/// Its calls are futures. An ask of the shard would let a slow entity delay a hand-off.
///
/// @thread  The shard's.
class entity_sender : public std::enable_shared_from_this<entity_sender> {
 public:
  struct origin {
    actor_system* system;
    const shard_settings* settings;
    actor_ref<delivery_ended> shard;
    std::string name;  // unique among all clusters
    std::uint64_t epoch;
  };

  entity_sender(origin from, const feed& source) : from_(std::move(from)), deliveries_(source) {}

  [[nodiscard]] entity_deliveries& deliveries() noexcept { return deliveries_; }
  void send_due();
  void receive(const delivery_ended& ended);

 private:
  void send(entity_deliveries::call&& next, duration deadline);

  origin from_;
  entity_deliveries deliveries_;
};

}  // namespace casty::ddata
