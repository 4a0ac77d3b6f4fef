// A program without a cluster gets an observer, and reads its own metrics. With the argument
// `serve`, it keeps running: open http://127.0.0.1:9464, or try `casty top`.
#include <cstdio>
#include <exception>
#include <string_view>

#include "casty/observe.hpp"

#include "event_sourced_account.hpp"

// part: an observer
void run_bank(bool serves) {
  const casty::journal journal = casty::in_memory_journal();
  casty::actor_system system("bank");
  casty::observer observer(system, {.port = serves ? 9464 : 0});  // 0: any free port
  observer.add(journal, "accounts");
  observer.add_condition("journal", [&] { return observer.responds(journal); });
  const auto account = system.spawn(bank_account("acc-001", journal), "account");
  observer.set_ready();

  account.tell(Deposit{1000});
  account.tell(Deposit{500});
  system.drain();
  const casty::metrics_snapshot metrics = casty::metrics_of(system);
  std::printf("deposits: %g\n",
              metrics.value_of("casty_messages_handled_total", {{"message", "Deposit"}}));
  std::printf("stored events: %g\n", metrics.value_of("casty_journal_events_total"));

  if (serves) {
    system.tick("savings", account, Deposit{1}, casty::duration::milliseconds(10));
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
// stored events: 2
