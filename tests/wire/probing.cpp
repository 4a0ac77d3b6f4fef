#include "casty/wire/probing.hpp"

#include <map>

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

// Like QMap, these have a `mapped_type`, but their elements are no pairs.
template <class Value>
class Table {
 public:
  using mapped_type = Value;
};
template <class Value>
class SavedTable : public Table<Value> {};
template <class Archive, class Value>
void save(Archive& /*archive*/, const SavedTable<Value>& /*table*/) {}

static_assert(!casty::wire::known_to_cereal<Table<int>>);
static_assert(casty::wire::known_to_cereal<SavedTable<int>>);
static_assert(casty::wire::known_to_cereal<std::map<int, int>>);

}  // namespace probed_types
