#include "persistence/postgres/confidential_values.hpp"

#include <utility>

namespace casty::postgres {

// Events without fields have nothing to hide, and so save the round trip.
std::string confidential_values::add(const array_text& values) {
  if (!values.has_bytes()) {
    return values.literal("bytea");
  }
  const std::string number = std::to_string(++count_);
  const std::string name = "'casty.values_" + number + "'";
  sql_ += count_ == 1 ? "SELECT " : ", ";
  // `set_config` returns its value, which must not travel back.
  sql_ += "set_config(" + name + ", $" + number + ", true) IS NULL";
  values_.add_text(values.text());
  return "current_setting(" + name + ")::bytea[]";
}

statement confidential_values::take_statement() { return {sql_.c_str(), std::move(values_)}; }

}  // namespace casty::postgres
