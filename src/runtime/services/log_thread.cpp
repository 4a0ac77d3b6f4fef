#include "runtime/services/log_thread.hpp"

#include <spdlog/details/log_msg_buffer.h>
#include <spdlog/sinks/stdout_color_sinks.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/fork_locks.hpp"
#include "os/process.hpp"
#include "os/signals.hpp"
#include "os/standard_streams.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::detail {

namespace {

using spdlog::details::log_msg;
using spdlog::details::log_msg_buffer;

constexpr std::size_t queued_bytes_max = 1U << 20;
// For errors, and for all lines to a file. It only keeps a disk that hangs, or an endless flood of
// errors, from filling the memory.
constexpr std::size_t kept_bytes_max = 256U << 20;
// Much shorter than the leases of a cluster, because the network's thread logs errors, too.
constexpr std::chrono::milliseconds error_timeout{100};
constexpr const char* line_pattern = "%Y-%m-%d %H:%M:%S.%e %^%l%$ %v";
constexpr duration end_timeout = duration::seconds(1);

// The journal of systemd removes this prefix from the line: see sd-daemon(3).
const char* priority_prefix(spdlog::level::level_enum level) noexcept {
  if (level >= spdlog::level::err) {
    return "<3>";
  }
  if (level == spdlog::level::warn) {
    return "<4>";
  }
  return level == spdlog::level::info ? "<6>" : "<7>";
}

class stderr_writer {
 public:
  // With SIGPIPE blocked, a write to a closed pipe fails, and does not end the process.
  stderr_writer() : process_(os::this_process()) {
    stderr_.set_pattern(line_pattern);
    os::keep_stderr_from_signaling();
    os::call_without_signals([this] {
      std::thread([this] {
        name_this_thread("casty-log");
        run();
      }).detach();
    });
  }

  [[nodiscard]] bool is_of_this_process() const noexcept { return process_ == os::this_process(); }

  // An error may explain a crash that follows, so its thread waits until the line is written. After
  // a timeout, no thread waits until the reader has caught up.
  void push(const log_msg& line) {
    const bool is_error = line.level >= spdlog::level::err;
    std::unique_lock lock(mutex_);
    if (queued_bytes_ >= queued_bytes_max &&
        (queued_bytes_ >= kept_bytes_max || !(is_error || os::is_stderr_a_file()))) {
      pushed_ += lost_ == 0 ? 1 : 0;  // the report
      ++lost_;
      return;
    }
    queued_.emplace_back(line);
    queued_bytes_ += bytes_of(line);
    const std::uint64_t number = ++pushed_;
    has_lines_.notify_one();
    if (is_error && written_ >= late_error_ &&
        !is_written_.wait_for(lock, error_timeout, [&] { return written_ >= number; })) {
      late_error_ = number;
    }
  }

  void flush(duration timeout) {
    std::unique_lock lock(mutex_);
    const auto is_flushed = [this, until = pushed_] { return written_ >= until; };
    for (std::uint64_t seen_lines = progress_;
         !is_written_.wait_for(lock, std::chrono::nanoseconds(timeout.count()), is_flushed);) {
      if (std::exchange(seen_lines, progress_) == progress_ || !os::is_stderr_a_file()) {
        return;
      }
    }
  }

 private:
  [[nodiscard]] static std::size_t bytes_of(const log_msg& line) noexcept {
    return sizeof(log_msg_buffer) + line.payload.size();
  }

  [[noreturn]] void run() {
    std::vector<log_msg_buffer> lines;
    std::unique_lock lock(mutex_);
    for (;;) {
      has_lines_.wait(lock, [this] { return !queued_.empty() || lost_ != 0; });
      lines.swap(queued_);
      const std::uint64_t lost = std::exchange(lost_, 0);
      lock.unlock();
      std::size_t bytes = 0;
      for (const log_msg_buffer& each : lines) {
        write(each);
        bytes += bytes_of(each);
        progress_.fetch_add(1, std::memory_order_relaxed);
      }
      if (lost != 0) {
        const std::string text =
            "log lines were lost, stderr was not read in time lines=" + std::to_string(lost);
        write(log_msg({}, spdlog::level::warn, text));
      }
      lock.lock();
      queued_bytes_ -= bytes;
      written_ += lines.size() + (lost != 0 ? 1 : 0);
      lines.clear();
      is_written_.notify_all();
    }
  }
  void write(const log_msg& line) noexcept {
    try {
      if (has_priorities_ && std::exchange(pattern_level_, line.level) != line.level) {
        stderr_.set_pattern(std::string(priority_prefix(line.level)) + line_pattern);
      }
      stderr_.log(line);
    } catch (...) {  // nobody can be told
    }
  }

  const os::process_id process_;
  const bool has_priorities_ = os::is_stderr_the_journal();
  spdlog::level::level_enum pattern_level_ = spdlog::level::off;
  // Without spdlog's global lock of the console, which a child of `fork` could inherit locked.
  spdlog::sinks::stderr_color_sink_st stderr_;
  std::mutex mutex_;
  std::condition_variable has_lines_;
  std::condition_variable is_written_;
  std::vector<log_msg_buffer> queued_;
  std::size_t queued_bytes_ = 0;  // with the lines that are being written
  std::uint64_t lost_ = 0;        // since the last report
  std::uint64_t pushed_ = 0;
  std::uint64_t written_ = 0;
  std::uint64_t late_error_ = 0;  // the number of the last line for which a wait has timed out
  std::atomic<std::uint64_t> progress_ = 0;  // unlike `written_`, it also grows within a batch
};

// Never destroyed: systems and their threads may outlive static objects.
std::atomic<stderr_writer*> current_writer = nullptr;
constinit std::mutex writer_start_mutex;

[[gnu::constructor]] void hold_writer_during_fork() { hold_during_fork(writer_start_mutex); }

[[nodiscard]] stderr_writer* writer_of_this_process() noexcept {
  stderr_writer* const writer = current_writer.load(std::memory_order_acquire);
  return writer != nullptr && writer->is_of_this_process() ? writer : nullptr;
}

// A child process has the memory of its parent, but not the thread.
[[nodiscard]] stderr_writer& start_writer() {
  const std::lock_guard lock(writer_start_mutex);
  if (stderr_writer* const started = writer_of_this_process()) {
    return *started;
  }
  auto made = std::make_unique<stderr_writer>();
  std::atexit([] { flush_log(end_timeout); });
  current_writer.store(made.get(), std::memory_order_release);
  return *made.release();
}

class queued_sink final : public spdlog::sinks::sink {
 public:
  queued_sink() = default;
  queued_sink(const queued_sink&) = delete;
  queued_sink& operator=(const queued_sink&) = delete;
  ~queued_sink() override { flush_log(end_timeout); }

  void log(const log_msg& line) override {
    stderr_writer* const started = writer_of_this_process();
    (started != nullptr ? *started : start_writer()).push(line);
  }
  void flush() override {}
  // All systems share one format.
  void set_pattern(const std::string& /*pattern*/) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter> /*formatter*/) override {}
};

}  // namespace

std::shared_ptr<spdlog::sinks::sink> queued_stderr() { return std::make_shared<queued_sink>(); }

void flush_log(duration timeout) noexcept {
  if (stderr_writer* const writer = writer_of_this_process()) {
    writer->flush(timeout);
  }
}

}  // namespace casty::detail
