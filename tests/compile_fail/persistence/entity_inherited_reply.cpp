// expect: inherited_reply_is_not_returned*Close*return the reply
// lines: g++ 25 clang 46
// flags: -Werror=deprecated-declarations
#include <boost/hana/adapt_struct.hpp>

#include "casty/persistence/entity.hpp"

struct Asking {
  casty::reply_to<casty::done> reply_to;
};
struct Close : Asking {};
BOOST_HANA_ADAPT_STRUCT(Close, reply_to);
struct Closed {};

auto door() {
  return casty::behaviors::entity(0, casty::on_event<Closed>(casty::behaviors::ignore<Closed>),
                                  casty::on_command<Close>([](const Close&) {
#ifdef CASTY_CONTROL
                                    return casty::done{};
#endif
                                  }));
}
