/// @file
/// Includes `casty/wire/maker.hpp` for a precompiled header.
///
/// That file leaves out initializers on purpose, and turns the warning off. Before g++ 15, a
/// precompiled header loses such pragmas, so the file becomes a system header here. No other file
/// does, because g++ would then also omit casty's warnings about mistakes of the user.
///
/// Includes cereal.
#pragma once

#include "casty/wire/serializable.hpp"

#if !defined(__clang__) && __GNUC__ < 15
#pragma GCC system_header
#endif

#include "casty/wire/maker.hpp"  // IWYU pragma: export
