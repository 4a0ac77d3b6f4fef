// A ticket that expires two seconds after its sale, also if the program does not run then.
#include <chrono>
#include <cstdio>
#include <exception>
#include <string>
#include <thread>

#include <casty/persistence.hpp>

using namespace std::chrono_literals;

struct Sell {
  casty::reply_to<bool> reply_to;
};
struct Expire {};
struct Ticket : casty::protocol<Sell, Expire> {};

struct Changed {
  bool is_valid;
};

casty::behavior<Ticket> ticket(const casty::journal& journal) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "ticket",
      .journal = journal,
      .initial_state = false,
      .on_event = casty::on_event<Changed>([](Changed e) { return e.is_valid; }),
      .on_command = casty::on_command<Ticket>(
          [](casty::command_context<Ticket>& ctx, const Sell& m) {
            ctx.reminders().once("expiry", Expire{}, 2s);
            m.reply_to.tell(true);
            return casty::behaviors::persisted(Changed{true});
          },
          [](casty::command_context<Ticket>& ctx, Expire) {
            ctx.after_commit([] { std::puts("the ticket has expired"); });
            return casty::behaviors::persisted(Changed{false});
          }),
  });
}

int main(int argument_count, char** arguments) try {
  casty::actor_system system("museum");
  const auto actor = system.spawn(ticket(casty::sqlite_journal("tickets.db")));
  if (argument_count == 2 && std::string(arguments[1]) == "sell") {
    system.ask<Sell>(actor).get();
    std::puts("sold");
  } else {
    std::this_thread::sleep_for(3s);
    std::puts("three seconds have passed");
  }
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
