/// @file
/// Finds out whether the import for which `awaits_import` was set has finished.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "cluster/services/store_record.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

struct released_parts {
  std::uint32_t count = 0;  // of all parts of the type
  shard_bits bits = {};
};

/// An import releases no part before it has verified all types. It counts as finished when it has
/// released *all* parts of some type: a single part may be in a file that an operator has forgotten
/// to empty. Members publish the released parts that they have read or heard of.
///
/// @thread  Any, except for the functions of `cluster_service`.
class import_watch final : public cluster_service {
 public:
  import_watch(net::transport& transport, service_host& host) noexcept
      : transport_(transport), host_(host) {}

  [[nodiscard]] bool has_finished() const noexcept { return has_finished_; }
  void add(const std::string& type, released_parts released);

  // cluster_service
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void member_ended(const member_ending& ending) override;

 private:
  using parts_by_type = std::map<std::string, released_parts>;

  void merge(const std::string& type, const released_parts& released);

  net::transport& transport_;
  service_host& host_;
  parts_by_type released_;
  std::atomic<bool> has_finished_ = false;
};

}  // namespace casty::cluster
