// expect: casty::json: this part of the type has no JSON form
// expect-note: has_no_json_form<Holder, std::variant<int, int>
#include "casty/wire/json.hpp"

struct Holder {
#ifdef CASTY_CONTROL
  std::variant<int, bool> value;
#else
  std::variant<int, int> value;
#endif
};

std::string write(const Holder& holder) { return casty::to_json(holder); }
