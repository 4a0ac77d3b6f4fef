/// @file
/// Runs a `part_operation` on the journal of a part.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "persistence/store_requests.hpp"
#include "sharding/storage/part_messages.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// All functions throw `casty::error`. Writes need no admission: each one is conditional, or has no
/// effect on later events.
class part_operations {
 public:
  /// @throws  With unavailable if the part is a stream that this node does not own.
  part_operations(detail::cell* self, const type_storage& type, std::uint32_t part);

  [[nodiscard]] const journal& store() const noexcept { return store_; }
  [[nodiscard]] task<part_values> run(part_operation operation, part_values arguments);

 private:
  [[nodiscard]] task<part_values> list(detail::list_request request);
  [[nodiscard]] task<event_stream_page> read_page(std::uint64_t previous) const;
  [[nodiscard]] task<part_values> read(std::uint64_t previous);
  [[nodiscard]] task<part_values> digest(std::uint64_t previous);
  [[nodiscard]] task<part_values> write(std::string records);
  [[nodiscard]] pending<journal_status> begin_write(streams::stream_record& record) const;
  [[nodiscard]] task<void> fill_to(std::string entity, std::uint64_t sequence);
  [[nodiscard]] task<part_values> history(std::string name, std::uint64_t previous,
                                          bool keeps_times);
  [[nodiscard]] task<part_values> last_events(std::vector<std::string> names);
  [[nodiscard]] task<part_values> snapshots(std::vector<std::string> names);
  [[nodiscard]] task<part_values> deletions(std::vector<std::string> names);
  [[nodiscard]] task<part_values> omit_blank(std::vector<std::string> names);
  [[nodiscard]] task<part_values> find_unerased(std::string prefix);

  detail::cell* self_;
  token_ptr token_;  // only for a stream
  journal store_;
};

}  // namespace casty::sharding
