// expect: casty::on_command: a command handler cannot change the state
// expect-note: command_cannot_change_the_state_use_persist<Put>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto made = behaviors::event_sourced(casty::event_sourcing{
    .entity_id = "a",
    .journal = casty::in_memory_journal(),
    .initial_state = 0L,
    .on_event = casty::on_event<Added>([](long sum, Added) { return sum + 1; }),
    .on_command = casty::on_command<Put>([](const long&, Put) { return behaviors::same; })});
#else
const auto made = behaviors::event_sourced(casty::event_sourcing{
    .entity_id = "a",
    .journal = casty::in_memory_journal(),
    .initial_state = 0L,
    .on_event = casty::on_event<Added>([](long sum, Added) { return sum + 1; }),
    .on_command = casty::on_command<Put>([](long&, Put) { return behaviors::same; })});
#endif
