#include "ledger/cluster/private_postgres.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <sstream>
#include <system_error>

#include <pwd.h>
#include <unistd.h>

#include "ledger/bytes.hpp"

namespace ledger {

namespace {

namespace fs = std::filesystem;

constexpr std::chrono::milliseconds check_interval{50};
constexpr std::array programs_needed = {"initdb", "postgres", "pg_isready"};
constexpr const char* server_user = "postgres";  // PostgreSQL does not run as root

// Looks in PATH, and where Debian installs PostgreSQL, which has a folder for each version.
fs::path find_programs() {
  std::vector<fs::path> folders;
  const char* const path = std::getenv("PATH");
  std::istringstream search(path == nullptr ? "" : path);
  for (std::string folder; std::getline(search, folder, ':');) {
    folders.emplace_back(folder);
  }
  std::error_code none;
  std::vector<fs::path> versions;
  for (const auto& each : fs::directory_iterator("/usr/lib/postgresql", none)) {
    versions.push_back(each.path() / "bin");
  }
  std::ranges::sort(versions, std::greater());
  folders.insert(folders.end(), versions.begin(), versions.end());
  for (const fs::path& each : folders) {
    if (std::ranges::all_of(programs_needed,
                            [&](const char* name) { return fs::exists(each / name, none); })) {
      return each;
    }
  }
  throw file_error(
      "cannot find PostgreSQL; install it, or name a server with --journal postgres:CONNINFO");
}

std::string all_errors(child_process& program) {
  std::string text;
  for (const std::string& each : program.errors().lines()) {
    text += "\n" + each;
  }
  return text;
}

}  // namespace

temporary_folder::temporary_folder() {
  std::string name = (fs::temp_directory_path() / "ledger.XXXXXX").string();
  if (::mkdtemp(name.data()) == nullptr) {
    throw std::system_error(errno, std::generic_category(), "cannot create " + name);
  }
  path_ = name;
}

temporary_folder::~temporary_folder() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

private_postgres::private_postgres(signals& stopped) {
  const fs::path programs = find_programs();
  if (::getuid() == 0) {
    const passwd* const user = ::getpwnam(server_user);
    if (user == nullptr || ::chown(folder_.path().c_str(), user->pw_uid, user->pw_gid) != 0) {
      throw file_error("PostgreSQL does not run as root, and there is no user postgres");
    }
  }
  const std::string data = folder_.path() / "data";
  child_process creating(as_its_user({programs / "initdb", "-D", data, "-U", "ledger", "-A",
                                      "trust", "-E", "UTF8", "--locale", "C"}));
  if (creating.wait() != 0) {
    throw file_error("cannot create a database:" + all_errors(creating));
  }
  server_.emplace(as_its_user({programs / "postgres", "-D", data, "-c", "listen_addresses=", "-c",
                               "unix_socket_directories=" + folder_.path().string(), "-c",
                               "log_min_messages=fatal"}));
  const std::vector<std::string> is_ready = {programs / "pg_isready", "-h", folder_.path(), "-q"};
  while (child_process(is_ready).wait() != 0) {
    check();
    stopped.pause(check_interval);
  }
}

void private_postgres::check() {
  if (server_->status()) {
    throw file_error("PostgreSQL has ended:" + all_errors(*server_));
  }
}

private_postgres::~private_postgres() {
  server_->send_signal(SIGINT);  // ends the connections
  (void)server_->wait();
}

std::string private_postgres::conninfo() const {
  return "host=" + folder_.path().string() + " user=ledger dbname=postgres";
}

std::vector<std::string> private_postgres::as_its_user(std::vector<std::string> command) const {
  if (::getuid() == 0) {
    const std::string group = "--regid=" + std::string(server_user);
    command.insert(command.begin(), {"setpriv", "--reuid=" + std::string(server_user), group,
                                     "--clear-groups", "--pdeathsig", "INT"});
  }
  return command;
}

}  // namespace ledger
