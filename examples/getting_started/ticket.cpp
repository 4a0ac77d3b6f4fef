// A ticket that expires two seconds after its sale, also if the program does not run then.
#include <chrono>
#include <cstdio>
#include <exception>
#include <future>
#include <string>

#include <casty/persistence.hpp>

using namespace std::chrono_literals;

enum class Refusal : char { sold_already };
using Verdict = casty::verdict<casty::done, Refusal>;

struct Sell {
  casty::reply_to<Verdict> reply_to;
};
struct Expire {};
struct Ticket : casty::protocol<Sell, Expire> {};

struct Changed {
  bool is_valid;
};
using context = casty::entity_context<Ticket, Changed>;

Verdict sell(context& ctx, bool is_valid, const Sell& /*m*/) {
  if (is_valid) {
    return casty::rejected(Refusal::sold_already);
  }
  ctx.reminders().once("expiry", Expire{}, 2s);
  ctx.persist(Changed{true});
  return {};
}

casty::entity_behavior<Ticket> ticket(std::promise<void>& expired) {
  const auto expire = [&expired](context& ctx, Expire) {
    ctx.persist(Changed{false});
    ctx.after_commit([&expired] { expired.set_value(); });
  };
  return casty::behaviors::entity(false,
                                  casty::on_event<Changed>([](Changed e) { return e.is_valid; }),
                                  casty::on_command<Ticket>(sell, expire));
}

int main(int argument_count, char** arguments) try {
  std::promise<void> expired;
  casty::actor_system system("museum");
  const casty::journal journal = casty::sqlite_journal("tickets.db");
  const auto actor = system.spawn(ticket(expired).stored_in(journal, "ticket"));
  if (argument_count == 2 && std::string(arguments[1]) == "sell") {
    std::puts(system.ask<Sell>(actor).get().is_rejected() ? "it is sold already" : "sold");
  } else if (expired.get_future().wait_for(3s) == std::future_status::ready) {
    std::puts("the ticket has expired");
  } else {
    std::puts("nothing has happened");
  }
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
