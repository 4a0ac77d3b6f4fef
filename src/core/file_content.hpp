/// @file
/// Reads a file, and reports errors. A stream of libc++ takes a failed read for the end of the
/// file.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "os/files.hpp"

namespace casty::detail {

using open_file = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

/// Null if `errno` has the reason.
[[nodiscard]] inline open_file open_for_reading(const std::string& path) noexcept {
  os::assert_may_wait_for_files();
  return {std::fopen(path.c_str(), "rbe"), &std::fclose};
}

struct file_content {
  std::string bytes = {};
  int error_number = 0;  // 0 if the file was read
};

/// Reads at most `bytes_max` bytes from the beginning.
[[nodiscard]] inline file_content content_of_file(const std::string& path,
                                                  std::size_t bytes_max = SIZE_MAX) {
  constexpr std::size_t part_bytes = 65'536;
  const open_file file = open_for_reading(path);
  if (file == nullptr) {
    return {.error_number = errno};
  }
  file_content content;
  for (bool has_more = true; has_more && content.bytes.size() < bytes_max;) {
    const std::size_t known = content.bytes.size();
    const std::size_t wanted = std::min(part_bytes, bytes_max - known);
    content.bytes.resize(known + wanted);
    const std::size_t read = std::fread(&content.bytes[known], 1, wanted, file.get());
    if (std::ferror(file.get()) != 0) {
      return {.error_number = errno};
    }
    content.bytes.resize(known + read);
    has_more = read == wanted;
  }
  return content;
}

}  // namespace casty::detail
