// Makes the first connection of its process to PostgreSQL, and prints the result. See libpq.py.
//
// usage: PROGRAM journal|storage|log|threads|fork|plugin|retry CONNINFO [FILE...]
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <exception>
#include <string>
#include <thread>

#include "casty/cluster/system.hpp"
#include "casty/persistence/postgres_journal.hpp"

namespace {

constexpr unsigned timeout_seconds = 30;

void connect_for(const std::string& use, const std::string& conninfo) try {
  casty::cluster_options options{.log = casty::log_level::error};
  if (use == "storage") {
    options.storage = conninfo;
    options.required_quorum = 2;  // no second node comes
    (void)casty::clustered_actor_system(options).storage();
  } else if (use == "log") {
    options.agreed_log = {.engine = casty::agreed_log_engine::postgres, .conninfo = conninfo};
    const casty::clustered_actor_system node(options);
  } else {
    (void)casty::postgres_journal(conninfo);
  }
  std::puts("connected");
} catch (const std::exception& failed) {
  std::puts(failed.what());
}

// The library opens the other end of the named pipe when its initialization begins.
void await_loading(const char* pipe) { ::close(::open(pipe, O_RDONLY)); }

void connect_in_child(const std::string& conninfo) {
  if (::fork() == 0) {
    ::alarm(timeout_seconds);
    connect_for("journal", conninfo);
    ::_exit(0);
  }
  ::wait(nullptr);
}

}  // namespace

int main(int /*count*/, char** arguments) {
  ::alarm(timeout_seconds);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const std::string use = arguments[1];
  const std::string conninfo = arguments[2];
  if (use == "plugin") {
    (void)::dlopen(arguments[3], RTLD_NOW | RTLD_LOCAL);
  } else if (use == "retry") {
    connect_for(use, conninfo);
    (void)std::rename(arguments[3], arguments[4]);
  }
  std::thread first(connect_for, use, conninfo);
  if (use == "threads") {
    await_loading(arguments[3]);
    connect_for(use, conninfo);
  } else if (use == "fork") {
    await_loading(arguments[3]);
    connect_in_child(conninfo);
  }
  first.join();
}
