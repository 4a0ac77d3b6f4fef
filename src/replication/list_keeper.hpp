/// @file
/// Keeps the store list in this node's file up to date. After a restart of all nodes without
/// `data_dir`, the list names the files for which the shards must wait.
#pragma once

#include <cstdint>

#include "replication/stream_context.hpp"

namespace casty::replication {

class list_keeper {
 public:
  explicit list_keeper(stream_context& context) noexcept : context_(&context) {}

  /// The store was opened.
  void reset(streams::store_list stored);
  /// Call it after each change of the view, before the streams get it.
  void review();

 private:
  stream_context* context_;
  streams::store_list stored_;
  std::uint64_t cluster_id_ = 0;  // which has `stream_context::inherited_list`
};

}  // namespace casty::replication
