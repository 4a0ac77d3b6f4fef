#include "ledger/cluster/child_process.hpp"

#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>

extern char** environ;
#endif

namespace ledger {

namespace {

void check(int error, const std::string& operation) {
  if (error != 0) {
    throw std::system_error(error, std::generic_category(), operation);
  }
}

// The ends for reading and for writing.
std::pair<int, int> make_pipe() {
  std::array<int, 2> ends{};
  check(::pipe(ends.data()) == 0 ? 0 : errno, "pipe");
  for (const int each : ends) {
    ::fcntl(each, F_SETFD, FD_CLOEXEC);  // no other thread starts programs
  }
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return {ends[0], ends[1]};
}

int status_in(int waited) noexcept {
  return WIFSIGNALED(waited) ? 128 + WTERMSIG(waited) : WEXITSTATUS(waited);
}

}  // namespace

std::string path_of_this_program() {
#ifdef __APPLE__
  std::array<char, PATH_MAX> path{};
  auto bytes = static_cast<std::uint32_t>(path.size());
  check(::_NSGetExecutablePath(path.data(), &bytes) == 0 ? 0 : ENAMETOOLONG, "the program's path");
  return path.data();
#else
  return std::filesystem::read_symlink("/proc/self/exe");
#endif
}

// The thread inherits the blocked signals, and ends with the program.
void terminate_at_end_of_input() {
  std::thread([] {
    std::array<char, 256> ignored{};
    pollfd input = {.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    for (bool is_open = true; is_open;) {
      (void)::poll(&input, 1, -1);
      const ssize_t size = ::read(STDIN_FILENO, ignored.data(), ignored.size());
      is_open = size > 0 || (size < 0 && (errno == EINTR || errno == EAGAIN));
    }
    ::kill(::getpid(), SIGTERM);
  }).detach();
}

pipe_end::pipe_end(pipe_end&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}

pipe_end& pipe_end::operator=(pipe_end&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  return *this;
}

pipe_end::~pipe_end() {
  if (descriptor_ != -1) {
    ::close(descriptor_);
  }
}

std::vector<std::string> pipe_reader::lines() {
  std::array<char, 4096> block{};
  for (ssize_t size = 0; (size = ::read(end_.descriptor(), block.data(), block.size())) > 0;) {
    text_.append(block.data(), static_cast<std::size_t>(size));
  }
  std::vector<std::string> complete;
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = text_.find('\n', begin)) != std::string::npos; begin = end + 1) {
    complete.push_back(text_.substr(begin, end - begin));
  }
  text_.erase(0, begin);
  return complete;
}

child_process::child_process(const std::vector<std::string>& command) {
  std::vector<std::string> words = command;
  std::vector<char*> arguments;
  for (std::string& each : words) {
    arguments.push_back(each.data());
  }
  arguments.push_back(nullptr);

  const auto [input, written_input] = make_pipe();
  input_ = pipe_end(written_input);
  const pipe_end input_of_child(input);
  const auto [output, written_output] = make_pipe();
  output_ = pipe_reader(output);
  const auto [errors, written_errors] = make_pipe();
  errors_ = pipe_reader(errors);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, written_output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, written_errors, STDERR_FILENO);
  // The signals of the terminal are for this program, which then ends the other one. This program
  // may block them.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  const int error =
      ::posix_spawnp(&pid_, arguments[0], &files, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  ::close(written_output);
  ::close(written_errors);
  check(error, "cannot start " + words[0]);
}

child_process::child_process(child_process&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)),
      status_(other.status_),
      input_(std::move(other.input_)),
      output_(std::move(other.output_)),
      errors_(std::move(other.errors_)) {}

child_process& child_process::operator=(child_process&& other) noexcept {
  end();
  pid_ = std::exchange(other.pid_, -1);
  status_ = other.status_;
  input_ = std::move(other.input_);
  output_ = std::move(other.output_);
  errors_ = std::move(other.errors_);
  return *this;
}

child_process::~child_process() { end(); }

void child_process::end() noexcept {
  if (pid_ != -1) {
    send_signal(SIGKILL);
    (void)wait();
  }
}

void child_process::send_signal(int signal) const noexcept {
  if (!status_) {
    ::kill(pid_, signal);
  }
}

std::optional<int> child_process::status() {
  int waited = 0;
  if (!status_ && ::waitpid(pid_, &waited, WNOHANG) == pid_) {
    status_ = status_in(waited);
  }
  return status_;
}

int child_process::wait() {
  int waited = 0;
  while (!status_) {
    if (::waitpid(pid_, &waited, 0) == pid_) {
      status_ = status_in(waited);
    } else if (errno != EINTR) {
      status_ = -1;
    }
  }
  return *status_;
}

}  // namespace ledger
