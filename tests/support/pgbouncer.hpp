/// @file
/// A private PgBouncer in front of a `postgres_server`, on a socket in a temporary folder.
#pragma once

#include <pwd.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>

#include "support/postgres_journals.hpp"

namespace support::pg {

class pgbouncer {
 public:
  /// A program in `PATH` takes precedence over Debian's.
  ///
  /// @param mode        "transaction" or "session".
  /// @param more_lines  Of the section `pgbouncer`.
  pgbouncer(const postgres_server& server, const std::string& mode,
            const std::string& more_lines = {}) {
    std::string settings =
        "[databases]\n* = host=" + server.host() +
        "\n[pgbouncer]\nauth_type = trust\ndefault_pool_size = 3\npool_mode = " + mode +
        "\nlisten_port = 5432\nunix_socket_dir = " + folder_.file("") +
        "\nauth_file = " + folder_.file("users") + '\n' + more_lines;
    if (::getuid() == 0) {  // it does not run as root
      settings += "user = postgres\n";
      std::filesystem::permissions(folder_.file(""), std::filesystem::perms::all);
    }
    const std::string path = folder_.file("pgbouncer.ini");
    folder_.put(path, settings);
    folder_.put(folder_.file("users"), "\"casty\" \"\"\n\"teller\" \"\"\n");
    process_ = ::fork();
    if (process_ == 0) {
      ::execlp("pgbouncer", "pgbouncer", "-q", path.c_str(), nullptr);
      ::execl("/usr/sbin/pgbouncer", "pgbouncer", "-q", path.c_str(), nullptr);
      std::_Exit(127);
    }
    await([&] {
      if (process_ < 0 || ::waitpid(process_, nullptr, WNOHANG) != 0) {
        throw std::runtime_error("pgbouncer does not start; is it installed?");
      }
      return accepts_connections();
    });
  }
  pgbouncer(const pgbouncer&) = delete;
  pgbouncer& operator=(const pgbouncer&) = delete;
  ~pgbouncer() {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }

  [[nodiscard]] std::string socket_folder() const {
    return std::filesystem::path(folder_.file("users")).parent_path();
  }
  /// The same connection string, through this pooler.
  [[nodiscard]] std::string route(const std::string& conninfo) const {
    return conninfo + " host=" + folder_.file("");
  }

 private:
  [[nodiscard]] bool accepts_connections() const {
    try {
      const administrator client(route("user=casty dbname=postgres"));
      return true;
    } catch (const casty::error&) {
      return false;
    }
  }

  folder folder_;
  pid_t process_ = 0;
};

}  // namespace support::pg
