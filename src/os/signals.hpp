/// @file
/// The handlers of signals, and threads that get no signals.
#pragma once

#include <functional>

namespace casty::os {

/// A function, `SIG_DFL` or `SIG_IGN`.
using signal_handler = void (*)(int);

[[nodiscard]] signal_handler handler_of(int signal) noexcept;
/// System calls that the signal interrupts continue afterwards.
void set_handler(int signal, signal_handler handler) noexcept;

/// Returns a function that installs the present handler of a signal again, with its flags.
[[nodiscard]] std::function<void()> save_handler(int signal);

/// Calls `work` while this thread blocks all signals. The threads and processes that it starts keep
/// them blocked.
void call_without_signals(const std::function<void()>& work);

}  // namespace casty::os
