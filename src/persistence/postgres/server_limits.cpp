#include "persistence/postgres/server_limits.hpp"

#include <algorithm>
#include <climits>

namespace casty::postgres {

namespace {

// How long a statement may outlast the timeout of its client.
constexpr std::int64_t brief_grace_ms = 1000;
constexpr std::int64_t lengthy_grace_ms = 600'000;

// 0 would turn the limit off.
[[nodiscard]] std::string set_limit(const std::string& name, std::int64_t milliseconds) {
  return "SET LOCAL " + name + " = " +
         std::to_string(std::clamp<std::int64_t>(milliseconds, 1, INT_MAX)) + ';';
}

}  // namespace

std::string limit_lock_waits(duration timeout) {
  return set_limit("lock_timeout", timeout.count() / 1'000'000 * 9 / 10);
}

std::string limit_idle_time(duration timeout) {
  return set_limit("idle_in_transaction_session_timeout",
                   (timeout.count() / 1'000'000) + brief_grace_ms);
}

// `statement_timeout` counts for each statement. Only the check of the client ends a long series.
std::vector<std::string> transaction_limits(duration timeout, work_length length,
                                            bool can_check_client) {
  const bool is_brief = length == work_length::brief;
  const std::int64_t grace_ms = is_brief ? brief_grace_ms : lengthy_grace_ms;
  std::vector<std::string> limits{
      limit_lock_waits(timeout),
      set_limit("statement_timeout", (timeout.count() / 1'000'000) + grace_ms)};
  if (can_check_client && is_brief) {
    limits.push_back(set_limit("client_connection_check_interval", grace_ms));
  }
  return limits;
}

}  // namespace casty::postgres
