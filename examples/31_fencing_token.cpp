// A lock protects a row in a database. Its holder is paused for so long that another process gets
// the lock. When the first one continues, the database refuses its token.
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>

#include <sqlite3.h>

#include "casty/ddata.hpp"

#include "three_processes.hpp"

std::string database_path(pid_t run) {
  return std::filesystem::temp_directory_path() / ("casty-fencing-" + std::to_string(run) + ".db");
}

// Returns the number of changed rows.
int execute(const std::string& path, const char* statement, const std::string& text = {},
            std::uint64_t number = 0) {
  sqlite3* opened = nullptr;
  sqlite3_stmt* prepared = nullptr;
  sqlite3_open(path.c_str(), &opened);
  const std::unique_ptr<sqlite3, int (*)(sqlite3*)> database(opened, sqlite3_close);
  sqlite3_prepare_v2(opened, statement, -1, &prepared, nullptr);
  const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> query(prepared, sqlite3_finalize);
  sqlite3_bind_text(prepared, 1, text.c_str(), -1, nullptr);
  sqlite3_bind_int64(prepared, 2, static_cast<sqlite3_int64>(number));
  if (sqlite3_step(prepared) != SQLITE_DONE) {
    throw std::runtime_error(path + ": " + sqlite3_errmsg(opened));
  }
  return sqlite3_changes(opened);
}

// part: fenced write
// The row keeps the greatest token that has written to it, and refuses smaller ones.
bool write_report(const std::string& path, const casty::held_lock& lock, const std::string& text) {
  return execute(path, "UPDATE reports SET text = ?1, token = ?2 WHERE token <= ?2", text,
                 lock.token()) == 1;
}
// end of part

void hold_and_pause(casty::clustered_actor_system& node) {
  const auto data = node.distributed();
  const casty::held_lock lock = data.lock("report").hold().get();
  data.barrier("locked").arrive(3).get();
  raise(SIGSTOP);  // like a suspended virtual machine
  const bool is_written = write_report(database_path(getppid()), lock, "outdated");
  std::printf("the former holder has %s\n", is_written ? "written" : "been refused");
  std::fflush(stdout);
  _exit(0);
}

void take_over(casty::clustered_actor_system& node, pid_t holder) {
  const std::string path = database_path(getpid());
  execute(path, "CREATE TABLE reports AS SELECT '' AS text, 0 AS token");
  const auto data = node.distributed();
  data.barrier("locked").arrive(3).get();

  const casty::held_lock lock = data.lock("report").hold().get();
  std::printf("the new holder has %s\n",
              write_report(path, lock, "current") ? "written" : "been refused");
  std::fflush(stdout);

  kill(holder, SIGCONT);
  siginfo_t ended{};
  waitid(P_PID, static_cast<id_t>(holder), &ended, WEXITED | WNOWAIT);
  std::filesystem::remove(path);
}

int main() {
  return run_three_processes(take_over, hold_and_pause, [](casty::clustered_actor_system& node) {
    node.distributed().barrier("locked").arrive(3).get();
  });
}
// the new holder has written
// the former holder has been refused
