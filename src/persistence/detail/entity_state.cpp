#include "persistence/detail/entity_state.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/persistence/detail/lost_fields_log.hpp"
#include "core/check.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/entities/snapshot_checks.hpp"
#include "persistence/entities/stored_names.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

namespace {

constexpr std::string_view erasing_activity = "erasing the entity";

// An event handler has thrown for a state that began with a discarded snapshot.
struct unfit_former_state {};

}  // namespace

entity_state::entity_state(entity_base& entity, cell* actor, const std::string& id,
                           const journal& named)
    : entity_(&entity), log_(actor, id, named) {}

entity_messages& entity_state::messages() {
  if (messages_ == nullptr) {
    messages_ = std::make_unique<entity_messages>(log_, entity_->commands().handlers.size());
  }
  return *messages_;
}

task<void> entity_state::recover(replay_demand is_needed) {
  const auto recovered = [this] {
    if (messages_ != nullptr) {
      messages_->recovered();
      warn_of_endless_events();
    }
    entity_->recovered();
    is_changing_ = false;
  };
  const auto replaying = [this] {
    const entity_instance* const instance = entity_->instance();
    return instance != nullptr && instance->kind->provisional_cache ? replay_with_fallback()
                                                                    : replay();
  };
  return log_.recover(replaying, recovered, std::move(is_needed));
}

// A new handler may rely on a field that only the earlier events would have set.
task<void> entity_state::replay_with_fallback() {
  try {
    co_await replay();
    co_return;
  } catch (const unfit_former_state&) {
    snapshots_.refuse_provisional();
  }
  log_.continue_after(0);
  co_await replay();
}

// Once for each behavior, which its table of commands stands for.
void entity_state::warn_of_endless_events() const {
  constexpr std::uint64_t quiet_events_max = 10'000;
  const auto repeats = [](const auto& each) { return each.second.interval != 0; };
  const auto is_first = [this](std::set<const void*>& logged) {
    return logged.insert(entity_->commands().handlers.data()).second;
  };
  if (log_.sequence() - snapshots_.last() > quiet_events_max && entity_->snapshots().events == 0 &&
      std::ranges::any_of(messages_->records().reminders(), repeats) &&
      system_of(log_.actor())->measures.newer_types.change(is_first)) {
    messages_->write_log(log_level::warning,
                         "a repeating reminder lengthens each recovery of an entity; set snapshots",
                         {{"entity", log_.id()}, {"events", log_.sequence()}});
  }
}

// Skipping a gap saves a snapshot, which must not replace a state that another program could read.
task<void> entity_state::replay() {
  drop_shared_replies();
  entity_->reset_state();
  requests_.clear();
  slots_.reset();
  keys_.reset();
  if (messages_ != nullptr) {
    messages_->reset();
  }
  if (const entity_instance* const instance = entity_->instance()) {
    stored_names& names = *instance->kind->names;
    if (!names.is_checked()) {
      auto checking = names.check_in_journal(log_.actor(), instance->kind.get(), log_.store());
      result<journal_status> status = co_await checking;
      (void)log_.checked(std::move(status), "loading the stored names");
    }
    names.require_same_names();
  }
  const entity_snapshots::start begun = co_await snapshots_.restore(*entity_, log_);
  const logger system_log(system_of(log_.actor()));
  lost_fields_log losses;
  for (bool has_more = true; has_more;) {
    auto loading = log_.load_next().outcome();
    result<event_page> reply = co_await loading;
    event_page page = log_.checked(std::move(reply), "loading events");
    if (!page.events.empty() && is_erased_event(page.events.front())) {
      log_.continue_after(page.first - 1);  // the earlier events may be deleted
    }
    if (begun.has_newest && log_.has_gap_before(page)) {
      const bool has_skipped = co_await snapshots_.skip_gap(*entity_, log_, page);
      if (has_skipped) {
        break;
      }
    }
    has_more = log_.apply(page, [&](const stored_value& event, std::uint64_t sequence) {
      count_bytes(event.bytes.size() + record_overhead_bytes);
      const auto apply_event = [&] { return apply(event, sequence); };
      return losses.watch(system_log, log_.id(), event.type, apply_event);
    });
    if (has_more) {
      page.events = std::vector<stored_value>();  // thousands of replays may wait here
      co_await log_.yield_replay(page.last);
    }
  }
  // Outside of a shard, an actor may find records of requests, but gets no repetitions.
  if (!requests_.used_locations().empty() && fencing_token_of(log_.actor()) != nullptr) {
    auto loading = slots().load(requests_, log_);
    co_await loading;
  }
  snapshots_.end_replay(begun);
  if (messages_ != nullptr) {
    messages_->note_snapshot(begun.newest);
  }
  check_unversioned_history(*entity_, log_);
  early_snapshot_ = snapshots_.was_long_replay(*entity_, log_) ? early_snapshot::after_write
                                                               : early_snapshot::none;
  // The write may fail, and cause another replay. That one must not try again.
  if (early_snapshot_ != early_snapshot::none && log_.is_long_replay() && log_.has_lease() &&
      !std::exchange(has_hurried_snapshot_, true)) {
    early_snapshot_ = early_snapshot::due;
  }
}

bool entity_state::apply(const stored_value& event, std::uint64_t sequence) {
  if (is_erased_event(event)) {
    erase(sequence);
  } else if (const std::optional<messages_record> record = messages_in(event)) {
    messages().replay(*record, sequence);
  } else if (key_records::is_record(event)) {
    live_keys().restore(event);
  } else {
    return replay_of_user(event, sequence) || requests_.restore(event);
  }
  return true;
}

bool entity_state::replay_of_user(const stored_value& event, std::uint64_t sequence) {
  try {
    if (entity_->instance() == nullptr) {
      return entity_->replay(event, sequence);
    }
    const send_watch silence(send_watch::effect::discards);  // the commit has sent these messages
    return entity_->replay(event, sequence);
  } catch (...) {
    if (snapshots_.is_provisional()) {
      throw unfit_former_state();
    }
    if (const entity_instance* const instance = entity_->instance()) {
      system_services& system = *system_of(log_.actor());
      const std::string reason = "event " + std::to_string(sequence) + ", " +
                                 std::string(event.type.label().name) + ": " +
                                 current_failure().detail;
      system.measures.stuck_work.note({instance->kind->meter->type + '/' + instance->id, ""},
                                      reason);
      log_limited(system, system.measures.poison_log, log_level::error,
                  "an event cannot be replayed, so its entity cannot start",
                  {{"entity", log_.id()}, {"reason", reason}});
    }
    throw;
  }
}

void entity_state::erase(std::uint64_t sequence) {
  drop_shared_replies();
  entity_->reset_state();
  requests_.drop_replies();
  if (keys_ != nullptr) {
    keys_->erase();
  }
  snapshots_.erased(sequence);
  early_snapshot_ = early_snapshot::none;
  messages().erased(sequence);
}

const message_limits& entity_state::limits() const noexcept {
  static constexpr message_limits defaults;
  return log_.wakes() == nullptr ? defaults : log_.wakes()->limits();
}

key_records& entity_state::live_keys() {
  if (keys_ == nullptr) {
    keys_ = std::make_unique<key_records>(log_.actor());
  }
  keys_->drop_before(whole_ms(wall_time_of(log_.actor())) - whole_ms(limits().keep_keys_for));
  return *keys_;
}

void entity_state::drop_expired_keys() {
  if (keys_ != nullptr) [[unlikely]] {
    (void)live_keys();
  }
}

bool entity_state::settle(const request_scope& request, const void* message, key_budget budget) {
  if (request.has_key()) {
    return live_keys().settle(request, message, budget, limits(),
                              whole_ms(wall_time_of(log_.actor())));
  }
  drop_expired_keys();
  return requests_.settle(request, message, *fencing_token_of(log_.actor()),
                          log_.admitted().floors);
}

void entity_state::apply_new(const std::vector<stored_value>& events) {
  begin_change();
  drop_shared_replies();
  for (const stored_value& each : events) {
    [[maybe_unused]] const bool is_known = entity_->replay(each, log_.sequence());
    CASTY_CHECK(is_known, "an entity persists only its own events");
  }
}

stored_value entity_state::record(const request_scope& request, ask_state* asked,
                                  const deferred_replies& replies, key_budget budget) {
  request_records::reply given;
  if (replies.holds(asked)) {
    given = request.operations().reply_in(asked);
  }
  if (!request.has_key()) {
    return requests_.add(request.id(), std::move(given));
  }
  const bool was_half_full = keys_->is_half_full(budget, limits());
  stored_value made =
      keys_->add(request, std::move(given), budget, whole_ms(wall_time_of(log_.actor())));
  if (!was_half_full && keys_->is_half_full(budget, limits())) {
    system_services& system = *system_of(log_.actor());
    log_limited(system, system.measures.refusal_log, log_level::warning,
                "an entity has half of the keys that it can keep; raise keys_max, or lower "
                "keep_keys_for",
                {{"entity", log_.id()}, {"keys", keys_->size()}});
  }
  return made;
}

void entity_state::add_watcher(const actor_ref<entity_changed>& watcher) {
  if (watchers_ == nullptr) {
    watchers_ = std::make_unique<entity_watchers>();
  }
  watchers_->add(watcher, system_of(log_.actor())->now());
}

std::shared_ptr<const void>* entity_state::shared_reply(const shared_read& read) {
  if (watchers_ == nullptr || !current_request(log_.actor()).is_from_watcher) {
    return nullptr;
  }
  const duration now = system_of(log_.actor())->now();
  if (!watchers_->shares_replies(now)) {
    watchers_->drop_replies();
    return nullptr;
  }
  wire::byte_buffer request;
  request.append_varint(read.position);
  try {
    if (!read.encode_fields(request, read.request)) {
      return nullptr;
    }
  } catch (const error&) {  // a local request need not fit the limits of an encoding
    return nullptr;
  }
  const byte_view bytes = request.view();
  return watchers_->reply_for({reinterpret_cast<const char*>(bytes.data()), bytes.size()}, now);
}

void entity_state::drop_shared_replies() noexcept {
  if (watchers_ != nullptr) [[unlikely]] {
    watchers_->drop_replies();
  }
}

reply_slots& entity_state::slots() {
  if (slots_ == nullptr) {
    slots_ = std::make_unique<reply_slots>();
  }
  return *slots_;
}

task<void> entity_state::move_large_replies(std::vector<stored_value>& records) {
  return slots().fill(records, requests_, log_);
}

// A key alone does not make an entity exist, so the write ends with the mark of a blank one.
pending<journal_status> entity_state::append(std::vector<stored_value>& records,
                                             std::uint64_t epoch) {
  if (keys_ != nullptr && (messages_ == nullptr ? log_.sequence() == 0 : messages_->is_blank()) &&
      std::ranges::all_of(records, is_about_requests)) {
    messages().stage_receipts();
  }
  if (messages_ != nullptr) {
    messages_->seal(records);
  }
  return log_.append(records, {epoch});
}

void entity_state::committed() {
  if (early_snapshot_ == early_snapshot::after_write) {
    early_snapshot_ = early_snapshot::due;
  }
  if (messages_ != nullptr) {
    messages_->run_actions();
    if (messages_->erases()) {
      erase(log_.sequence());
    }
    messages_->committed();
  }
  drop_expired_keys();
  if (slots_ != nullptr) [[unlikely]] {
    slots_->clear_unused(requests_, log_);
  }
  if (watchers_ != nullptr) [[unlikely]] {
    const duration now = system_of(log_.actor())->now();
    watchers_->notify(now);
    if (!watchers_->shares_replies(now)) {
      watchers_.reset();
    }
  }
}

// Each snapshot stores all keys and open requests again, so it waits for enough other records.
bool entity_state::is_snapshot_due(std::size_t unwritten) const noexcept {
  const bool is_early = early_snapshot_ == early_snapshot::due ||
                        (early_snapshot_ == early_snapshot::after_write && unwritten != 0);
  const std::uint64_t interval = is_early ? 1 : entity_->snapshots().events;
  const std::uint64_t events = log_.sequence() - snapshots_.last() + unwritten;
  return interval != 0 && events >= interval && allows_snapshot(events, is_early);
}

bool entity_state::allows_snapshot(std::uint64_t events, bool is_early) const noexcept {
  constexpr std::uint32_t few_requests = 64;
  return !log_.is_frozen() &&
         (requests_stored_again_ <= few_requests || events / 5 >= requests_stored_again_) &&
         (messages_ == nullptr || messages_->allows_snapshot(events)) &&
         (keys_ == nullptr || events >= keys_->size()) &&
         (is_early || !has_many_keys() || log_.admits_large_snapshot()) &&
         snapshots_.is_worth_saving();
}

// Recovery does not read records of requests and messages before a snapshot.
task<journal_status> entity_state::store_records_again() {
  const fencing_token* const token = fencing_token_of(log_.actor()).get();
  std::vector<stored_value> records =
      token == nullptr ? std::vector<stored_value>() : requests_.stored(*token);
  requests_stored_again_ = static_cast<std::uint32_t>(records.size());
  std::vector<stored_value> parts =
      keys_ == nullptr ? std::vector<stored_value>() : live_keys().stored();
  if (messages_ != nullptr) {
    std::ranges::move(messages_->stored_again(records.size() + parts.size()),
                      std::back_inserter(parts));
  }
  for (std::size_t at = 0; at < parts.size() || !records.empty(); ++at, records.clear()) {
    if (at < parts.size()) {
      records.push_back(std::move(parts[at]));
    }
    auto appending = log_.append(records).outcome();
    result<journal_status> reply = co_await appending;
    if (!log_.try_end_append(reply, false)) {
      co_return status_of_call(std::move(reply));
    }
  }
  if (slots_ != nullptr) {
    slots_->clear_unused(requests_, log_);
  }
  co_return journal_status();
}

task<errc> entity_state::save_snapshot() {
  early_snapshot_ = early_snapshot::none;
  if (snapshots_.is_partial()) {
    snapshots_.leave_out(log_);
    co_return errc{};
  }
  const std::uint64_t sequence = log_.sequence();
  const auto counted = has_many_keys() ? log_.count_large_snapshot() : place_pool::place();
  const journal_status stored = co_await store_records_again();
  if (stored.failed()) {
    snapshots_.failed(log_, stored.detail);
    co_return stored.failure;
  }
  if (log_.is_frozen()) {  // the export may lack these records
    co_return errc::would_block;
  }
  auto saving = snapshots_.save(*entity_, log_, sequence);
  co_return co_await saving;
}

// An open erasure will replace the snapshots itself.
task<errc> entity_state::save_rebuilt() {
  if (watchers_ != nullptr) {
    watchers_->notify(system_of(log_.actor())->now());
  }
  if (messages_ != nullptr && !messages_->allows_snapshot(UINT64_MAX)) {
    co_return errc{};
  }
  if (log_.is_frozen() || !log_.has_lease()) {
    co_return errc::would_block;
  }
  auto saving = save_snapshot();
  if (const errc failure = co_await saving; failure != errc::too_large) {
    co_return failure;
  }
  // The state has grown beyond the limit since the wrong snapshot, which must not stay in use.
  stored_snapshot blank{log_.sequence(), discarded_cache()};
  co_await log_.replace_snapshots(std::move(blank), "discarding a snapshot");
  co_return errc{};
}

// Each step can be repeated, and does no harm if it arrives late. Deleting all snapshots could hit
// those of the next life, so a snapshot without a state replaces the earlier ones.
task<void> entity_state::replace_erased_snapshots() {
  const std::uint64_t erased_at = messages_->records().erased_at();
  const bool may_delete = co_await messages_->prepare_deletion();
  if (may_delete && !log_.is_frozen()) {
    result<journal_status> stored = co_await store_records_again();
    (void)log_.checked(std::move(stored), erasing_activity);
    if (!log_.is_frozen()) {
      stored_snapshot blank{erased_at, erased_event()};
      co_await log_.replace_snapshots(std::move(blank), erasing_activity);
      messages_->note_snapshot(erased_at);
    }
  }
}

// The journal is the only record of the progress, so any incarnation can continue.
task<bool> entity_state::delete_erased() {
  const bool begins = !messages_->is_deleting();
  if (begins) {
    co_await replace_erased_snapshots();
    if (!messages_->is_deleting()) {
      co_return false;
    }
  }
  entity_waker& waker = messages_->waker();
  waker.delay_erasure({});
  if (log_.is_frozen()) {
    co_return false;
  }
  const std::uint64_t last = messages_->records().erased_at() - 1;
  // Without a storable state, no release loads the snapshot. A half of the events would be a gap.
  if (entity_->codec() == nullptr) {
    co_await log_.delete_now(last, erasing_activity);
    co_return true;
  }
  deletion_range range = co_await log_.range_to(last, erasing_activity);
  // The shard also gets the last batch of a long history, because many may end at the same time.
  // Other actors await all their batches: nothing would wake one that has stopped.
  const bool is_short = (begins ? range.size() : last) <= deletion_range::batch_max;
  if (!is_short && range.size() != 0 && waker.shard() != nullptr) {
    log_.delete_erased(last);
    waker.delay_erasure("its history is long; records left: " + std::to_string(range.size()),
                        range.size());
    co_return false;
  }
  while (!log_.is_frozen()) {
    auto deleting = log_.delete_now(range.take_batch(), erasing_activity);
    co_await deleting;
    if (range.size() == 0) {
      co_return true;
    }
  }
  co_return false;
}

}  // namespace casty::detail
