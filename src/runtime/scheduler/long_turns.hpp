/// @file
/// Tells a long handler from a round that was long because its thread did not run.
#pragma once

#include <cstdint>
#include <utility>

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// After a longer round, actors leave at once. Shorter rounds are common while other processes use
/// the same core.
inline constexpr std::int64_t unfair_round_ns = 5'000'000;
/// Other processes rarely take the core for so long.
inline constexpr std::int64_t certainly_long_ns = 10 * unfair_round_ns;

/// The last long rounds of a worker, as far as the same actor has ended them. A round is also long
/// if its thread did not run, but that rarely hits the same actor for long.
class long_round_series {
 public:
  /// True if the actor will probably have another long message.
  [[nodiscard]] bool add(const cell* actor, std::int64_t round_ns) noexcept {
    const bool is_repeated = std::exchange(actor_, actor) == actor;
    total_ns_ = round_ns + (is_repeated ? total_ns_ : 0);
    return is_repeated && total_ns_ >= certainly_long_ns;
  }

 private:
  const cell* actor_ = nullptr;  // to be compared only
  std::int64_t total_ns_ = 0;
};

/// Recognizes a **job**: a type of message that probably takes long for other actors, too.
class job_detector {
 public:
  /// @param type  Of the message that has ended a long round; null after a short round.
  [[nodiscard]] bool is_job(const message_operations* type, std::int64_t round_ns) noexcept {
    const bool is_repeated = std::exchange(last_type_, type) == type;
    if (type != nullptr && (is_repeated || round_ns >= certainly_long_ns)) {
      last_job_ = type;
    }
    return type != nullptr && type == last_job_;
  }

 private:
  const message_operations* last_type_ = nullptr;
  const message_operations* last_job_ = nullptr;  // one long round is enough for it from now on
};

}  // namespace casty::detail
