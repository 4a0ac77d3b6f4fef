// expect: casty::on_command: the handler takes a copy of the state
// expect-note: command_handler_copies_the_state<Put, Tally>
// lines: g++ 28 clang 45
#include "../support/short_entity.hpp"

struct Tally {
  int count = 0;
};

#ifdef CASTY_CONTROL
const auto put = [](const Tally&, const Put&) {};
#else
const auto put = [](Tally tally, const Put&) { ++tally.count; };
#endif

const auto made =
    behaviors::entity(Tally{}, casty::on_event<Added>([](Tally& tally, Added) { ++tally.count; }),
                      casty::on_command<Put>(put));
