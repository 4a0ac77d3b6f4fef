// expect: casty::distributed: equal keys of this type can have different bytes
// expect-note: cannot_be_a_key<*unordered_set<int
#include <set>
#include <unordered_set>

#include "casty/ddata.hpp"

#ifdef CASTY_CONTROL
using Group = std::set<int>;
#else
using Group = std::unordered_set<int>;
#endif

bool store(const casty::distributed_data& data) { return data.set<Group>("groups").add({1}).get(); }
