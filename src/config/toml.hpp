/// @file
/// Includes toml++ so that no file can abort its parser.
///
/// The parser asserts things that some invalid files contradict, such as `[=]`, and reports the
/// error only afterwards. With NDEBUG, it would let clang assume them.
#pragma once

#pragma push_macro("NDEBUG")
#undef NDEBUG
// NOLINTNEXTLINE(cppcoreguidelines-macro-usage,readability-identifier-naming)
#define TOML_ASSERT(condition) static_assert(true)
#include <toml++/toml.h>  // IWYU pragma: export
#pragma pop_macro("NDEBUG")
