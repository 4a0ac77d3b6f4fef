/// @file
/// Loads libpq at run time. The functions exist only with CASTY_LOADS_LIBPQ, and so only on Linux.
#pragma once

#include <string>
#include <vector>

namespace casty::os {

/// Null unless the process has loaded a library of this name.
[[nodiscard]] void* find_loaded_library(const char* soname) noexcept;
/// @param reason  Set if the result is null.
[[nodiscard]] void* load_library(const std::string& file, std::string& reason);
/// Null if the library lacks it.
[[nodiscard]] void* find_symbol(void* library, const char* name) noexcept;
/// Empty if that is unknown.
[[nodiscard]] std::string path_of_library(void* library);

/// The folders that have precedence over the libraries of the system: those that the loader
/// searches for casty-core, the folder of casty-core, and `last`. `dlopen` would search the RUNPATH
/// of its caller, but with a sanitizer, that caller is the sanitizer's library.
[[nodiscard]] std::vector<std::string> preferred_library_folders(const std::string& last);

}  // namespace casty::os
