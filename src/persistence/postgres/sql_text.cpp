#include "persistence/postgres/sql_text.hpp"

#include "core/hex_text.hpp"

namespace casty::postgres {

// The statements after a lock must see what its former holder has committed.
std::string begin_write(std::string_view columns) {
  return std::string(set_isolation) + select_write_settings(columns) + ';';
}

// - A reply means that events are on the disk, also if a reload turns `synchronous_commit` off.
// - Only a warning shows that the wait for a synchronous standby was canceled.
// - The session keeps the plans of functions and foreign keys, while a small table grows. So they
//   must use indexes. A scan without an alternative then looks costly enough to be compiled.
std::string select_write_settings(std::string_view columns) {
  return "SELECT set_config('synchronous_commit', "
         "replace(current_setting('synchronous_commit'), 'off', 'on'), true), "
         "set_config('client_min_messages', 'warning', true), "
         "set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)" +
         std::string(columns.empty() ? "" : ", ") + std::string(columns);
}

// Between dollar signs, a backslash does not depend on `standard_conforming_strings`.
std::string literal_of(std::string_view bytes) {
  std::string text = R"($$\x)";
  detail::append_hex(text, bytes);
  return text + "$$::bytea";
}

void array_text::add(std::int64_t number) {
  elements_ += empty() ? "" : ",";
  elements_ += std::to_string(number);
}

void array_text::add(std::string_view bytes) {
  elements_ += empty() ? R"(\\x)" : R"(,\\x)";
  detail::append_hex(elements_, bytes);
  has_bytes_ = has_bytes_ || !bytes.empty();
}

void array_text::add(byte_view bytes) {
  add(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

std::string array_text::literal(std::string_view type) const {
  return untyped_literal() + "::" + std::string(type) + "[]";
}

}  // namespace casty::postgres
