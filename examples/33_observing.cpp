// A service adds a health check to its observer, and reads its own metrics. With the argument
// `serve`, it keeps running: open http://127.0.0.1:9464, or try `casty top`.
#include <cstdio>
#include <exception>
#include <string_view>

#include "casty/observe.hpp"

#include "replicated_account.hpp"

// part: an observer
void run_bank(bool serves) {
  casty::clustered_actor_system system(
      {.name = "bank", .log = casty::log_level::error, .storage = "memory"});
  casty::observer observer(system, {.port = serves ? 9464 : 0});  // 0: any free port
  const casty::journal journal = system.storage();
  observer.add_condition("storage", [&observer, journal] { return observer.responds(journal); });
  const auto account = host_accounts(system)["alice"];
  system.started();
  observer.set_ready();

  (void)system.ask<Deposit>(account, 1000).get();
  (void)system.ask<Deposit>(account, 500).get();
  const casty::metrics_snapshot metrics = casty::metrics_of(system);
  std::printf("deposits: %g\n",
              metrics.value_of("casty_messages_handled_total", {{"message", "Deposit"}}));
  std::printf("accounts: %g\n", metrics.value_of("casty_entities"));

  if (serves) {
    system.tick("savings", account, Deposit{1, casty::ignored}, casty::duration::milliseconds(10));
    system.run_until_signal();
  }
}
// end of part

int main(int argument_count, char** arguments) {
  try {
    run_bank(argument_count == 2 && std::string_view(arguments[1]) == "serve");
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
// deposits: 2
// accounts: 1
