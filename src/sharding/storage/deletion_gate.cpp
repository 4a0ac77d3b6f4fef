#include "sharding/storage/deletion_gate.hpp"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "cluster/services/entity_erasure.hpp"
#include "core/retry_schedule.hpp"
#include "persistence/log/deletion_range.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/projection_marks.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/taken_by.hpp"
#include "sharding/storage/type_projections.hpp"

namespace casty::sharding {

namespace {

constexpr detail::retry_pauses round_pauses{duration::milliseconds(50), duration::seconds(1)};
// A projection with its own offset may pass a marker without storing it.
constexpr detail::retry_pauses marker_pauses{duration::seconds(4), duration::seconds(60)};
constexpr duration marker_interval = duration::seconds(1);  // an erasure does not wait for it
constexpr duration erasure_wait_max = duration::seconds(10);
constexpr duration erasure_reply_delay = duration::milliseconds(500);
constexpr duration erasure_kept_for = duration::seconds(60);  // after its last request
// After a long stop of all nodes, they need time to call `project` again.
constexpr duration retirement_delay = duration::seconds(60);
constexpr std::size_t waiting_deletions_max = 100'000;

struct round_due {};
struct subscriptions_ended {
  std::vector<std::string> ids;
  journal_status status;
};
struct gate_inputs : protocol<deletion_request, erasure_request, round_due, subscriptions_ended> {};

// Requests join the open batch. A marker closes it, and it passes when each projection has stored
// that marker. Only one batch is closed at a time.
class deletion_gate {
 public:
  deletion_gate(const actor_context<gate_inputs>& ctx, std::shared_ptr<type_storage> type,
                std::uint32_t part)
      : ctx_(ctx),
        self_(detail::ref_access::get(ctx.self()).actor),
        type_(std::move(type)),
        part_(part) {}

  void take(deletion_request&& request) {
    auto& deletions = open_batch().deletions;
    if (deletions.size() < waiting_deletions_max || deletions.contains(request.entity)) {
      deletions[std::move(request.entity)] = {request.token, request.epoch, request.sequence};
    }
    if (!closed_) {
      schedule(std::max(marked_at_ + marker_interval - now(), duration()));
    }
  }

  // A repeated erasure does not prolong the wait for projections.
  void take(erasure_request&& request) {
    const auto [found, is_new] = erasures_.try_emplace(request.id, erasure{.since = now()});
    erasure& known = found->second;
    if (request.erased_at != known.erased_at) {
      known = {.erased_at = request.erased_at, .since = known.since, .batch = open_batch().number};
      open_batch().has_erasure = true;
      pause_ = duration();
      schedule({});
    } else if (is_new) {
      schedule({});
    }
    known.asked_at = now();
    known.reply = std::move(request.reply_to);
    if (reply_to_erasure(known)) {
      erasures_.erase(request.id);
    }
  }

  void take(const subscriptions_ended& ended) {
    is_unsubscribing_ = false;
    subscription_problem_ = ended.status.detail;
    for (const std::string& id : ended.ids) {
      if (const auto found = erasures_.find(id); found != erasures_.end()) {
        found->second.has_subscriptions &= ended.status.failed() || !found->second.is_unsubscribing;
      }
    }
    if (!ended.status.failed()) {
      end_subscriptions();
    }
    reply_to_erasures();
  }

  task<behavior<gate_inputs>> run_round() {
    round_at_ = duration::max();
    end_subscriptions();
    try {
      co_await review_batches();
    } catch (const std::exception&) {
      holders_.clear();  // the entities report a journal that fails, and a later round repeats
    }
    type_->projections().set_holders(part_, holders_, closed_ ? closed_->since : now());
    if (!holders_.empty()) {
      start_projection_reporter(type_);
    }
    reply_to_erasures();
    if (open_ || closed_ || !erasures_.empty()) {
      pause_ = round_pauses.after(pause_);
      schedule(pause_);
    }
    co_return behaviors::same;
  }

 private:
  struct deletion {
    std::weak_ptr<const detail::shard_token> token;
    std::uint64_t epoch = 0;
    std::uint64_t sequence = 0;
  };
  struct batch {
    std::uint64_t number = 0;
    duration since;
    std::map<std::string, deletion> deletions = {};
    bool has_erasure = false;
    std::uint64_t marker = UINT64_MAX;
  };
  struct erasure {
    std::uint64_t erased_at = 0;
    duration since = {};
    std::uint64_t batch = 0;
    duration asked_at = {};
    bool has_subscriptions = true;
    bool is_unsubscribing = false;
    std::optional<reply_to<journal_status>> reply = {};
  };

  [[nodiscard]] duration now() const noexcept { return detail::system_of(self_)->now(); }

  void schedule(duration delay) {
    if (now() + delay < round_at_) {
      round_at_ = now() + delay;
      ctx_.timers().once("round", round_due{}, delay);
    }
  }

  batch& open_batch() {
    if (!open_) {
      open_ = batch{++last_batch_, now()};
    }
    return *open_;
  }

  // Null if this node owns no shard of the part.
  [[nodiscard]] token_ptr any_token() const {
    const storage_layout& layout = type_->layout();
    token_ptr token;
    for (std::uint32_t at = part_; at < layout.num_shards && token == nullptr; at += layout.parts) {
      token = type_->token_of(at);
    }
    return token;
  }

  task<void> review_batches() {
    holders_.clear();
    const token_ptr token = any_token();
    if (token == nullptr) {
      open_.reset();
      closed_.reset();
      erasures_.clear();
    }
    if (!open_ && !closed_) {
      co_return;
    }
    const projection_marks marks(self_, *access_of(*token).store(), type_->layout(), part_);
    const std::map<std::string, std::uint64_t> passed = co_await passed_markers(marks);
    for (const auto& [name, marker] : passed) {
      if (closed_ && marker < closed_->marker) {
        holders_.push_back(name);
      }
    }
    if (holders_.empty()) {
      pass(closed_);
    }
    if (passed.empty()) {
      pass(open_);
    } else if (!closed_ && open_ && (open_->has_erasure || now() >= marked_at_ + marker_interval)) {
      closed_ = std::exchange(open_, {});
      marker_pause_ = duration();
      pause_ = duration();
    }
    if (closed_ && now() >= marked_at_ + marker_pause_) {
      const std::uint64_t marker = co_await marks.add_marker();
      closed_->marker = std::min(closed_->marker, marker);
      marked_at_ = now();
      marker_pause_ = marker_pauses.after(marker_pause_);
      type_->projections().wake(part_);
    }
  }

  // Has each projection that is not retired.
  task<std::map<std::string, std::uint64_t>> passed_markers(const projection_marks& marks) {
    const std::pair<projection_list, std::uint64_t> list = co_await marks.load_list();
    const std::set<std::string> running = type_->running_projections();
    std::set<std::string> names = running;
    for (const auto& each : list.first.run_at) {
      names.insert(each.first);
    }
    std::map<std::string, std::uint64_t> passed;
    for (const std::string& name : names) {
      const std::uint64_t retirement = co_await marks.retirement_of(name);
      if (is_retired(retirement)) {
        continue;
      }
      if (!running.contains(name) && is_abandoned(list.first.run_at.at(name))) {
        co_await marks.advance_retirement(name, retirement);
        type_->projections().log_retirement(ctx_.log(), type_->layout().type, name);
        continue;
      }
      const std::uint64_t marker = co_await marks.passed_marker(name);
      passed[name] = marker;
    }
    co_return passed;
  }

  [[nodiscard]] bool is_abandoned(std::int64_t run_at) const {
    cluster::node_sessions& sessions = type_->services().sessions;
    const duration age =
        detail::system_of(self_)->shared_wall_time() - duration::nanoseconds(run_at);
    return age >= projection_marks::list_timeout + projection_marks::renewal_interval &&
           sessions.now() - sessions.view()->joined_at >= retirement_delay;
  }

  void pass(std::optional<batch>& passed) {
    if (!passed) {
      return;
    }
    passed_batch_ = passed->number;
    const std::map<std::string, deletion> deletions = std::move(passed->deletions);
    passed.reset();
    std::uint64_t allowance = detail::deletion_range::batch_max;
    for (const auto& [entity, each] : deletions) {
      const token_ptr token = each.token.lock();
      if (token != nullptr && !token->is_retired && token->epoch == each.epoch) {
        access_of(*token).delete_unless_frozen(entity, each.sequence, allowance);
      }
    }
  }

  // A call that has failed is repeated without new ids, or these could keep it failing.
  void end_subscriptions() {
    if (is_unsubscribing_) {
      return;
    }
    const bool repeats = std::ranges::any_of(erasures_, [](const auto& each) {
      return each.second.has_subscriptions && each.second.is_unsubscribing;
    });
    std::vector<std::string> ids;
    for (auto& [id, each] : erasures_) {
      each.is_unsubscribing = each.has_subscriptions && (each.is_unsubscribing || !repeats);
      if (each.is_unsubscribing) {
        ids.push_back(id);
      }
    }
    is_unsubscribing_ = !ids.empty();
    if (is_unsubscribing_) {
      const auto done = [self = ctx_.self(), ids](const journal_status& status) {
        self.tell(subscriptions_ended{ids, status});
      };
      cluster::end_subscriptions(detail::system_of(self_), {type_->layout().type, ids, done});
    }
  }

  // True if the erasure has ended here. A refusal waits a moment, because most reasons end soon.
  bool reply_to_erasure(erasure& known) {
    const duration age = now() - known.since;
    const bool is_read = known.batch <= passed_batch_ || age >= erasure_wait_max;
    if (!known.reply) {
      return now() - known.asked_at >= erasure_kept_for;
    }
    if (is_read && !known.has_subscriptions) {
      if (known.batch > passed_batch_ &&
          std::exchange(warned_batch_, passed_batch_) != passed_batch_) {
        ctx_.log().warning(
            "an erasure has ended, but a projection that is behind still has results of the entity",
            {{"type", type_->layout().type},
             {"projection", holders_.empty() ? "" : holders_.front()}});
      }
      known.reply->tell({});
      return true;
    }
    if (age >= erasure_reply_delay) {
      const std::string reason =
          is_read            ? "its subscriptions have not ended: " + subscription_problem_
          : holders_.empty() ? "projections have not handled its last events"
                             : "the projection '" + holders_.front() + "' is behind";
      known.reply->tell({errc::would_block, reason});
      known.reply.reset();
    }
    return false;
  }

  void reply_to_erasures() {
    for (auto each = erasures_.begin(); each != erasures_.end();) {
      each = reply_to_erasure(each->second) ? erasures_.erase(each) : std::next(each);
    }
  }

  actor_context<gate_inputs> ctx_;
  detail::cell* self_;
  std::shared_ptr<type_storage> type_;
  std::uint32_t part_;

  std::optional<batch> open_;
  std::optional<batch> closed_;
  std::uint64_t last_batch_ = 0;
  std::uint64_t passed_batch_ = 0;
  std::uint64_t warned_batch_ = UINT64_MAX;  // one warning until a further batch has passed
  std::vector<std::string> holders_;         // of the closed batch
  duration marked_at_ = duration::nanoseconds(INT64_MIN / 2);
  duration marker_pause_;
  duration round_at_ = duration::max();
  duration pause_;

  std::map<std::string, erasure> erasures_;  // by the id
  bool is_unsubscribing_ = false;
  std::string subscription_problem_;
};

}  // namespace

actor_ref<deletion_requests> spawn_deletion_gate(std::shared_ptr<type_storage> type,
                                                 std::uint32_t part) {
  using context = actor_context<gate_inputs>;
  detail::system_services* const system = detail::services_of(type->node());
  auto start = [type = std::move(type), part](context& ctx) {
    const auto gate = std::make_shared<deletion_gate>(ctx, type, part);
    return behaviors::receive<gate_inputs>(
        taken_by<deletion_request>(gate), taken_by<erasure_request>(gate),
        taken_by<subscriptions_ended>(gate),
        [gate](context& /*ctx*/, round_due /*due*/) { return gate->run_round(); });
  };
  return detail::ref_access::make<gate_inputs>(
      detail::spawn_own(system, behaviors::setup<gate_inputs>(std::move(start)), {},
                        {.home = detail::own_home::beside_network}));
}

}  // namespace casty::sharding
