#include "core/check.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace casty::detail {

namespace {

std::atomic<void (*)(const char*)> check_handler = nullptr;

}  // namespace

// The log has a thread of its own, which would not write the line before the abort.
void check_failed(const char* rule, const char* file, int line) noexcept {
  if (auto* const handler = check_handler.load()) {
    handler(rule);
    return;
  }
  (void)std::fprintf(stderr, "casty: this invariant does not hold, please report it: %s (%s:%d)\n",
                     rule, file, line);
  std::abort();
}

void on_failed_check(void (*handler)(const char* rule)) noexcept { check_handler.store(handler); }

}  // namespace casty::detail
