/// @file
/// The entities of a shard that cannot start. Until the next attempt, their asks fail at once, and
/// their other messages wait. No actor exists meanwhile, so they do not delay a hand-off.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"

namespace casty::sharding {

class failed_entities {
 public:
  explicit failed_entities(shard_host& host) noexcept : host_(host) {}

  /// @param reason  For its asks, like `text`.
  void add(const std::string& id, unsigned failed_starts, dead_letter_reason reason,
           std::string text);
  /// Whether the next attempt is not due yet.
  [[nodiscard]] bool backs_off(const std::string& id) const;
  /// Fails an ask to an entity that backs off.
  void refuse(shard_parcel& ask) const;
  /// The entity starts. Returns how many of its last starts have failed.
  [[nodiscard]] unsigned take(const std::string& id);
  /// For `shard_timer::failed_starts`. Returns the entities whose next attempt has become due.
  [[nodiscard]] std::vector<std::string> tick();
  void clear() noexcept { failed_.clear(); }

 private:
  struct failure {
    unsigned failed_starts = 0;
    dead_letter_reason reason = dead_letter_reason::start_failed;
    int ticks_left = 0;  // until the next attempt; then negative, until the failure is forgotten
    std::string text = {};
  };

  shard_host& host_;
  std::map<std::string, failure> failed_;
};

}  // namespace casty::sharding
