/// @file
/// The common part of a sink and a reader: an actor, one wait, the failure, and the metrics.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "casty/sources/pending_step.hpp"
#include "runtime/system/engine.hpp"
#include "sources/owned_streams.hpp"

namespace casty::detail {

/// A side is open until its stream is complete or broken, and at most until its actor stops. So the
/// system exists while the side is open and `mutex_` is held.
///
/// @thread  Its user, its actor, and the thread that completes a pull.
class source_side : public std::enable_shared_from_this<source_side> {
 public:
  using behavior_maker = behavior_base (*)(const std::shared_ptr<source_side>&);

  source_side(system_services& system, source_counts& counts) noexcept;
  source_side(const source_side&) = delete;
  source_side& operator=(const source_side&) = delete;
  virtual ~source_side() = default;

  /// Spawns the actor. Its path begins with the path of the caller, so waits can name the caller.
  void spawn(behavior_maker make, std::string_view name);
  [[nodiscard]] const actor_handle& actor() const noexcept { return actor_; }

  /// See `source_step`.
  [[nodiscard]] virtual ask_state* begin_wait(const source_step& step) = 0;
  virtual void end_wait(source_goal goal, errc outcome) = 0;
  /// The user has destroyed the sink or reader.
  virtual void release() noexcept = 0;
  /// Comes before `release`. The rest of the stream keeps no actor from stopping.
  void disown() noexcept { owner_.reset(); }
  /// Breaks the stream, and stops the actor. False if the side was not open.
  bool interrupt(errc code, std::string_view reason);
  /// The actor has stopped, and the side is not open any more.
  virtual void on_stop() noexcept {}

  /// If `awaited` is a wait of a sink that has lasted for `seconds_min`, the number of the local
  /// actor that has requested the last batch. Otherwise 0.
  /// @thread  The waiting actor's.
  [[nodiscard]] static std::uint64_t blocker_of(const ask_state* awaited, double seconds_min);

 protected:
  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }

  // The following functions need the mutex.
  [[nodiscard]] bool is_open() const noexcept { return system_ != nullptr; }
  [[nodiscard]] ask_state* open_future(const reply_operations& operations, duration timeout);
  [[nodiscard]] ask_state* open_wait(std::string name, duration timeout);
  [[nodiscard]] node_link* node() const noexcept { return system_->node.load(); }
  void wake() noexcept { waiter_ = ignored; }
  void set_blocker(std::uint64_t number) noexcept { blocker_ = number; }
  void count_elements(std::size_t count) noexcept { counts_->elements += count; }
  /// Has no effect unless the side is open. With `errc{}`, the stream is complete.
  void finish(errc code, std::string_view reason = {}) noexcept;
  void throw_if_broken() const;
  /// For a wait that has ended before its goal.
  [[noreturn]] void throw_unreached(errc outcome) const;

 private:
  std::mutex mutex_;
  system_services* system_;  // null: not open
  source_counts* counts_;
  actor_handle actor_;
  // Dropping it ends the wait. A reply could be deferred, or become a dead letter.
  reply_to<bool> waiter_ = ignored;
  std::string wait_name_;
  duration waits_since_ = {};
  std::uint64_t blocker_ = 0;
  std::optional<error> failure_;
  std::optional<owned_stream> owner_;  // only the user has access, without the mutex
};

}  // namespace casty::detail
