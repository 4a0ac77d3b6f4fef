/// @file
/// `memory_streams`: the stream stores of a journal in memory.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "persistence/streams/kept_streams.hpp"

namespace casty::streams {

/// A base of the journal. Each node that opens a type gets a separate store.
///
/// @thread  Any.
class memory_streams : public stream_source, public std::enable_shared_from_this<memory_streams> {
 public:
  [[nodiscard]] store_medium medium() const noexcept final { return store_medium::memory; }
  [[nodiscard]] std::shared_ptr<stream_store> open(std::string_view type,
                                                   std::uint32_t num_shards) final;

  /// The stores of a type, in use or not, from the oldest. They live as long as the journal. Read
  /// them only while no other thread writes to them.
  [[nodiscard]] std::vector<const kept_streams*> stores(std::string_view type) const;
  /// True if the entity has or had events outside of streams.
  [[nodiscard]] virtual bool has_plain_events(std::string_view entity) = 0;

 protected:
  ~memory_streams() = default;

 private:
  class opened_store;
  struct entry {
    kept_streams data;
    bool is_in_use = false;  // then only its user accesses `data`
  };

  mutable std::mutex entries_mutex_;
  std::list<entry> entries_;
};

}  // namespace casty::streams
