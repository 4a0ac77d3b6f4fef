// expect: casty::watched: the protocol lists watched<Request> without the request itself
// expect-note: watched_request_is_not_in_the_protocol<Get, Blind>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
const auto commands = casty::on_command<Live>(get);
const auto made = behaviors::entity(0L, events, commands);
#else
struct Blind : casty::protocol<Put, casty::watched<Get> > {};
const auto commands = casty::on_command<Blind>([](Put) {});
const auto made = behaviors::entity(0L, events, commands);
#endif
