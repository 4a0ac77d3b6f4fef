/// @file
/// A future without a timeout, whose error has the whole text of a failure.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty::archive {

/// Completes such a future. All copies together make one call.
template <class Reply>
class explained_reply {
 public:
  /// @param subject  Follows the word "the" in errors, as in " export".
  explained_reply(detail::system_services* system, std::string_view subject)
      : ask_(detail::open_ask(system, operations, {})),
        reply_(detail::reply_access::make<Reply>(ask_)) {
    detail::describe_request(ask_, subject, text_bytes);
  }

  /// Call it once, first.
  [[nodiscard]] future<Reply> take_future() const {
    return detail::ask_access::make<future<Reply>>(ask_).within(duration::max());
  }
  void complete(const journal_status& status, Reply value) const {
    if (status.failed()) {
      detail::explain_failure(ask_, status.detail);
      detail::reply_access::fail(reply_, status.failure);
    } else {
      reply_.tell(std::move(value));
    }
  }

 private:
  static constexpr std::uint32_t text_bytes = 2 * detail::lookup_target_bytes;
  static constexpr detail::reply_operations operations = [] {
    detail::reply_operations made = detail::reply_operations_of<Reply>;
    made.request = "the";
    made.bytes += text_bytes;
    made.chain = detail::chain_of(made.bytes);
    return made;
  }();

  detail::ask_state* ask_;
  reply_to<Reply> reply_;
};

}  // namespace casty::archive
