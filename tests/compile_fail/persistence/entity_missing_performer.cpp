// expect: casty::behaviors::entity: no function performs this call
// expect-note: no_performer_for<Mail>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Mailer>([](Put) {}, [](const casty::answered<Mail>&) {});
const auto made = behaviors::entity(0L, events, commands, mailer());
#else
const auto commands = casty::on_command<Mailer>([](Put) {}, [](const casty::answered<Mail>&) {});
const auto made = behaviors::entity(0L, events, commands);
#endif
