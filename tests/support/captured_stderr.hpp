/// @file
/// Captures the output of a test on stderr.
#pragma once

#include <cstdio>
#include <string>

#include <unistd.h>

namespace support {

/// Captures all output while this object exists.
class captured_stderr {
 public:
  captured_stderr() : original_stderr_(dup(STDERR_FILENO)), file_(std::tmpfile()) {
    std::fflush(stderr);
    (void)dup2(fileno(file_), STDERR_FILENO);
  }
  captured_stderr(const captured_stderr&) = delete;
  captured_stderr& operator=(const captured_stderr&) = delete;
  ~captured_stderr() {
    std::fflush(stderr);
    (void)dup2(original_stderr_, STDERR_FILENO);
    close(original_stderr_);
    std::fclose(file_);
  }

  [[nodiscard]] std::string text() const {
    std::fflush(stderr);
    std::string output(static_cast<std::size_t>(lseek(fileno(file_), 0, SEEK_END)), ' ');
    (void)!pread(fileno(file_), output.data(), output.size(), 0);
    return output;
  }

 private:
  int original_stderr_;
  std::FILE* file_;
};

}  // namespace support
