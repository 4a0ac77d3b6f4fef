// expect: casty::json: this part of the type has no JSON form
// expect-note: has_no_json_form<Holder, std::optional<std::optional<int>
#include "casty/wire/json.hpp"

struct Holder {
#ifdef CASTY_CONTROL
  std::optional<int> value;
#else
  std::optional<std::optional<int> > value;
#endif
};

std::string write(const Holder& holder) { return casty::to_json(holder); }
