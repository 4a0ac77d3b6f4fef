#include "casty/persistence/projection.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/actor/interceptors.hpp"

namespace casty::detail {

namespace {

constexpr duration retry_delay_min = duration::milliseconds(100);
constexpr duration retry_delay_max = duration::seconds(60);
// Shorter, because nobody has to repair anything before the next attempt can succeed.
constexpr duration outage_delay_max = duration::seconds(5);

}  // namespace

void warn_of_hidden_events(const journal& source, cell* actor) {
  streams::stream_source* const file = journal_access::streams_of(source);
  if (file != nullptr && file->take_warning()) {
    actor_context<projection_step>(actor).log().warning(
        "a projection does not get the events of the replicated types of its journal; read them "
        "with sharded_ref::project, or with events_of");
  }
}

bool projection_retries::waits_for_journal(const result<event_stream_page>& reply, cell* actor) {
  const bool is_unavailable = !reply || reply->status.failure == errc::unavailable;
  const bool waits = is_unavailable && supervising_interceptor(actor) == nullptr;
  if (std::exchange(is_waiting_, waits) == waits) {
    return waits;
  }
  const logger log = actor_context<projection_step>(actor).log();
  if (waits) {
    const std::string_view reason = reply ? reply->status.detail : to_string(reply.error());
    log.warning("the journal is unavailable; the projection keeps trying", {{"reason", reason}});
  } else {
    log.info("the journal is available again; the projection continues");
  }
  return waits;
}

duration projection_retries::next_delay(duration every) noexcept {
  const duration delay_max = is_waiting_ ? outage_delay_max : retry_delay_max;
  delay_ = std::max(every, std::clamp(delay_ + delay_, retry_delay_min, delay_max));
  return delay_;
}

}  // namespace casty::detail
