// expect: casty: all entities would share the object behind a std::shared_ptr in their state
#include <memory>
#include <vector>

#include "../support/short_entity.hpp"

struct Cart {
#ifdef CASTY_CONTROL
  std::vector<std::shared_ptr<const long>> prices;
#else
  std::vector<std::shared_ptr<long>> prices;
#endif
};

const auto made = behaviors::entity(Cart{}, casty::on_event<Added>([](Cart&, Added) {}),
                                    casty::on_command<Put>([](const Cart&, Put) {}));
