/// @file
/// The terminals and logs to which the standard streams of this process lead.
#pragma once

#include <optional>

namespace casty::os {

[[nodiscard]] bool is_input_a_terminal() noexcept;
[[nodiscard]] bool is_output_a_terminal() noexcept;

struct terminal_size {
  unsigned rows = 0;
  unsigned columns = 0;
};
/// Of the standard output. Nothing if it is no terminal, or one that tells no usable size.
[[nodiscard]] std::optional<terminal_size> size_of_terminal() noexcept;

/// On macOS, the signal of a closed pipe goes to the whole process, also if the writing thread
/// blocks it. After this call, a write to the standard error only fails there.
void keep_stderr_from_signaling() noexcept;

/// Whether the standard error leads to a regular file, which needs no reader.
[[nodiscard]] bool is_stderr_a_file() noexcept;
/// Whether the standard error leads to the journal of systemd.
[[nodiscard]] bool is_stderr_the_journal();

}  // namespace casty::os
