#include "persistence/log/log_place.hpp"

#include <utility>

#include "persistence/log/entity_log.hpp"

namespace casty::detail {

task<void> log_place::open(const entity_log& /*log*/, log_admission& /*admitted*/,
                           unsigned& /*own_outages*/) const {
  co_return;
}

const journal& log_place::store(const entity_log& log) const noexcept {
  return log.named_journal();
}

void log_place::append(const entity_log& log, std::vector<stored_value>& events,
                       append_options /*options*/, reply_to<journal_status>&& done) const {
  log.named_journal()->persist(log.id(), log.sequence(), std::move(events), std::move(done));
}

void log_place::save_snapshot(const entity_log& log, std::string_view name,
                              stored_snapshot&& snapshot, std::uint32_t keep,
                              reply_to<journal_status>&& done) const {
  store(log)->save_snapshot(name, std::move(snapshot), keep, std::move(done));
}

void log_place::delete_events(const entity_log& log, std::uint64_t sequence) const {
  log.named_journal()->delete_to(log.id(), sequence, ignored);
}

task<std::uint64_t> log_place::epoch_of_mark(const entity_log& /*log*/,
                                             std::string_view /*mark*/) const {
  co_return 0;
}

void log_place::skip_to(const entity_log& /*log*/, std::uint64_t /*sequence*/,
                        reply_to<journal_status>&& done) const {
  done.tell({errc::bad_argument, "only a replicated stream can skip events"});
}

}  // namespace casty::detail
