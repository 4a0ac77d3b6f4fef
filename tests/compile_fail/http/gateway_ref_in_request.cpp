// expect: casty::json: this part of the type has no JSON form
// expect-note: has_no_json_form<Follow, casty::actor_ref<Get>
#include "casty/http.hpp"

struct Get {
  casty::reply_to<long> reply_to;
};
struct Follow {
  casty::actor_ref<Get> follower;
  casty::reply_to<long> reply_to;
};
struct Sum : casty::protocol<Get, Follow> {};

void expose(casty::http_gateway& api, casty::entity_type<Sum> sums) {
#ifdef CASTY_CONTROL
  api.expose<Get>(sums);
#else
  api.expose<Get, Follow>(sums);
#endif
}
