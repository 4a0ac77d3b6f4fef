/// @file
/// Checks of invariants that stay on in every build. A node whose own state is impossible ends,
/// before it can spread that state to other copies.
///
/// They are never for bytes from a peer or a file: those get an error.
#pragma once

namespace casty::detail {

/// Writes the rule and its place to stderr, and aborts the process.
[[gnu::cold]] void check_failed(const char* rule, const char* file, int line) noexcept;

/// For tests with planted bugs: a failed check calls `handler`, and the program continues. Null
/// restores the abort.
void on_failed_check(void (*handler)(const char* rule)) noexcept;

}  // namespace casty::detail

/// Ends the process if `condition` does not hold. `rule` is the invariant in words.
#define CASTY_CHECK(condition, rule) \
  ((condition) ? void() : ::casty::detail::check_failed(rule, __FILE__, __LINE__))
