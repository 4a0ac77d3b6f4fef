// expect: casty::wire: a field cannot be serialized
// expect-note: cannot_be_serialized<Placed, casty::field<2>, Range<int>
#include <string_view>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"

template <class Number>
struct Range {
  Number low;
  Number high;
};

#ifdef CASTY_CONTROL
template <>
struct casty::schema<Range<int>> {
  static constexpr std::string_view name = "Range";
};
#endif

struct Place {};
struct Placed {
  int count;
  Range<int> price;
};

casty::behavior<Place> order() {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "order",
      .journal = casty::in_memory_journal(),
      .initial_state = 0,
      .on_event = casty::on_event<Placed>([](int count, Placed) { return count + 1; }),
      .on_command =
          casty::on_command<Place>([](Place) { return casty::behaviors::persisted(Placed{}); })});
}
