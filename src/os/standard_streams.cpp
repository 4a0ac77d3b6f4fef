#include "os/standard_streams.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

namespace casty::os {

bool is_input_a_terminal() noexcept { return ::isatty(STDIN_FILENO) != 0; }

bool is_output_a_terminal() noexcept { return ::isatty(STDOUT_FILENO) != 0; }

std::optional<terminal_size> size_of_terminal() noexcept {
  winsize size = {};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col < 2) {
    return std::nullopt;
  }
  return terminal_size{size.ws_row, size.ws_col};
}

void keep_stderr_from_signaling() noexcept {
#ifdef F_SETNOSIGPIPE
  (void)::fcntl(STDERR_FILENO, F_SETNOSIGPIPE, 1);
#endif
}

bool is_stderr_a_file() noexcept {
  struct stat found = {};
  return ::fstat(STDERR_FILENO, &found) == 0 && S_ISREG(found.st_mode);
}

// Children inherit the variable, also with another standard error: see systemd.exec(5).
bool is_stderr_the_journal() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): only reads
  const char* const stream = std::getenv("JOURNAL_STREAM");
  struct stat found = {};
  return stream != nullptr && ::fstat(STDERR_FILENO, &found) == 0 &&
         stream == std::to_string(found.st_dev) + ':' + std::to_string(found.st_ino);
}

}  // namespace casty::os
