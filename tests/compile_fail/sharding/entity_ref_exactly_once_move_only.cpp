// expect: casty::exactly_once: the request cannot be copied for a retry
// expect-note: exactly_once_needs_a_request_that_can_be_copied<Store>
#include <memory>
#include <string>

#include "casty/cluster.hpp"

struct Store {
#ifdef CASTY_CONTROL
  std::string document;
#else
  std::unique_ptr<std::string> document;
#endif
  casty::reply_to<int> reply_to;
};

void store(casty::clustered_actor_system& node, const casty::entity_ref<Store>& library) {
  (void)node.ask<Store>(library.exactly_once(), decltype(Store::document)());
}
