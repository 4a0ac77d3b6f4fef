// expect: two_messages_of_one_name*Price*Stock*its own name
// flags: -Werror=deprecated-declarations
// lines: g++ 19 clang 25
#include "casty/cluster.hpp"

template <class Tag>
struct Set {
  long value;
};
struct Price;
struct Stock;

template <class Tag>
struct casty::schema<Set<Tag>> {
  static constexpr std::string_view name = "Set";
};
#ifdef CASTY_CONTROL
template <>
struct casty::schema<Set<Stock>> {
  static constexpr std::string_view name = "SetStock";
};
#endif

struct Shelf : casty::protocol<Set<Price>, Set<Stock>> {};

auto find_shelf(casty::clustered_actor_system& node) {
  return node.lookup<Shelf>("/user/shelf", "10.0.0.2:25520");
}
