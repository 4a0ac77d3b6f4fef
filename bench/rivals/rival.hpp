/// @file
/// Shared parts of the programs for other C++ actor libraries: their options and their output.
///
/// The first line of the output is `# VERSION`. Each benchmark prints a line `NAME VALUE UNIT`,
/// with the name of the corresponding benchmark of casty.
#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace rival {

/// Ends the program because of a wrong result, which makes its figures meaningless.
inline void require(bool holds, const char* sentence) noexcept {
  if (!holds) {
    std::fprintf(stderr, "wrong result: %s\n", sentence);
    std::_Exit(1);
  }
}

/// A number that an actor passes to a waiting thread.
class outcome {
 public:
  void set(std::int64_t value) {
    // Notify while holding the lock: the waiting thread may destroy this object immediately
    // afterwards.
    const std::lock_guard lock(guard_);
    value_ = value;
    ready_ = true;
    changed_.notify_one();
  }
  [[nodiscard]] std::int64_t get() {
    std::unique_lock lock(guard_);
    require(changed_.wait_for(lock, std::chrono::seconds(120), [&] { return ready_; }),
            "no result in time");
    ready_ = false;
    return value_;
  }

 private:
  std::mutex guard_;
  std::condition_variable changed_;
  std::int64_t value_ = 0;
  bool ready_ = false;
};

class stopwatch {
 public:
  [[nodiscard]] double nanoseconds() const {
    const std::chrono::duration<double, std::nano> passed = clock::now() - begin_;
    return passed.count();
  }
  [[nodiscard]] double milliseconds() const { return nanoseconds() * 1e-6; }

 private:
  using clock = std::chrono::steady_clock;
  clock::time_point begin_ = clock::now();
};

/// Resident memory of this process, in bytes.
[[nodiscard]] inline double resident() {
  long pages = 0;
  if (std::FILE* statm = std::fopen("/proc/self/statm", "r")) {
    require(std::fscanf(statm, "%*d %ld", &pages) == 1, "no figure of resident memory");
    std::fclose(statm);
  }
  return static_cast<double>(pages) * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

/// The cost per actor of a million idle actors.
struct spawning {
  double nanoseconds;
  double bytes;
};

class rows {
 public:
  rows(int count, char** given) {
    for (int each = 1; each < count; ++each) {
      const std::string_view option(given[each]);
      const char* value = each + 1 < count ? given[each + 1] : "";
      if (option == "--tiny") {
        tiny_ = true;
      } else if (option == "--workers") {
        workers_ = static_cast<unsigned>(std::atoi(value));
        ++each;
      } else if (option == "--only") {
        only_ = value;
        ++each;
      } else {
        std::fprintf(stderr, "usage: %s [--workers N] [--only NAME] [--tiny]\n", given[0]);
        std::exit(2);
      }
    }
  }

  [[nodiscard]] unsigned workers() const noexcept { return workers_; }
  /// Selects the size of a program: `measured` for figures, `tiny` for tests.
  [[nodiscard]] std::int64_t size(std::int64_t measured, std::int64_t tiny) const noexcept {
    return tiny_ ? tiny : measured;
  }

  /// Calls `run()` once as a warm-up, and then prints the result of a second call.
  template <class Run>
  void take(const std::string& name, const char* unit, Run run) const {
    if (is_selected(name)) {
      (void)run();
      print(name, run(), unit);
    }
  }
  /// For whole programs, whose names include the number of workers.
  template <class Run>
  void take_whole(const std::string& name, Run run) const {
    take(name + "/workers:" + std::to_string(workers_), "ms", run);
  }
  /// Runs it in a process of its own, because memory is new only once.
  template <class Run>
  void take_cold(const std::string& name, Run run) const {
    if (is_selected(name)) {
      int ends[2];
      require(::pipe(ends) == 0, "no pipe");
      const pid_t child = ::fork();
      if (child == 0) {
        const spawning found = run();
        ::_exit(::write(ends[1], &found, sizeof(found)) == sizeof(found) ? 0 : 1);
      }
      ::close(ends[1]);
      spawning found{};
      int status = 1;
      const bool read = ::read(ends[0], &found, sizeof(found)) == sizeof(found);
      require(read && ::waitpid(child, &status, 0) == child && status == 0, "the child has failed");
      ::close(ends[0]);
      print(name, found.nanoseconds, "ns");
      print(name + "/bytes", found.bytes, "B");
    }
  }

 private:
  [[nodiscard]] bool is_selected(const std::string& name) const noexcept {
    return only_.empty() || only_ == name;
  }
  static void print(const std::string& name, double value, const char* unit) {
    std::printf("%s %.6g %s\n", name.c_str(), value, unit);
    std::fflush(stdout);
  }

  unsigned workers_ = 1;
  std::string only_;
  bool tiny_ = false;
};

}  // namespace rival
