#include "runtime/services/log_thread.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <thread>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/captured_stderr.hpp"

namespace {

namespace behaviors = casty::behaviors;

// A pipe in place of stderr.
class piped_stderr {
 public:
  piped_stderr() : original_stderr_(::dup(STDERR_FILENO)) {
    REQUIRE(::pipe2(ends_, O_CLOEXEC) == 0);
    REQUIRE(::dup2(ends_[1], STDERR_FILENO) == STDERR_FILENO);
    ::close(ends_[1]);
  }
  piped_stderr(const piped_stderr&) = delete;
  piped_stderr& operator=(const piped_stderr&) = delete;
  ~piped_stderr() {
    restore();
    close_reader();
  }

  void close_reader() {
    if (ends_[0] >= 0) {
      ::close(ends_[0]);
    }
    ends_[0] = -1;
  }
  // Reads what the log still writes.
  [[nodiscard]] std::string rest() {
    std::string text;
    std::thread reader([&] {
      char piece[4096];
      for (ssize_t count = 0; (count = ::read(ends_[0], piece, sizeof(piece))) > 0;) {
        text.append(piece, static_cast<std::size_t>(count));
      }
    });
    casty::detail::flush_log(casty::duration::seconds(60));
    restore();  // the reader finds the end
    reader.join();
    return text;
  }

 private:
  void restore() {
    if (original_stderr_ >= 0) {
      ::dup2(original_stderr_, STDERR_FILENO);
      ::close(original_stderr_);
    }
    original_stderr_ = -1;
  }

  int original_stderr_;
  int ends_[2] = {-1, -1};
};

struct Shout {};

constexpr int lines = 20'000;

TEST_CASE(
    "runtime/services/log_thread: a full stderr blocks no worker, and lost lines are counted") {
  piped_stderr unread;
  {
    casty::actor_system system({.name = "loud", .workers = 1});
    const auto shouter =
        system.spawn(behaviors::receive<Shout>([](casty::actor_context<Shout>& ctx, Shout) {
          ctx.log().warning(std::string(200, 'x'));
          return behaviors::same;
        }));
    for (int count = 0; count < lines; ++count) {
      shouter.tell(Shout{});
    }
    REQUIRE(system.drain());
    CHECK(system.counts().handled == lines);
  }

  const std::string text = unread.rest();

  const std::string report = "log lines were lost, stderr was not read in time lines=";
  int lost = 0;
  for (std::size_t at = 0; (at = text.find(report, at)) != std::string::npos;) {
    at += report.size();
    lost += std::atoi(text.c_str() + at);
  }
  CHECK(lost != 0);
  int written = 0;
  for (std::size_t at = 0; (at = text.find("system=loud", at)) != std::string::npos; ++at) {
    ++written;
  }
  CHECK(written + lost == lines);
}

TEST_CASE("runtime/services/log_thread: a full stderr loses no error") {
  piped_stderr unread;
  {
    const casty::actor_system system({.name = "loud", .workers = 1});
    for (int count = 0; count < lines; ++count) {
      system.log().warning(std::string(200, 'x'));
    }
    system.log().error("the import has failed");
  }

  CHECK(unread.rest().find("the import has failed") != std::string::npos);
}

TEST_CASE("runtime/services/log_thread: a file gets each line of a burst") {
  constexpr int burst = 100'000;
  const support::captured_stderr captured;
  {
    const casty::actor_system system({.workers = 1});
    for (int count = 0; count < burst; ++count) {
      system.log().warning("row");
    }
  }

  CHECK(std::ranges::count(captured.text(), '\n') == burst);
}

TEST_CASE("runtime/services/log_thread: an error is written before the process ends") {
  const support::captured_stderr captured;

  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    const casty::actor_system system({.workers = 1});
    system.log().error("the books do not balance");
    std::_Exit(0);
  }
  REQUIRE(::waitpid(child, nullptr, 0) == child);

  CHECK(captured.text().find("do not balance") != std::string::npos);
}

TEST_CASE("runtime/services/log_thread: a stderr whose reader is gone does not end the process") {
  (void)::signal(SIGPIPE, SIG_DFL);
  piped_stderr closed;
  closed.close_reader();
  {
    const casty::actor_system system({.name = "unheard", .workers = 1});
    system.log().warning("hello");
  }
  CHECK(::write(STDERR_FILENO, "", 0) == 0);
}

TEST_CASE("runtime/services/log_thread: only lines for the journal of systemd have a priority") {
  for (const bool is_journal : {true, false}) {
    const support::captured_stderr captured;
    struct stat file = {};
    REQUIRE(::fstat(STDERR_FILENO, &file) == 0);
    const std::string stream =
        std::to_string(file.st_dev) + ':' + std::to_string(file.st_ino + (is_journal ? 0 : 1));

    const pid_t child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) {
      ::setenv("JOURNAL_STREAM", stream.c_str(), 1);
      {
        const casty::actor_system system({.workers = 1});
        system.log().warning("first");
        system.log().error("second");
      }
      std::_Exit(0);
    }
    REQUIRE(::waitpid(child, nullptr, 0) == child);

    const std::string text = captured.text();
    CHECK(text.starts_with(is_journal ? "<4>20" : "20"));
    CHECK(text.find(is_journal ? "\n<3>20" : "\n20") != std::string::npos);
  }
}

TEST_CASE("runtime/services/log_thread: a forked child writes its own lines") {
  const support::captured_stderr captured;
  {
    const casty::actor_system system({.name = "parent", .workers = 1});
    system.log().warning("from the parent");
  }

  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    {
      const casty::actor_system system({.name = "child", .workers = 1});
      system.log().warning("from the child");
    }
    std::_Exit(0);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);

  CHECK(status == 0);
  const std::string text = captured.text();
  CHECK(text.find("from the parent system=parent") != std::string::npos);
  CHECK(text.find("from the child system=child") != std::string::npos);
}

}  // namespace
