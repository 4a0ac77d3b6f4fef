// expect: casty::http_gateway: the adaptation for Boost.Hana leaves out
// expect-note: reply_to_is_not_adapted<Find>
// lines: g++ 25 clang 30
#include <boost/hana/adapt_struct.hpp>

#include "casty/http/gateway.hpp"

struct Find {
  int id = 0;
  casty::reply_to<int> reply_to = casty::ignored;
};
template <>
struct casty::schema<Find> {
  static constexpr bool is_lossless = true;
};
#ifdef CASTY_CONTROL
BOOST_HANA_ADAPT_STRUCT(Find, id, reply_to);
#else
BOOST_HANA_ADAPT_STRUCT(Find, id);
#endif

void expose(casty::http_gateway& api) { api.expose<Find>(casty::entity_type<Find>("books")); }
