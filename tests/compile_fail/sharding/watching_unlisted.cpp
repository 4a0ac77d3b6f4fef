// expect: casty::behaviors::watching: the entity does not allow watching this request
// expect-note: watching_needs_in_the_protocol<casty::watched<Get>, Both>
#include "casty/cluster.hpp"

#include "../support/short_entity.hpp"

#ifdef CASTY_CONTROL
constexpr casty::entity_type<Live> sums("sums");
#else
constexpr casty::entity_type<Both> sums("sums");
#endif

const auto made = behaviors::watching<Get>(sums["a"], [](long) {});
