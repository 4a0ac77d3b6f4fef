/// @file
/// Writes and reads the message with which a node fails an ask of a peer.
#pragma once

#include <cstdint>
#include <exception>
#include <string>

#include "casty/core/detail/failure.hpp"
#include "casty/core/error.hpp"
#include "casty/wire/bytes.hpp"

namespace casty::remote {

struct sent_failure {
  errc code = errc{};
  std::string reason = {};
  detail::failure_facts facts = {};
};

/// Returns `opcode::failed` if there is a reason, or if the code can have facts, and otherwise
/// `opcode::no_reply`. The facts are the cause and the flag, 1 byte each, and the seconds, 4 bytes.
[[nodiscard]] wire::byte_buffer failure_notice(std::uint64_t incarnation, std::uint64_t ask,
                                               const sent_failure& failure);

/// Reads the rest of an `opcode::failed`, behind the number of the ask.
///
/// @throws  `casty::error` with corrupt.
[[nodiscard]] sent_failure read_failure(wire::byte_reader& from, errc code);

/// The end of an `opcode::down`: nothing for an actor that has stopped without a failure.
void append_cause_of_end(wire::byte_buffer& to, const std::exception_ptr& failure);
[[nodiscard]] std::exception_ptr read_cause_of_end(wire::byte_reader& from);

}  // namespace casty::remote
