// expect: casty::behaviors::entity: the state cannot be copied
// expect-note: entity_state_must_be_copyable<Cart>
#include "../support/short_entity.hpp"

struct Cart {
#ifdef CASTY_CONTROL
  std::vector<int> items;
#else
  std::vector<std::unique_ptr<int> > items;
#endif
};

const auto changes = casty::on_event<Added>([](Cart&, Added) {});
const auto commands = casty::on_command<Put>([](Put) {});
const auto made = behaviors::entity(Cart{}, changes, commands);
