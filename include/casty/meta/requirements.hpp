/// @file
/// Checks the compiler, the language standard and Boost, and gives one error if any is too old.
///
/// The main headers include nothing else after such an error. An editor with an older clang of its
/// own can define `CASTY_ANY_COMPILER`.
#pragma once

#include <boost/version.hpp>

// Analyzers and editors define the macros of a compiler, but generate no code.
#if defined(CASTY_ANY_COMPILER) || defined(__clang_analyzer__) || defined(__INTELLISENSE__) || \
    defined(__EDG__)
#define CASTY_COMPILER_FITS 1
#elif defined(__apple_build_version__)
#define CASTY_COMPILER_FITS (__clang_major__ >= 17)  // of Xcode 16.3, which is based on clang 19
#elif defined(__clang__)
#define CASTY_COMPILER_FITS (__clang_major__ >= 19)
#else
#define CASTY_COMPILER_FITS (__GNUC__ >= 12)
#endif

#if !CASTY_COMPILER_FITS
#error "casty needs g++ 12 or later, or clang 19 or later"
#elif __cplusplus < 202002L
#error "casty needs C++20: compile with -std=c++20"
#elif BOOST_VERSION < 108100
#error "casty needs Boost 1.81 or later"
#else
#define CASTY_REQUIREMENTS_MET
#endif

#undef CASTY_COMPILER_FITS
