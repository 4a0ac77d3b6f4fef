/// @file
/// A private PostgreSQL server for tests, with its socket and data in a temporary folder.
#pragma once

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include "support/folder.hpp"

#ifndef CASTY_POSTGRES_BIN
#define CASTY_POSTGRES_BIN "/usr/local/pgsql/bin"  // as PostgreSQL installs itself
#endif

namespace support {

/// The macro `CASTY_POSTGRES_BIN` is the folder of `initdb` and `pg_ctl`. The environment
/// variable of that name takes precedence.
class postgres_server {
 public:
  /// With a primary, the server is its standby.
  explicit postgres_server(const postgres_server* primary = nullptr) {
    if (::getuid() == 0) {
      // PostgreSQL does not run as root.
      user_ = ::getpwnam("postgres");
      if (user_ == nullptr) {
        throw std::runtime_error("there is no user postgres to run the server");
      }
      if (::chown(folder_.file("").c_str(), user_->pw_uid, user_->pw_gid) != 0) {
        throw std::runtime_error("the folder of the server cannot be given to its user");
      }
    }
    if (primary == nullptr) {
      run({"initdb", "-D", data(), "-U", "casty", "-A", "trust", "--no-sync", "-E", "UTF8"});
    } else {
      run({"pg_basebackup", "-D", data(), "-d", primary->conninfo(), "-R", "-N", "-c", "fast"});
    }
    start();
  }
  postgres_server(const postgres_server&) = delete;
  postgres_server& operator=(const postgres_server&) = delete;
  ~postgres_server() {
    try {
      stop();
    } catch (const std::exception&) {  // already stopped
    }
  }

  void start() {
    run({"pg_ctl", "-D", data(), "-w", "-l", folder_.file("log"), "-o",
         "-c listen_addresses= -c unix_socket_directories=" + folder_.file("") +
             " -c max_connections=20",
         "start"});
  }
  /// Stops the server like a crash.
  void stop() { run({"pg_ctl", "-D", data(), "-m", "immediate", "-w", "stop"}); }

  /// Makes a standby a primary.
  void promote() { run({"pg_ctl", "-D", data(), "-w", "promote"}); }

  [[nodiscard]] std::string host() const { return folder_.file(""); }
  [[nodiscard]] std::string conninfo() const {
    return "host=" + host() + " user=casty dbname=postgres";
  }

 private:
  [[nodiscard]] std::string data() const { return folder_.file("data"); }

  /// Runs a program of PostgreSQL, and waits until it has ended. `command` contains its name and
  /// its arguments.
  void run(std::vector<std::string> command) {
    // `argv[0]` needs the full path: initdb and pg_ctl search for the server next to themselves.
    std::string& program = command.front();
    const char* const chosen = std::getenv("CASTY_POSTGRES_BIN");
    const std::filesystem::path programs = chosen == nullptr ? CASTY_POSTGRES_BIN : chosen;
    program = std::filesystem::canonical(programs / "pg_ctl").replace_filename(program);
    const pid_t child = ::fork();
    if (child == 0) {
      if (user_ != nullptr && (::setgid(user_->pw_gid) != 0 || ::setuid(user_->pw_uid) != 0)) {
        std::_Exit(126);
      }
      const int output =
          ::open(folder_.file("output").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
      if (::dup2(output, STDOUT_FILENO) < 0 || ::dup2(output, STDERR_FILENO) < 0 ||
          ::chdir("/") != 0) {
        std::_Exit(126);
      }
      std::vector<char*> arguments;
      for (std::string& each : command) {
        arguments.push_back(each.data());
      }
      arguments.push_back(nullptr);
      ::execv(program.c_str(), arguments.data());
      std::_Exit(127);
    }
    int status = 0;
    if (child < 0 || ::waitpid(child, &status, 0) != child || status != 0) {
      throw std::runtime_error(program + " failed:\n" + folder_.text_of(folder_.file("output")) +
                               folder_.text_of(folder_.file("log")));
    }
  }

  folder folder_;
  passwd* user_ = nullptr;
};

}  // namespace support
