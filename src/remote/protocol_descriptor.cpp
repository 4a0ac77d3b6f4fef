#include "casty/remote/detail/protocol_descriptor.hpp"

#include <string>

#include "casty/runtime/detail/exception_text.hpp"
#include "remote/opcodes.hpp"
#include "runtime/messaging/dead_letters.hpp"

namespace casty::wire {

void message_writer::end() {
  if (asks_.empty()) {
    return;
  }
  const auto kind = std::to_integer<std::uint8_t>(bytes_.view()[0]);
  bytes_.overwrite_number(0, static_cast<std::uint8_t>(kind | remote::has_asks));
  for (const std::uint64_t ask : asks_) {
    bytes_.append_number(ask);
  }
  bytes_.append_number(static_cast<std::uint32_t>(asks_.size()));
}

errc code_of_caught() noexcept {
  try {
    throw;
  } catch (const error& failed) {
    return failed.code();
  } catch (...) {
    return errc::no_reply;
  }
}

namespace detail {

namespace {

// The capacity of a proxy's mailbox for `send` and `try_tell`. More messages wait in the queue of
// its node.
constexpr std::uint32_t proxy_capacity = 65'536;

}  // namespace

template <class Known>
static Known& require(Known* known) {
  if (known == nullptr) {
    throw error(errc::bad_argument, "only messages between nodes can contain addresses of actors");
  }
  return *known;
}
ref_resolver& checked(ref_resolver* known) { return require(known); }
message_writer& checked(message_writer* known) { return require(known); }

void end_message_with(message_writer& to, const value_kind& kind, value_writer write,
                      const void* value) {
  try {
    write_value({.to = &to.bytes(), .message = &to, .plan = to.plan()}, kind, write, value);
  } catch (...) {
    to.end();
    to.refs().drop_message(to.bytes().view(), code_of_caught());
    throw;
  }
  to.end();
}

reply_kind read_reply_kind(byte_reader& from) {
  const auto kind = from.read_number<std::uint8_t>();
  if (kind > static_cast<std::uint8_t>(reply_kind::actor)) {
    from.throw_bad("an unknown kind of reply_to");
  }
  return reply_kind{kind};
}

void report_drop(message_source& source, const message_origin& origin,
                 std::uint64_t fingerprint) noexcept {
  if (casty::detail::drop_error() == errc::mailbox_full) {
    source.dropped(origin, fingerprint);
  }
}

void refuse_reply(ref_resolver& refs, reply_route& route, std::string_view type) noexcept {
  const auto log = [&](std::string_view reason) {
    logger(refs.system()).error("a reply cannot be sent", {{"type", type}, {"reason", reason}});
  };
  try {
    throw;
  } catch (const std::exception&) {
    log(casty::detail::text_of_current_exception());
  } catch (...) {
    log("unknown exception");
  }
  route.fail(code_of_caught(), {});
}

directive always_resume(const std::exception_ptr& /*failure*/) { return directive::resume; }

spawn_options proxy_options() {
  return {.mailbox = {.capacity = proxy_capacity, .overflow = overflow::backpressure},
          .dispatcher = dispatcher::shared};
}

}  // namespace detail

}  // namespace casty::wire
