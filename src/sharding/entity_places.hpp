/// @file
/// The places of the entities of one type, for the errors of asks to them.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/core/detail/envelope.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty::sharding {

/// @thread  Any.
class entity_places {
 public:
  explicit entity_places(const detail::shard_type_options& type);
  entity_places(const entity_places&) = delete;
  entity_places& operator=(const entity_places&) = delete;
  ~entity_places();

  /// Errors of asks to `actor` name the place of a shard, as long as this object exists.
  ///
  /// @param prefix  Precedes the name of the type.
  void describe(const detail::actor_handle& actor, std::uint32_t shard, const char* prefix);
  /// @param address  Empty: the shard has no owner.
  void set_owner(std::uint32_t shard, const std::string& address);
  void clear_owners();
  [[nodiscard]] std::vector<std::string> owners() const {
    const std::lock_guard lock(mutex_);
    return owners_;
  }
  void set_obstacle(const std::string& obstacle);

 private:
  [[nodiscard]] detail::receiver_text text_of(std::uint32_t shard, const char* prefix) const;

  std::string type_;
  std::vector<std::string> pinned_to_;
  mutable std::mutex mutex_;
  std::vector<detail::actor_handle> described_;
  std::vector<std::string> owners_;
  std::string obstacle_;
};

/// The address of the owner of each shard, or an empty text. The list is empty if this node does
/// not use the type.
[[nodiscard]] std::vector<std::string> owners_of(detail::shard_directory& directory,
                                                 const std::string& type);

/// The shard actor of an entity on this node. Null if the node does not use the type.
[[nodiscard]] detail::actor_handle find_shard_actor(detail::shard_directory& directory,
                                                    const std::string& type, std::string_view id);

}  // namespace casty::sharding
