/// @file
/// Writes the log of all actor systems to stderr, on a thread of its own.
///
/// A terminal or pipe that nobody reads stops neither workers nor the network. If about 1 MiB of
/// lines wait for it, further ones below the level `error` are lost, and a warning counts them.
#pragma once

#include <memory>

#include "casty/core/duration.hpp"

namespace spdlog::sinks {
class sink;
}

namespace casty::detail {

/// A sink whose lines the thread writes. The thread starts with the first line. The end of the sink
/// waits for the lines like `flush_log`, with a timeout of a second.
[[nodiscard]] std::shared_ptr<spdlog::sinks::sink> queued_stderr();

/// Waits until all lines so far are written, or until the timeout. A file may take longer, as long
/// as it makes progress.
void flush_log(duration timeout) noexcept;

}  // namespace casty::detail
