// expect(g++): TakeACommandContextInsteadOfAuto
// clang prints the instantiations of the generic lambda before the note with that name.
// expect(clang): call to deleted member function 'reminders'
// expect-note: TakeACommandContextInsteadOfAuto
// lines: g++ 30 clang 40
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto made = behaviors::event_sourced(casty::event_sourcing{
    .entity_id = "a",
    .journal = casty::in_memory_journal(),
    .initial_state = 0L,
    .on_event = casty::on_event<Added>([](long sum, Added) { return sum + 1; }),
    .on_command = casty::on_command<Put>([](casty::command_context<Put>& ctx, Put) {
      ctx.reminders().once("key", Put{}, casty::duration::seconds(1));
      return behaviors::same;
    })});
#else
const auto made = behaviors::event_sourced(casty::event_sourcing{
    .entity_id = "a",
    .journal = casty::in_memory_journal(),
    .initial_state = 0L,
    .on_event = casty::on_event<Added>([](long sum, Added) { return sum + 1; }),
    .on_command = casty::on_command<Put>([](auto& ctx, Put) {
      ctx.reminders().once("key", Put{}, casty::duration::seconds(1));
      return behaviors::same;
    })});
#endif
