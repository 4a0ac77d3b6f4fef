// expect: casty::expose: the entities do not accept this message
// expect-note: exposed_message_is_not_in_the_protocol<Other, Sum>
#include "casty/http.hpp"

struct Get {
  casty::reply_to<long> reply_to;
};
struct Other {
  casty::reply_to<long> reply_to;
};
struct Sum : casty::protocol<Get> {};

void expose(casty::http_gateway& api, casty::entity_type<Sum> sums) {
#ifdef CASTY_CONTROL
  api.expose<Get>(sums);
#else
  api.expose<Get, Other>(sums);
#endif
}
