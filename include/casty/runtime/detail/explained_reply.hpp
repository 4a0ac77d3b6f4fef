/// @file
/// A future without a timeout, whose error has the whole text of a failure.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/runtime/ask.hpp"

namespace casty::detail {

/// Writes a text into the block of an ask. Errors contain it after the name of the request. The
/// operations of the ask have `bytes` more for it; a longer text is cut.
void describe_request(ask_state* block, std::string_view text,
                      std::uint32_t bytes = lookup_target_bytes) noexcept;
/// Adds the reason of a failure to that text, as far as it fits. Only the replier may call it,
/// before it fails the future.
void explain_failure(ask_state* block, std::string_view reason) noexcept;
void explain_failure(ask_state* block, const error& failure) noexcept;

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
  void tell(Reply value) const { reply_.tell(std::move(value)); }
  void fail(const error& failure) const {
    detail::explain_failure(ask_, failure);
    reply_access::fail(reply_, failure.code());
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

}  // namespace casty::detail
