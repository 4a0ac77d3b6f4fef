#include "remote/failure_notice.hpp"

#include <string>

#include "core/errc_traits.hpp"
#include "core/error_detail.hpp"
#include "remote/error_code.hpp"
#include "remote/opcodes.hpp"
#include "runtime/services/log_sink.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::remote {

wire::byte_buffer failure_notice(std::uint64_t incarnation, std::uint64_t ask,
                                 const sent_failure& failure) {
  const bool is_explained = !failure.reason.empty() || failure.facts != detail::failure_facts() ||
                            detail::traits_of(failure.code).has_facts;
  wire::byte_buffer bytes;
  write_opcode(bytes, is_explained ? opcode::failed : opcode::no_reply);
  bytes.append_number(incarnation);
  bytes.append_number(static_cast<std::uint8_t>(failure.code));
  bytes.append_number(ask);
  if (is_explained) {
    write_text(bytes, failure.reason);
    bytes.append_number(static_cast<std::uint8_t>(failure.facts.cause));
    bytes.append_number(static_cast<std::uint8_t>(failure.facts.is_unapplied));
    bytes.append_number(failure.facts.retry_after_seconds);
  }
  return bytes;
}

// A later release may have further causes, and may append further facts.
sent_failure read_failure(wire::byte_reader& from, errc code) {
  sent_failure failure{code, read_text(from)};
  const auto cause = static_cast<detail::failure_cause>(from.read_number<std::uint8_t>());
  failure.facts.cause =
      cause <= detail::failure_cause::out_of_order ? cause : detail::failure_cause::none;
  failure.facts.is_unapplied = from.read_number<std::uint8_t>() != 0;
  failure.facts.retry_after_seconds = from.read_number<std::uint32_t>();
  return failure;
}

void append_cause_of_end(wire::byte_buffer& to, const std::exception_ptr& failure) {
  if (failure == nullptr) {
    return;
  }
  const error cause = detail::error_of_exception(failure);
  to.append_number(static_cast<std::uint8_t>(cause.code()));
  write_text(to, detail::shown_reason(detail::text_after_code(cause)));
}

std::exception_ptr read_cause_of_end(wire::byte_reader& from) {
  if (from.left() == 0) {
    return nullptr;
  }
  const errc code = error_from_peer(from.read_number<std::uint8_t>());
  return std::make_exception_ptr(error(code, detail::shown_reason(read_text(from))));
}

}  // namespace casty::remote
