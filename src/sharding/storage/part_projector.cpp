#include "sharding/storage/part_projector.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <exception>
#include <utility>

#include "core/retry_schedule.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/projection_offset.hpp"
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
constexpr std::size_t problem_bytes_max = 400;  // it travels in gossip

bool is_full_page(const event_stream_page& page) noexcept {
  std::size_t bytes = 0;
  for (const positioned_event& each : page.events) {
    bytes += each.entity.size() + each.event.bytes.size();
  }
  return page.events.size() >= detail::events_a_page || bytes >= event_journal::page_bytes_max / 2;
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
        definition_(std::move(definition)),
        offset_(self_, *access_->store(), type_->layout().offset_entity(definition_.name, part_)) {
    update([&](projection_progress& own) { own.actor = detail::ref_access::get(ctx.self()); });
  }

  task<behavior<projection_call>> handle(bool is_last) {
    update([&](projection_progress& own) { own.behind_since = own.behind_since.value_or(now()); });
    duration delay;
    try {
      if (has_unsaved_position() && (is_last || now() >= save_at_)) {
        auto saving = offset_.save(position_);
        co_await saving;
        save_at_ = now() + offset_interval;
      }
      if (!is_last) {
        auto stepping = step();
        delay = co_await stepping;
        delay = has_unsaved_position() ? std::min(delay, offset_interval) : delay;
      }
    } catch (...) {
      report_failure(detail::current_failure().detail);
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
    type_->projections().update(part_, definition_.name, change);
  }
  [[nodiscard]] duration longer_pause(duration limit) noexcept {
    pause_ = detail::retry_pauses{projector_pause_min, limit, 4}.after(pause_);
    return pause_;
  }

  [[nodiscard]] bool has_unsaved_position() const noexcept {
    return epoch_ == token_->epoch && position_ > offset_.stored().value_or(0);
  }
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
      auto asking = reply_of_journal(detail::request_journal<journal_status>(
          self_, [this](reply_to<journal_status> done) { access_->read_status(std::move(done)); }));
      (void)co_await asking;
    }
    if (may_run_in(epoch) && !has_valid_position()) {
      auto loading = load_position(epoch);
      co_await loading;
    }
    if (!has_valid_position()) {
      co_return longer_pause(waiting_pause_max);
    }
    if (!handlers_.on_event) {
      make_handlers();
    }
    auto reading = reply_of_journal(
        detail::request_journal<event_stream_page>(self_, [this](reply_to<event_stream_page> done) {
          (*access_->store())->read(position_, detail::events_a_page, std::move(done));
        }));
    const event_stream_page page = co_await reading;
    // The first offset records the reset. It waits for an event, so an unused stream stays blank.
    if (!page.events.empty() && !offset_.stored() && has_valid_position()) {
      auto saving = offset_.save(position_);
      co_await saving;
    }
    if (!has_valid_position() || !take_page(page)) {
      co_return longer_pause(waiting_pause_max);
    }
    co_return finish_page(page);
  }

  task<void> load_position(std::uint64_t epoch) {
    epoch_ = 0;
    handlers_ = {};
    auto loading = offset_.load(access_->status().import_id);
    co_await loading;
    const bool is_same = std::exchange(origin_, offset_.origin()) == offset_.origin();
    position_ = std::max(is_same && offset_.stored() ? position_ : 0, offset_.stored().value_or(0));
    epoch_ = epoch;
  }

  void make_handlers() {
    detail::untyped_projection made = definition_.factory(part_);
    if (made.every <= duration()) {
      throw error(errc::bad_argument, "shard_projection::every must be positive");
    }
    if (!has_valid_position()) {  // the factory may have blocked
      throw error(errc::unavailable, "the shard has closed while the projection started");
    }
    if (!offset_.stored()) {
      position_ = first_position(made);
    } else if (made.offset) {
      position_ = made.offset();
    }
    handlers_ = std::move(made);
  }

  // A part that has lost all its data cannot be told from a new one. A read model that can be
  // reset may have been, by another start with empty journals. So it never continues.
  [[nodiscard]] std::uint64_t first_position(const detail::untyped_projection& made) const {
    const part_status status = access_->status();
    if (!made.offset && !made.on_reset && origin_.loss_epoch == 0 &&
        std::ranges::count(status.continued, definition_.name) != 0) {
      return status.import_end;
    }
    const bool has_new_positions = origin_ != position_origin();
    if (made.on_reset) {
      made.on_reset();
      reset_former_parts(status.former_parts);
    } else if (made.offset && (has_new_positions || made.offset() != 0)) {
      throw error(errc::bad_argument,
                  "the projection must begin again, as after an import or a loss of events; give "
                  "it an on_reset that deletes its results and its offset");
    } else if (has_new_positions) {
      ctx_.log().warning(
          "a projection without on_reset begins at the first event, after an import or a loss",
          {{"type", type_->layout().type}, {"projection", definition_.name}});
    }
    if (made.offset && made.offset() != 0) {
      throw error(errc::bad_argument, "on_reset must set the offset of the projection to 0");
    }
    return 0;
  }

  // An import into fewer parts must not leave the results of the others.
  void reset_former_parts(std::uint32_t former_parts) const {
    const std::uint32_t parts = type_->layout().parts;
    for (std::uint32_t former = part_ + parts; former < former_parts; former += parts) {
      if (const detail::untyped_projection made = definition_.factory(former); made.on_reset) {
        made.on_reset();
      }
    }
  }

  // Pinned parts may share a database.
  [[nodiscard]] bool is_in_part(const std::string& entity) const {
    const storage_layout& layout = type_->layout();
    if (!layout.shares_names() || !layout.name_prefix) {
      return true;
    }
    const std::optional<std::string_view> id = layout.id_in(entity);
    return id && layout.part_of(*id) == part_;
  }

  // Handlers may keep results for `on_page`. So they end with a page that does not reach that call.
  [[nodiscard]] bool take_page(const event_stream_page& page) {
    detail::untyped_projection running = std::exchange(handlers_, {});
    std::uint64_t reached = position_;
    for (const positioned_event& each : page.events) {
      if (is_in_part(each.entity)) {
        running.on_event(each);
      }
      reached = each.position;
      if (!owns_part_in(epoch_)) {
        return false;
      }
      if (token_->is_closing) {
        break;
      }
    }
    if (reached != position_ && running.on_page) {
      running.on_page(reached);
    }
    position_ = reached;
    handlers_ = std::move(running);
    return true;
  }

  // A write that ends just before `watch_writes` is found after the first, short pause.
  [[nodiscard]] duration finish_page(const event_stream_page& page) {
    if (!std::exchange(problem_, {}).empty()) {
      ctx_.log().info("a projection continues",
                      {{"type", type_->layout().type}, {"projection", definition_.name}});
    }
    const bool has_more = is_full_page(page);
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
      return has_more ? duration() : std::min(gathering_pause, handlers_.every);
    }
    const storage_layout& layout = type_->layout();
    for (std::uint32_t shard = part_; shard < layout.num_shards; shard += layout.parts) {
      if (const token_ptr owned = type_->token_of(shard)) {
        access_of(*owned).watch_writes();
      }
    }
    return longer_pause(layout.has_streams() ? stream_pause_max : handlers_.every);
  }

  void report_failure(const std::string& reason) {
    if (problem_.empty()) {
      pause_ = {};
    }
    std::string text = "fails: ";
    detail::append_printable(text, std::string_view(reason).substr(0, problem_bytes_max));
    if (std::exchange(problem_, text) != text && owns_part_in(token_->epoch)) {
      ctx_.log().error(
          "a projection has failed, and keeps trying",
          {{"type", type_->layout().type}, {"projection", definition_.name}, {"reason", reason}});
    }
    update([&](projection_progress& own) {
      own.problem = problem_;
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
  projection_definition definition_;
  projection_offset offset_;

  detail::untyped_projection handlers_ = {};  // without `on_event`: not made yet
  std::uint64_t position_ = 0;                // of the last finished page
  position_origin origin_;                    // of that position
  std::uint64_t epoch_ = 0;                   // in which it was loaded; 0: none
  duration save_at_;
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
