/// @file
/// `store_troubles`: decides when a replicator opens its failed store again, and logs the reasons.
#pragma once

#include <cstdint>
#include <string>

#include "replication/stream_context.hpp"

namespace casty::replication {

/// Each failure closes the store. Its next description names the damaged copies, or a new file, so
/// after damage it follows at once. If that description shows nothing, the next one waits as after
/// any other failure. A store whose description fails twice for damage stays closed.
class store_troubles {
 public:
  explicit store_troubles(stream_context& context) noexcept : context_(&context) {}

  /// Call it before `stream_context::store` is cleared.
  void failed(const journal_status& status);
  void opened(const streams::store_description& description);

  [[nodiscard]] bool is_opening_due() const noexcept { return context_->tick == reopen_at_; }
  [[nodiscard]] bool stays_closed() const noexcept { return reopen_at_ == 0; }
  /// Why the store is closed. Empty while it is open.
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }

 private:
  stream_context* context_;
  std::string problem_;
  std::uint64_t reopen_at_ = 0;  // a tick; 0: never
  bool expects_damage_ = false;  // in the next description
  bool has_missed_damage_ = false;
  bool has_refused_description_ = false;
};

}  // namespace casty::replication
