#include "persistence/postgres/prepared_statements.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace casty::postgres {

namespace {

constexpr std::string_view missing_statement_state = "26000";
constexpr std::string_view duplicate_statement_state = "42P05";
constexpr std::string_view changed_result_state = "0A000";  // among other unsupported features

enum class argument_form : std::uint8_t { placeholder, literal };

[[nodiscard]] std::string text_with(argument_form form, const repeated_statement& repeated) {
  std::string text = repeated.before_arguments;
  std::size_t number = 0;
  for (const repeated_statement::argument& each : repeated.arguments) {
    text += ++number == 1 ? "" : ",";
    if (form == argument_form::placeholder) {
      text += '$' + std::to_string(number);
    } else {
      text += each.literal;
    }
    text.append("::").append(each.type);
  }
  text.append(repeated.after_arguments).push_back(';');
  return text;
}

// The statement already has the types, and the server would spend time on each cast.
[[nodiscard]] std::string execution_of(const std::string& name,
                                       const repeated_statement& repeated) {
  std::string text = "EXECUTE " + name;
  char separator = '(';
  for (const repeated_statement::argument& each : repeated.arguments) {
    text += std::exchange(separator, ',');
    text += each.literal;
  }
  text += repeated.arguments.empty() ? ";" : ");";
  return text;
}

}  // namespace

// A name contains the hash of its text. So it does not select another statement, even if a proxy
// passes the message to a session in which another client has prepared its statements.
std::string prepared_statements::sql_of(const repeated_statement& repeated,
                                        const std::function<void(std::string)>& execute) {
  if (!is_enabled_) {
    return text_with(argument_form::literal, repeated);
  }
  std::string text = text_with(argument_form::placeholder, repeated);
  auto known = names_.find(text);
  if (known == names_.end()) {
    std::string name = "casty_" + std::string(repeated.label) + '_' +
                       std::to_string(std::hash<std::string>()(text));
    execute("PREPARE " + name + " AS " + text);
    known = names_.emplace(std::move(text), std::move(name)).first;
  }
  return execution_of(known->second, repeated);
}

bool prepared_statements::disable_after(const refusal& refused) noexcept {
  const bool may_be_cause = refused.has_state(missing_statement_state) ||
                            refused.has_state(duplicate_statement_state) ||
                            refused.has_state(changed_result_state);
  return may_be_cause && std::exchange(is_enabled_, false);
}

}  // namespace casty::postgres
