#include "persistence/postgres/type_table.hpp"

#include <string>
#include <utility>
#include <vector>

#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

void type_table::forget_outdated() {
  if (std::exchange(generation_, session_->generation()) != session_->generation()) {
    ids_.clear();
    types_.clear();
  }
}

// Without NOT EXISTS, each start of a process would use up a number.
std::int64_t type_table::id_of(const stored_type& type) {
  forget_outdated();
  const wire::type_label& label = type.label();
  if (const auto known = ids_.find(&label); known != ids_.end()) {
    return known->second;
  }
  const std::string values = literal_of(label.name) + ", " + std::to_string(label.version) + ", " +
                             literal_of(label.description);
  const std::string find =
      "SELECT id FROM casty.types WHERE (name, version, description) = (" + values + ')';
  const std::vector<rows> found =
      session_->write("INSERT INTO casty.types(name, version, description) SELECT " + values +
                      " WHERE NOT EXISTS (" + find + ") ON CONFLICT DO NOTHING;" + find);
  return ids_[&label] = found.front().number(0, 0);
}

// Another process may have stored the type since the types were read.
stored_value type_table::value_in(const rows& found, int row, int column) {
  forget_outdated();
  const std::int64_t id = found.number(row, column);
  if (!types_.contains(id)) {
    const std::vector<rows> results =
        session_->read({{"SELECT id, name, version, description FROM casty.types"}});
    const rows& types = results.front();
    for (int at = 0; at < types.count(); ++at) {
      const stored_type type(
          {types.text(at, 1), static_cast<std::uint32_t>(types.number(at, 2)), types.text(at, 3)});
      types_.insert_or_assign(types.number(at, 0), type);
      ids_.insert_or_assign(&type.label(), types.number(at, 0));
    }
  }
  const auto known = types_.find(id);
  if (known == types_.end()) {
    throw failure(errc::corrupt, "an event has the unknown type " + std::to_string(id), false);
  }
  const byte_view value = found.bytes(row, column + 1);
  return {known->second, std::vector<std::byte>(value.begin(), value.end())};
}

}  // namespace casty::postgres
