// The names of the messages that this program can store as reminders or deliveries.
#include <functional>
#include <set>
#include <string>

#include "casty/persistence/detail/stored_message.hpp"
#include "runtime/services/measures.hpp"

namespace casty::detail {

namespace {

// Files add to it before `main`, in any order. Nodes may outlive static objects.
locked<std::set<std::string, std::less<>>>& stored_message_names() {
  static auto* const names = new locked<std::set<std::string, std::less<>>>;
  return *names;
}

}  // namespace

bool note_stored_message(std::string_view name) {
  return stored_message_names().change([name](auto& names) { return names.emplace(name).second; });
}

bool is_stored_message(std::string_view name) {
  return stored_message_names().change([name](const auto& names) { return names.contains(name); });
}

}  // namespace casty::detail
