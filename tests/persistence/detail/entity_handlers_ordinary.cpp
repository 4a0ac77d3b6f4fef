// Correct handlers that look like mistakes. They must compile without a warning.
#pragma GCC diagnostic error "-Wdeprecated-declarations"

#include "casty/persistence/detail/entity_handlers.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"

namespace entity_handlers_ordinary_test {

namespace behaviors = casty::behaviors;

struct Named {
  std::string name;
};
struct Rename {
  std::string name;
  casty::reply_to<std::vector<Named>> reply_to;
};
struct GetName {
  casty::reply_to<std::string> reply_to;
};
struct Person : casty::protocol<Rename, GetName> {};

TEST_CASE("persistence/detail/entity_handlers: commands reply with their events, and read a copy") {
  casty::testkit::test_system system;
  const auto rename = [](const Rename& m) {
    m.reply_to.tell(std::vector<Named>{{m.name}});
    return std::vector<Named>{{m.name}};
  };
  const auto get_name = [](std::string name, const GetName& m) {
    m.reply_to.tell(std::move(name));
    return behaviors::same;
  };
  const auto person = system.spawn(behaviors::event_sourced(
      casty::event_sourcing{.entity_id = "a",
                            .journal = casty::in_memory_journal(),
                            .initial_state = std::string(),
                            .on_event = casty::on_event<Named>(
                                [](const std::string& /*name*/, const Named& e) { return e.name; }),
                            .on_command = casty::on_command<Person>(rename, get_name)}));

  CHECK(system.ask<Rename>(person, "Ada").get().size() == 1);
  CHECK(system.ask<GetName>(person).get() == "Ada");
}

}  // namespace entity_handlers_ordinary_test
