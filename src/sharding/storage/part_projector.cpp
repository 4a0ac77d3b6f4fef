#include "sharding/storage/part_projector.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "core/retry_schedule.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/offset_check.hpp"
#include "sharding/storage/projection_marks.hpp"
#include "sharding/storage/read_model.hpp"
#include "sharding/storage/shard_access.hpp"

namespace casty::sharding {

namespace {

// Under load, writes wake nobody, and one read takes the events of this time.
constexpr duration gathering_pause = duration::milliseconds(50);
// After a step without events, the pauses grow from this time to one of the next three.
constexpr duration projector_pause_min = duration::milliseconds(100);
constexpr duration waiting_pause_max = duration::milliseconds(400);
constexpr duration failure_pause_max = duration::seconds(5);
// These reads only find writes whose entity has got no confirmation.
constexpr duration stream_pause_max = duration::seconds(10);
constexpr duration offset_interval = duration::seconds(1);
constexpr duration retirement_interval = duration::seconds(10);  // of its checks, while events come
constexpr std::size_t problem_bytes_max = 400;                   // it travels in gossip

bool is_full_page(const event_stream_page& page, std::size_t count_max) noexcept {
  std::size_t bytes = 0;
  for (const positioned_event& each : page.events) {
    bytes += each.entity.size() + each.event.bytes.size();
  }
  return page.events.size() >= count_max || bytes >= event_journal::page_bytes_max / 2;
}

class part_projector {
 public:
  part_projector(const actor_context<projection_call>& ctx, std::shared_ptr<type_storage> type,
                 token_ptr token, projection_definition definition)
      : ctx_(ctx),
        self_(detail::ref_access::get(ctx.self()).actor),
        type_(std::move(type)),
        token_(std::move(token)),
        access_(&access_of(*token_)),
        part_(access_->part()),
        ready_epoch_(type_->shards().ready_epoch(part_)),
        model_(ctx.log(), type_->layout(), part_, std::move(definition)),
        offset_(self_, *access_->store(), type_->layout().offset_entity(model_.name(), part_)),
        marks_(self_, *access_->store(), type_->layout(), part_) {
    update([&](projection_progress& own) { own.actor = detail::ref_access::get(ctx.self()); });
  }

  task<behavior<projection_call>> handle(bool is_last) {
    update([&](projection_progress& own) { own.behind_since = own.behind_since.value_or(now()); });
    duration delay;
    try {
      if (has_unsaved_position() &&
          (is_last || now() >= save_at_ || model_.handled().marker != offset_.marker())) {
        co_await save_offset();
        save_at_ = now() + offset_interval;
      }
      if (!is_last) {
        delay = co_await step();
        delay = has_unsaved_position() ? std::min(delay, offset_interval) : delay;
      }
    } catch (...) {
      report_failure(detail::current_failure().detail);
      // The handlers survive only a failure of the journal, which may return with fewer events.
      is_position_checked_ = is_position_checked_ && !model_.has_handlers();
      pause_ = model_.take_progress() ? duration() : pause_;
      checks_retirement_at_ = duration();
      delay = longer_pause(failure_pause_max);
    }
    if (is_last) {
      co_return behaviors::stopped;
    }
    ctx_.timers().once("step", projection_call{}, delay);
    co_return behaviors::same;
  }

 private:
  [[nodiscard]] duration now() const noexcept { return detail::system_of(self_)->now(); }
  template <class Change>
  void update(const Change& change) const {
    type_->projections().update(part_, model_.name(), change);
  }
  [[nodiscard]] duration longer_pause(duration limit) noexcept {
    pause_ = detail::retry_pauses{projector_pause_min, limit, 4}.after(pause_);
    return pause_;
  }

  [[nodiscard]] bool has_unsaved_position() const noexcept {
    return epoch_ == token_->epoch && is_position_checked_ && offset_.stored() &&
           model_.handled().position > *offset_.stored();
  }
  [[nodiscard]] task<void> save_offset() { return offset_.save(model_.handled()); }
  // No other member runs the projection, and the stream still has the history of this epoch.
  [[nodiscard]] bool owns_part_in(std::uint64_t epoch) const noexcept {
    return epoch == token_->epoch && !token_->is_retired && access_->has_lease() &&
           (ready_epoch_ == nullptr || *ready_epoch_ == epoch);
  }
  [[nodiscard]] bool may_run_in(std::uint64_t epoch) const {
    return owns_part_in(epoch) && !token_->is_closing && access_->allows_projections();
  }
  [[nodiscard]] bool has_valid_position() const {
    return may_run_in(epoch_) && access_->status().import_id == offset_.origin().import_id;
  }

  // Returns the delay of the next step.
  task<duration> step() {
    const std::uint64_t epoch = token_->epoch;
    if (access_->has(storage_limit::unread) && owns_part_in(epoch)) {
      auto asking = checked_call<journal_status>(
          self_, [this](reply_to<journal_status> done) { access_->read_status(std::move(done)); });
      (void)co_await asking;
    }
    if (may_run_in(epoch) && !has_valid_position()) {
      co_await load_position(epoch);
    }
    if (!has_valid_position()) {
      co_return longer_pause(waiting_pause_max);
    }
    if (offset_.stored() && now() >= renews_at_) {
      co_await renew_entry();
    }
    if (!model_.has_handlers()) {
      co_await make_handlers();
    }
    if (!is_position_checked_) {
      co_await check_position();
    }
    const std::size_t count_max = model_.page_size();
    auto reading = checked_call<event_stream_page>(self_, [&](reply_to<event_stream_page> done) {
      (*access_->store())->read(model_.handled().position, count_max, std::move(done));
    });
    const event_stream_page page = co_await reading;
    if (!offset_.stored() && (!page.events.empty() || begins_anew_) && has_valid_position()) {
      auto beginning = save_first_offset(!page.events.empty());
      co_await beginning;
    }
    if (!has_valid_position() || !is_position_checked_) {
      co_return longer_pause(waiting_pause_max);
    }
    auto taking = model_.take_page(page, read_model::permission_check([this] { return check(); }));
    const bool is_taken = co_await taking;
    if (!is_taken) {
      co_return longer_pause(waiting_pause_max);
    }
    const bool has_more = is_full_page(page, count_max);
    if (!page.events.empty() && checks_retirement_at_ == duration::max()) {
      checks_retirement_at_ = now() + retirement_interval;
    }
    if (!has_more && offset_.stored() && now() >= checks_retirement_at_) {
      co_await end_retirement();
    }
    co_return finish_page(page, has_more);
  }

  [[nodiscard]] read_model::permission check() const noexcept {
    using enum read_model::permission;
    return !owns_part_in(epoch_) ? drops_page : token_->is_closing ? ends_page : goes_on;
  }

  task<void> load_position(std::uint64_t epoch) {
    epoch_ = 0;
    model_.move_to(model_.handled());
    auto loading = offset_.load(access_->status().import_id);
    co_await loading;
    const bool is_same = std::exchange(origin_, offset_.origin()) == offset_.origin();
    if (!is_same || !offset_.stored() || *offset_.stored() > model_.handled().position) {
      model_.move_to({offset_.stored().value_or(0), offset_.marker(), offset_.last_event()});
    }
    is_position_checked_ = false;
    renews_at_ = duration();
    epoch_ = epoch;
  }

  task<void> make_handlers() {
    detail::untyped_projection made = model_.make();
    if (!has_valid_position()) {  // the factory may have blocked
      throw error(errc::unavailable, "the shard has closed while the projection started");
    }
    if (offset_.stored()) {
      const std::uint64_t known = model_.handled().position;
      co_await model_.resume(std::move(made));
      is_position_checked_ = is_position_checked_ && model_.handled().position == known;
    } else {
      part_status status = access_->status();
      if (has_lost_events_) {
        status.continued.clear();
      }
      auto beginning = model_.begin(std::move(made), std::move(status), origin_);
      begins_anew_ = co_await beginning;
    }
  }

  // A loss that casty has not recorded has the same consequence as one that it has.
  task<void> check_position() {
    bool is_lost = false;
    if (offset_.stored()) {
      auto checking = has_lost_handled_events(self_, *access_->store(), &type_->layout(), part_,
                                              model_.name(), model_.handled());
      is_lost = co_await checking;
    }
    if (is_lost && has_valid_position()) {
      ctx_.log().error(
          "the journal has lost events that a projection has handled, as after a restore; the "
          "projection must begin again",
          {{"type", type_->layout().type},
           {"projection", model_.name()},
           {"part", part_},
           {"offset", model_.handled().position}});
      co_await offset_.discard();
      has_lost_events_ = true;
      model_.move_to({});
      co_await make_handlers();
    }
    is_position_checked_ = has_valid_position();
  }

  // The first offset records the reset. It waits for an event or a gap, so that an unused stream
  // stays blank. The entry in the list comes first, so that no gap opens behind the search.
  task<void> save_first_offset(bool has_events) {
    if (has_events) {
      co_await renew_entry();
    }
    bool has_gaps = false;
    if (begins_anew_ || has_searched_early_) {
      has_gaps = co_await report_gaps();
    }
    has_searched_early_ = std::exchange(begins_anew_, false) && !has_events && !has_gaps;
    if ((has_events || has_gaps) && has_valid_position()) {
      co_await save_offset();
    }
  }

  // All projections of the node write the same names, so their writes may race.
  task<void> renew_entry() {
    std::pair<projection_list, std::uint64_t> list = co_await marks_.load_list();
    const duration time = detail::system_of(self_)->shared_wall_time();
    const auto own = list.first.run_at.find(model_.name());
    if (own == list.first.run_at.end() ||
        time - duration::nanoseconds(own->second) >= projection_marks::renewal_interval) {
      for (const projection_definition& each : type_->projections().definitions()) {
        list.first.run_at[each.name] = time.count();
      }
      auto saving = marks_.save_list(list.first, list.second + 1);
      co_await saving;
    }
    renews_at_ = now() + projection_marks::renewal_interval;
    checks_retirement_at_ = duration();
  }

  // The projection has reached the end of the events, so it may hold deletions back again.
  task<void> end_retirement() {
    auto loading = marks_.retirement_of(model_.name());
    const std::uint64_t retirement = co_await loading;
    if (is_retired(retirement)) {
      auto advancing = marks_.advance_retirement(model_.name(), retirement);
      co_await advancing;
    }
    if (retirement != 0) {
      (void)co_await report_gaps();
      auto ending = marks_.end_retirement(model_.name());
      co_await ending;
    }
    checks_retirement_at_ = duration::max();
  }

  // False if there are none.
  task<bool> report_gaps() {
    std::uint64_t count = 0;
    std::string example;
    for (gap_search search(self_, *access_->store(), type_->layout(), part_);
         !search.has_ended();) {
      const std::vector<event_gap> gaps = co_await search.next();
      if (!has_valid_position()) {
        throw error(errc::unavailable, "the shard has closed during the search for gaps");
      }
      co_await model_.take_gaps(gaps);
      count += gaps.size();
      example = gaps.empty() ? example : gaps.back().entity;
    }
    if (count != 0) {
      ctx_.log().warning(
          "a projection may lack events that were deleted; its handler of events_missed gets "
          "their entities",
          {{"type", type_->layout().type},
           {"projection", model_.name()},
           {"entities", count},
           {"example", example}});
    }
    co_return count != 0;
  }

  // A write that ends just before `watch_writes` is found after the first, short pause.
  [[nodiscard]] duration finish_page(const event_stream_page& page, bool has_more) {
    if (!std::exchange(problem_, {}).empty()) {
      ctx_.log().info("a projection continues",
                      {{"type", type_->layout().type}, {"projection", model_.name()}});
    }
    bool was_waiting = false;
    update([&](projection_progress& own) {
      own.problem.clear();
      was_waiting = std::exchange(own.awaits_write, page.events.empty());
      if (!has_more) {
        own.behind_since.reset();
      }
    });
    pause_ = was_waiting ? pause_ : duration();
    if (!page.events.empty()) {
      return has_more ? duration() : std::min(gathering_pause, model_.every());
    }
    const storage_layout& layout = type_->layout();
    for (std::uint32_t shard = part_; shard < layout.num_shards; shard += layout.parts) {
      if (const token_ptr owned = type_->token_of(shard)) {
        access_of(*owned).watch_writes();
      }
    }
    return longer_pause(layout.has_streams() ? stream_pause_max : model_.every());
  }

  void report_failure(const std::string& reason) {
    if (problem_.empty()) {
      pause_ = {};
    }
    const std::string event = model_.take_failed_event();
    std::string text = "fails: ";
    detail::append_printable(text, std::string_view(reason).substr(0, problem_bytes_max));
    if (std::exchange(problem_, text) != text && owns_part_in(token_->epoch)) {
      ctx_.log().error("a projection has failed, and keeps trying", {{"type", type_->layout().type},
                                                                     {"projection", model_.name()},
                                                                     {"event", event},
                                                                     {"reason", reason}});
    }
    std::string shown = event.empty() ? "" : "at ";
    detail::append_printable(shown, std::string_view(event).substr(0, problem_bytes_max));
    update([&](projection_progress& own) {
      own.problem = shown.empty() ? problem_ : shown + ' ' + problem_;
      own.awaits_write = false;
    });
  }

  actor_context<projection_call> ctx_;
  detail::cell* self_;
  std::shared_ptr<type_storage> type_;
  token_ptr token_;
  const shard_access* access_;
  std::uint32_t part_;
  const std::atomic<std::uint64_t>* ready_epoch_;  // see `shard_storage`
  read_model model_;
  projection_offset offset_;
  projection_marks marks_;

  position_origin origin_;            // of the position of `model_`
  std::uint64_t epoch_ = 0;           // in which it was loaded; 0: none
  bool begins_anew_ = false;          // at the first event, and has not searched for gaps yet
  bool has_searched_early_ = false;   // before the first event, and so before its entry in the list
  bool is_position_checked_ = false;  // until then, it is neither used nor saved
  bool has_lost_events_ = false;      // so the projection cannot continue behind an import
  duration save_at_;
  duration renews_at_;
  duration checks_retirement_at_;
  duration pause_;
  std::string problem_;  // since the last finished page
};

}  // namespace

actor_ref<projection_call> spawn_projector(detail::cell* shard_actor,
                                           std::shared_ptr<type_storage> type, token_ptr token,
                                           const projection_definition& definition) {
  using context = actor_context<projection_call>;
  auto start = [type = std::move(type), token = std::move(token), definition](context& ctx) {
    const auto projector = std::make_shared<part_projector>(ctx, type, token, definition);
    ctx.self().tell(projection_call{});
    return behaviors::receive<projection_call>([projector](context& /*ctx*/, projection_call call) {
      return projector->handle(call.is_last);
    });
  };
  return detail::ref_access::make<projection_call>(
      detail::spawn_own_child(shard_actor, behaviors::setup<projection_call>(std::move(start)), {},
                              {.pool = definition.pool.get()}));
}

}  // namespace casty::sharding
