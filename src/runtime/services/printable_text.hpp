/// @file
/// Escapes text from strangers, so that it cannot control the terminal that shows the log.
#pragma once

#include <string>
#include <string_view>

namespace casty::detail {

/// Whether `text` is UTF-8 without characters that control a terminal or the direction of text.
[[nodiscard]] bool is_printable(std::string_view text) noexcept;

/// Appends `text` to `line`. Control characters become `\n`, `\x1B` or `\u202E`, and bytes that are
/// not UTF-8 `\x9B`. The characters in `quoted` get a backslash.
void append_printable(std::string& line, std::string_view text, std::string_view quoted = {});

/// For errors: the escaped beginning of a name, in quotes.
[[nodiscard]] std::string quoted_name(std::string_view name);

/// The beginning of a journal's reason, up to a password. casty's journals never repeat a
/// connection string, but a journal of a user may.
[[nodiscard]] std::string shown_reason(std::string_view reason);

}  // namespace casty::detail
