// expect-note: if_this_copy_fails_hold_the_value_in_a_unique_ptr
#include "casty/actor.hpp"

#include "../support/bank.hpp"

// Like a standard container, it declares a copy constructor for all elements.
template <class Element>
class Box {
 public:
  Box() = default;
  Box(const Box& other) : element_(other.element_) {}
  Box(Box&&) noexcept = default;

 private:
  Element element_{};
};

struct Key {
  Key() = default;
  Key(Key&&) = default;
};

#ifdef CASTY_CONTROL
using Vault = Box<int>;
#else
using Vault = Box<Key>;
#endif

casty::behavior<Deposit> account() { return behaviors::with_state<Deposit>(Vault{}, deposit); }
