// `back_up_sqlite_journal`: waits while the writer's thread copies the file.
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/sqlite_journal.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/system.hpp"
#include "core/reject_if.hpp"
#include "persistence/sqlite/file_journal.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty {

namespace {

// The detail of a status may be the whole text of an error.
[[noreturn]] void throw_backup_failure(const journal_status& status) {
  const std::string prefix = std::string(error(status.failure).what()) + ": ";
  const std::string_view text = status.detail;
  throw error(status.failure, text.substr(text.starts_with(prefix) ? prefix.size() : 0));
}

}  // namespace

void back_up_sqlite_journal(const journal& source, const std::string& path) {
  auto* const file = dynamic_cast<sqlite::file_journal*>(&*source);
  reject_if(file == nullptr,
            "back_up_sqlite_journal: the source is not a journal of sqlite_journal");
  const detail::non_worker_scope may_block;
  // A journal replies only to an ask, which needs a system.
  actor_system system({.name = "backup", .workers = 1, .log = log_level::off});
  detail::system_services* const services = detail::services_of(system);
  detail::ask_state* const ask = detail::open_ask_for<journal_status>(services);
  auto copied = detail::ask_access::make<future<journal_status>>(ask);
  // With the ids of its source, a restored file would pass for a replica that is in sync.
  const streams::store_id new_id = services->platform.random->next() | 1U;
  file->back_up(path, new_id, detail::reply_access::make<journal_status>(ask));
  if (const journal_status status = std::move(copied).within(duration::max()).get();
      status.failed()) {
    throw_backup_failure(status);
  }
}

}  // namespace casty
