#include "wire/warn_once.hpp"

#include <algorithm>
#include <cstdio>
#include <mutex>
#include <set>

namespace casty::wire {

void warn_once(std::string_view subject, const std::string& statement) {
  static std::mutex mutex;
  static auto* const reported = new std::set<std::string>;  // actors may outlive static objects
  if (const std::lock_guard lock(mutex); !reported->insert(statement).second) {
    return;
  }
  std::string line = "casty: warning: " + std::string(subject) + statement;
  std::ranges::replace_if(line, [](unsigned char letter) { return letter < ' '; }, '?');
  (void)std::fputs((line + '\n').c_str(), stderr);
}

}  // namespace casty::wire
