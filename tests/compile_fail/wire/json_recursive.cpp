// expect: casty::json: this part of the type has no JSON form
// expect-note: has_no_json_form<Holder, Holder>
#include "casty/wire/json.hpp"

struct Holder {
#ifdef CASTY_CONTROL
  std::vector<int> value;
#else
  std::vector<Holder> value;
#endif
};

std::string write(const Holder& holder) { return casty::to_json(holder); }
