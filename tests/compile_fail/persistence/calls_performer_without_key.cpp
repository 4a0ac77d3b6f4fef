// expect: casty::perform: the function has the wrong signature
// expect-note: performer_must_take_call_and_key_and_give<Mail, bool>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto made = mailer();
#else
const auto made = casty::perform<Mail>([](const Mail&) { return true; });
#endif
