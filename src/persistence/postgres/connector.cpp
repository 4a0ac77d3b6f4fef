#include "persistence/postgres/connector.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <future>
#include <thread>
#include <utility>

#include "persistence/postgres/connection_string.hpp"
#include "persistence/postgres/libpq.hpp"
#include "persistence/store_requests.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::postgres {

namespace {

// In seconds, as libpq expects it, rounded up. libpq waits at least two seconds.
[[nodiscard]] std::string whole_seconds(duration timeout) {
  return std::to_string(
      std::min<std::int64_t>(((timeout.count() - 1) / 1'000'000'000) + 1, INT_MAX / 1000));
}

// A later value counts, so `conninfo` has precedence. Keepalives keep firewalls from dropping an
// idle connection silently.
[[nodiscard]] connection_handle connect_blocking(const std::string& conninfo, duration timeout,
                                                 wanted_host wanted) {
  const std::string seconds = whole_seconds(timeout);
  const std::array<const char*, 6> names{"connect_timeout", "fallback_application_name",
                                         "keepalives_idle", "target_session_attrs",
                                         "dbname",          nullptr};
  const std::array<const char*, 6> values{
      seconds.c_str(),  "casty", "30", wanted == wanted_host::writable ? "read-write" : nullptr,
      conninfo.c_str(), nullptr};
  return connection_handle(libpq().PQconnectdbParams(names.data(), values.data(), 1));
}

}  // namespace

void connection_closer::operator()(pg_conn* handle) const noexcept { libpq().PQfinish(handle); }

// Only the blocking function of libpq goes on to the next host after a timeout, and it cannot be
// interrupted. So it runs on a thread that a journal can leave behind at its end.
connection_handle open_connection(const std::string& conninfo, const wait_limit& limit,
                                  wanted_host wanted) {
  const bool hides_reason = may_quote_password(conninfo);
  std::packaged_task<connection_handle()> attempt([conninfo, timeout = limit.timeout(), wanted] {
    detail::name_this_thread("casty-pg-open");
    return connect_blocking(conninfo, timeout, wanted);
  });
  std::future<connection_handle> opened = attempt.get_future();
  std::thread connecting(std::move(attempt));
  try {
    limit.with_timeout(duration::max()).wait([&](int milliseconds) {
      return opened.wait_for(std::chrono::milliseconds(milliseconds)) == std::future_status::ready;
    });
  } catch (...) {
    connecting.detach();
    throw;
  }
  connecting.join();
  connection_handle handle = opened.get();
  if (hides_reason && libpq().PQstatus(handle.get()) != CONNECTION_OK) {
    throw detail::store_failure(
        errc::unavailable,
        "the connection has failed, perhaps because the connection string is not valid: in a URI, "
        "write %40 for @ and %2F for /, and elsewhere '' for an empty value; the reason is not "
        "shown here, as it may quote a part of the password",
        false);
  }
  return handle;
}

}  // namespace casty::postgres
