/// @file
/// Detects sanitizers of the program that give false reports unless casty is built with them, too.
#pragma once

namespace casty::detail {

/// The thread sanitizer does not see the atomic operations of an ordinary casty, so it reports each
/// message as a race. In that case, this function writes one line, and ends the process. A program
/// with a file of suppressions continues.
void check_thread_sanitizer() noexcept;

}  // namespace casty::detail
