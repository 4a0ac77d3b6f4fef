/// @file
/// Merges the lists of all data shards into one page of `distributed_data::structures`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "casty/ddata/page.hpp"
#include "ddata/client/open_reply.hpp"
#include "ddata/format/messages.hpp"
#include "ddata/format/summary.hpp"

namespace casty::ddata {

class listing {
 public:
  /// A cursor at the end completes the future at once.
  listing(open_reply reply, const page_cursor& cursor, std::uint32_t num_shards);

  /// The request to each shard.
  [[nodiscard]] list_range range() const noexcept { return {after_id_, rows_per_shard_}; }
  /// The reply of the last shard completes the future.
  void add(std::uint32_t shard, const data_replies& replies);
  [[nodiscard]] open_reply& reply() noexcept { return reply_; }

 private:
  void finish();

  open_reply reply_;
  std::string after_id_;
  std::uint32_t rows_per_shard_;
  std::uint32_t missing_;
  std::map<std::string, listed_structure> structures_;
  std::optional<std::string> last_complete_;  // the last id that no shard has left out
};

}  // namespace casty::ddata
