// expect: casty::expose: the message is not a request
// expect-note: exposed_message_needs_a_reply_to<Add>
#include "casty/http.hpp"

struct Get {
  casty::reply_to<long> reply_to;
};
struct Add {};
struct Sum : casty::protocol<Get, Add> {};

void expose(casty::http_gateway& api, casty::entity_type<Sum> sums) {
#ifdef CASTY_CONTROL
  api.expose<Get>(sums);
#else
  api.expose<Get, Add>(sums);
#endif
}
