#include "persistence/log/entity_log.hpp"

#include <optional>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/events.hpp"
#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "persistence/admission.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/stepping_journal.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Attempts of a recovery that fail as unavailable, although the journal serves other requests.
constexpr unsigned own_outages_max = 3;
constexpr duration outage_pause = duration::milliseconds(50);

struct replay_cancelled {};

// Never destroyed: actors may still run after `main`.
const log_place& direct_place() {
  static const auto* const place = new log_place;
  return *place;
}

// Ancestors may run on other threads. Only the token of an entity can be read safely: it is set
// before the first child exists. Entities are the children of shard actors, which have a place.
std::shared_ptr<const fencing_token> token_of_ancestor(const cell* actor) {
  const cell* below_top = nullptr;
  actor_handle top = parent_of(actor);
  while (top.actor != nullptr && parent_of(top.actor).actor != nullptr) {
    below_top = top.actor;
    top = parent_of(below_top);
  }
  return below_top == nullptr || description_of_receiver(top).place.empty()
             ? nullptr
             : fencing_token_of(below_top);
}

}  // namespace

entity_log::entity_log(cell* actor, const std::string& id, const journal& named) noexcept
    : actor_(actor),
      id_(&id),
      named_(&named),
      place_(std::shared_ptr<const log_place>(), &direct_place()) {}

// A descendant whose events have stayed in its own journal may join the stream at a later recovery.
task<void> entity_log::choose_place() {
  std::shared_ptr<const fencing_token> token = fencing_token_of(actor_);
  const log_place* place = nullptr;
  if (token != nullptr) {
    place = &storage_of(*token).log_of_entity(*named_);
    places_ = has_limits(actor_) ? &storage_of(*token).places() : nullptr;
  } else if (token = token_of_ancestor(actor_); token != nullptr) {
    auto searching = storage_of(*token).log_of_descendant(*this);
    place = co_await searching;
  }
  if (place != nullptr) {
    place_ = std::shared_ptr<const log_place>(token, place);
  }
}

// A place is never held during a wait for one shard, which could stop the starts of all others.
task<bool> entity_log::open_and_replay(const std::function<task<void>()>& replay,
                                       const replay_demand& is_needed, unsigned& own_outages) {
  const bool opens_first = place_->opens_without_call();
  if (opens_first) {
    co_await place_->open(*this, admitted_, own_outages);
  }
  replay_turn turn(actor_, places_, is_needed);
  const bool has_begun = co_await turn.begin();
  if (!has_begun) {
    co_return false;
  }
  if (!opens_first) {
    co_await place_->open(*this, admitted_, own_outages);
  }
  sequence_ = 0;
  turn_ = &turn;
  try {
    co_await replay();
  } catch (const replay_cancelled&) {
    co_return false;
  }
  co_return true;
}

task<void> entity_log::yield_replay(std::uint64_t last) {
  CASTY_CHECK(phase_ == phase::replaying, "only a replay has a turn");
  const bool continues = co_await turn_->continue_with(last - sequence_);
  if (!continues) {
    throw replay_cancelled();
  }
}

task<void> entity_log::recover(std::function<task<void>()> replay, std::function<void()> recovered,
                               replay_demand is_needed) {
  phase_ = phase::replaying;
  set_recovering(actor_, true);
  const storage_wait waiting(actor_, true);
  const std::int64_t began = system_of(actor_)->now().count();
  if (place_.get() == &direct_place()) {
    co_await choose_place();
  }
  for (unsigned own_outages = 0;;) {
    try {
      const bool has_replayed = co_await open_and_replay(replay, is_needed, own_outages);
      if (has_replayed) {
        break;
      }
      close();
      set_recovering(actor_, false);
      co_return;
    } catch (const journal_outage& outage) {
      if (++own_outages == own_outages_max) {
        throw storage_failure(outage);
      }
    } catch (const error& failure) {
      if (failure.code() == errc::schema_mismatch || failure.code() == errc::unknown_type) {
        set_unreadable(actor_);
        event_stream(system_of(actor_)).publish(entity_unreadable{*id_, failure.what()});
      }
      throw;
    }
    auto pause = sleeping(actor_, outage_pause);
    co_await pause;
  }
  has_appended_ = false;
  recovered();
  phase_ = phase::ready;
  set_recovering(actor_, false);
  note_recovery(actor_, began);
}

task<void> entity_log::replay_from_oldest(event_reader reader) {
  for (bool has_more = true; has_more;) {
    auto loading = load_next().outcome();
    result<event_page> reply = co_await loading;
    const event_page page = checked(std::move(reply), "loading events");
    if (!page.events.empty()) {
      continue_after(page.first - 1);
    }
    has_more = apply(page, reader);
  }
}

pending<snapshot_result> entity_log::load_snapshot() const {
  return request_timed<snapshot_result>(
      actor_, *named_, journal_operation::load,
      [this](reply_to<snapshot_result> done) { store()->load_snapshot(*id_, std::move(done)); });
}

pending<event_page> entity_log::load(std::uint64_t previous, std::size_t count_max) const {
  return request_timed<event_page>(
      actor_, *named_, journal_operation::load, [&](reply_to<event_page> done) {
        if (auto* const file = dynamic_cast<stepping_journal*>(&*store())) {
          file->load_step(*id_, previous, count_max, std::move(done));
        } else {
          store()->load(*id_, previous, count_max, std::move(done));
        }
      });
}

void entity_log::continue_after(std::uint64_t sequence) noexcept {
  CASTY_CHECK(phase_ == phase::replaying, "only a replay sets the sequence number");
  sequence_ = sequence;
}

bool entity_log::has_gap_before(const event_page& page) const noexcept {
  return page.events.empty() ? page.last != sequence_ : page.first != sequence_ + 1;
}

bool entity_log::apply(const event_page& page, const event_reader& reader) {
  if (has_gap_before(page)) {
    page.events.empty() ? throw_gone(*id_, sequence_, page.last)
                        : throw_gap(*id_, sequence_ + 1, page.first);
  }
  for (const stored_value& each : page.events) {
    if (!reader(each, sequence_ + 1)) {
      throw_unknown_event(*id_, sequence_ + 1, each.type.label().name);
    }
    ++sequence_;
  }
  return sequence_ != page.last;
}

pending<journal_status> entity_log::append(std::vector<stored_value>& events,
                                           append_options options) {
  CASTY_CHECK(phase_ == phase::ready, "an append follows a recovery or a successful append");
  phase_ = phase::in_doubt;  // if the call throws
  appended_ = static_cast<std::uint32_t>(events.size());
  const duration now = system_of(actor_)->shared_wall_time();
  set_time(events, time_at(now.count() / duration::seconds(1).count()));
  pending<journal_status> reply = request_timed<journal_status>(
      actor_, *named_, journal_operation::persist, [&](reply_to<journal_status> done) {
        place_->append(*this, events, options, std::move(done));
      });
  phase_ = phase::writing;
  return reply;
}

bool entity_log::try_end_append(result<journal_status>& reply, bool is_new) {
  CASTY_CHECK(phase_ == phase::writing, "an append that ends was open");
  phase_ = phase::in_doubt;
  if (is_new) {
    place_->append_ended(reply);
  }
  if (!reply || reply->failed()) [[unlikely]] {
    end_timed(actor_, reply, appended_);
    return false;
  }
  end_journal_call(actor_, appended_, {});
  sequence_ += appended_;
  if (!has_appended_ && (admitted_.lacks_owner || admitted_.lacks_naming)) [[unlikely]] {
    place_->record_name(*this, admitted_);
  }
  has_appended_ = true;
  phase_ = phase::ready;
  return true;
}

void entity_log::end_append(result<journal_status>&& reply) {
  if (!try_end_append(reply)) {
    (void)checked(std::move(reply), "persisting events");
  }
}

// The state is encoded within the call, so that a failure of that is one of the snapshot alone.
pending<journal_status> entity_log::save_snapshot(const std::function<stored_snapshot()>& make,
                                                  std::uint32_t keep) const {
  return request_timed<journal_status>(
      actor_, *named_, journal_operation::snapshot, [&](reply_to<journal_status> done) {
        place_->save_snapshot(*this, *id_, make(), keep, std::move(done));
      });
}

pending<snapshot_result> entity_log::load_note(std::string_view prefix) const {
  return request_journal<snapshot_result>(actor_, [&](reply_to<snapshot_result> done) {
    store()->load_snapshot(std::string(prefix) + *id_, std::move(done));
  });
}

void entity_log::save_note(std::string_view prefix, stored_snapshot note,
                           reply_to<journal_status> done) const {
  place_->save_snapshot(*this, std::string(prefix) + *id_, std::move(note), 1, std::move(done));
}

task<deletion_range> entity_log::range_to(std::uint64_t sequence, std::string_view activity) const {
  if (const std::optional<deletion_range> range = deletion_range::without_load(sequence)) {
    co_return *range;
  }
  auto loading = load_oldest().outcome();
  result<event_page> reply = co_await loading;
  end_timed(actor_, reply);
  const std::optional<deletion_range> range =
      reply ? deletion_range::after_load(*reply, sequence) : std::nullopt;
  if (!range) {
    (void)checked(std::move(reply), activity);  // throws
  }
  co_return range.value_or(deletion_range{0, sequence});
}

task<void> entity_log::delete_now(std::uint64_t sequence, std::string_view activity) const {
  auto deleting = ask_journal<journal_status>(actor_, [&](reply_to<journal_status> done) {
    store()->delete_to(*id_, sequence, std::move(done));
  });
  result<journal_status> reply = co_await deleting;
  (void)checked(std::move(reply), activity);
}

task<void> entity_log::replace_snapshots(stored_snapshot snapshot,
                                         std::string_view activity) const {
  auto saving = ask_journal<journal_status>(actor_, [&](reply_to<journal_status> done) {
    place_->save_snapshot(*this, *id_, std::move(snapshot), 1, std::move(done));
  });
  result<journal_status> reply = co_await saving;
  (void)checked(std::move(reply), activity);
}

task<void> entity_log::skip_to(std::uint64_t sequence) const {
  auto skipping = ask_journal<journal_status>(actor_, [&](reply_to<journal_status> done) {
    place_->skip_to(*this, sequence, std::move(done));
  });
  result<journal_status> reply = co_await skipping;
  (void)checked(std::move(reply), "skipping lost events");
}

}  // namespace casty::detail
