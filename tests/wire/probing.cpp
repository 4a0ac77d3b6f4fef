#include "casty/wire/probing.hpp"

#include "casty/wire/archive.hpp"

namespace probed_types {

using casty::wire::detail::readable_by_cereal;

struct Complete {
  void serialize(auto& archive) { archive.must_not_be_instantiated(); }
};
struct MemberSave {
  void save(auto& /*archive*/) const {}
};
struct FreeSave {};
void save(auto& /*archive*/, const FreeSave& /*value*/) {}
struct Constructed : MemberSave {
  static void load_and_construct(auto& /*archive*/, cereal::construct<Constructed>& /*make*/) {}
};

static_assert(readable_by_cereal<Complete> && readable_by_cereal<Constructed>);
static_assert(!readable_by_cereal<MemberSave> && !readable_by_cereal<FreeSave>);

}  // namespace probed_types
