// A ticket that expires two seconds after its sale, also if the program does not run then.
#include <chrono>
#include <cstdio>
#include <exception>
#include <future>
#include <string>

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

casty::behavior<Ticket> ticket(const casty::journal& journal, std::promise<void>& expired) {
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
          [&expired](casty::command_context<Ticket>& ctx, Expire) {
            ctx.after_commit([&expired] { expired.set_value(); });
            return casty::behaviors::persisted(Changed{false});
          }),
  });
}

int main(int argument_count, char** arguments) try {
  std::promise<void> expired;
  casty::actor_system system("museum");
  const auto actor = system.spawn(ticket(casty::sqlite_journal("tickets.db"), expired));
  if (argument_count == 2 && std::string(arguments[1]) == "sell") {
    system.ask<Sell>(actor).get();
    std::puts("sold");
  } else if (expired.get_future().wait_for(3s) == std::future_status::ready) {
    std::puts("the ticket has expired");
  } else {
    std::puts("nothing has happened");
  }
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
