// expect: casty::behaviors: a message has no handler
// expect-note: no_handler_for<casty::answered<Mail>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Mailer>([](Put) {}, [](const casty::answered<Mail>&) {});
const auto made = behaviors::entity(0L, events, commands, mailer());
#else
const auto commands = casty::on_command<Mailer>([](Put) {});
const auto made = behaviors::entity(0L, events, commands, mailer());
#endif
