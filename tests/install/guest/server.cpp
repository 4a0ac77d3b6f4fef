// A correct program, for guest.py, which runs it with sanitizers and sends it signals.
//
// usage: server [exit | leak | serve]
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "casty/actor.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Echo {
  std::string text;
  casty::reply_to<std::string> reply_to;
};
struct Owner {
  int* number;
};

// The hook ends when a byte arrives on the standard input.
int serve(casty::actor_system& system) {
  bool has_read = false;
  const auto hook = system.before_termination("input", [&] {
    std::puts("terminating");
    (void)std::fflush(stdout);
    char byte = 0;
    has_read = ::read(STDIN_FILENO, &byte, 1) == 1;
  });
  return system.run_until_signal() && has_read ? 0 : 3;
}

}  // namespace

int main(int count, char** arguments) {
  const std::string_view mode = count == 2 ? arguments[1] : "";
  casty::actor_system system({.workers = 2, .log = casty::log_level::error});
  if (mode == "serve") {
    return serve(system);
  }
  // Only the actor points to the memory of its vector.
  const auto echo =
      system.spawn(behaviors::receive<Echo>([suffixes = std::vector<char>(100)](const Echo& m) {
        m.reply_to.tell(m.text + suffixes.back());
        return behaviors::same;
      }));
  for (int each = 0; each < 100; ++each) {
    (void)system.ask<Echo>(echo, std::string(40, 'x')).get();
  }
  if (mode == "leak") {
    const auto careless = system.spawn(behaviors::receive<Owner>(behaviors::ignore<Owner>));
    for (int each = 0; each < 100; ++each) {
      careless.tell(Owner{new int});
    }
  } else if (mode == "exit") {
    // Only a block points to the memory of the reply.
    const auto unread = system.ask<Echo>(echo, std::string(40, 'x'));
    system.drain();
    std::exit(0);  // NOLINT(concurrency-mt-unsafe): the actors still exist
  }
}
