/// @file
/// Deprecated names of the runtime. See docs/updating-casty.md.
#pragma once

namespace casty {

class io_driver;
struct platform;

using event_source [[deprecated("use casty::io_driver")]] = io_driver;
using seams [[deprecated("use casty::platform")]] = platform;

}  // namespace casty
