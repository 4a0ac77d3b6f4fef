// expect: casty::persist: this type is not an event of the entity
// expect-note: event_is_not_in_the_protocol<Put, Added>
#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
void handle(context<Put>& ctx) { ctx.persist(Added{}); }
#else
void handle(context<Put>& ctx) { ctx.persist(Put{}); }
#endif
