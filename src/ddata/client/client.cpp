#include "ddata/client/client.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "casty/sharding/detail/shard_region.hpp"
#include "ddata/client/client_claims.hpp"
#include "ddata/client/definition_gates.hpp"
#include "ddata/client/operation_result.hpp"
#include "ddata/shard/data_metrics.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::ddata {

namespace {

// While anything is open, the client looks at its session and its lanes at this interval. A tick
// visits all operations, so it never follows another one before the short interval.
constexpr duration tick_interval = duration::milliseconds(100);
constexpr duration short_interval = duration::milliseconds(10);
constexpr duration retry_delay = duration::milliseconds(100);
// A message may be lost without a failed ask. The reply to an earlier attempt still counts.
constexpr duration silence_timeout = duration::seconds(3);
constexpr duration probe_interval_max = duration::seconds(60);
constexpr duration batch_ask_timeout = duration::seconds(120);
constexpr duration watch_timeout = duration::seconds(5);

struct batch_replied {
  std::uint32_t shard;
  std::uint64_t batch;
  std::uint64_t attempt;
  result<data_replies> replies;
};
struct probe_replied {
  std::uint32_t shard;
  std::uint64_t last_batch;  // before the probe
  std::uint64_t attempt;
  bool has_timed_out;
};
struct watch_replied {
  std::uint32_t shard;
  std::uint64_t session;  // see `client::sessions_`
  result<data_replies> notices;
};
struct follow_replied {
  client_subscriptions::follow_request sent;
  result<data_replies> entries;
};
struct client_tick {};
struct claims_due {};
struct client_inputs : protocol<client_wakeup, batch_replied, probe_replied, watch_replied,
                                client_tick, claims_due, follow_replied, subscriber_stopped> {};

class client {
 public:
  client(const actor_context<client_inputs>& ctx, client_settings settings)
      : ctx_(ctx),
        system_(detail::services_of(ctx.system())),
        settings_(std::move(settings)),
        lanes_(settings_.port->settings().num_shards),
        gates_(lanes_),
        claims_(lanes_, ctx.system().log()),
        subscriptions_(ctx.system(), ctx.self(), lanes_, gates_, settings_.metrics->subscribers()) {
    for (std::uint32_t shard = 0; shard < lanes_.size(); ++shard) {
      entities_.push_back(settings_.entity_of(shard));
    }
  }
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  ~client() {
    settings_.port->close();
    if (!system_->is_killed) {
      end_session(errc::system_terminated, {});
    }
  }

  void receive(client_wakeup /*wakeup*/) {
    phase_ = settings_.port->take(submitted_);
    review();
    for (submission& each : submitted_) {
      accept(each);
    }
    submitted_.clear();
    send_changes();
    review_phase();
    wake_at(next_tick());
  }

  void receive(claims_due /*due*/) {
    claims_due_at_ = duration::max();
    review();
    claims_.expire(now_, [this](std::uint32_t shard) { return obstacle_of(shard); });
    send_changes();
  }

  /// Follows each message.
  void plan_claims() {
    if (const duration due = claims_.first_deadline(); due < claims_due_at_) {
      claims_due_at_ = due;
      ctx_.timers().once("claims", claims_due{}, std::max(due - now_, duration()));
    }
  }

  void receive(batch_replied& ended) {
    review();
    batch_lane& lane = lanes_[ended.shard];
    const auto batch = std::ranges::find(lane.open, ended.batch, &open_batch::id);
    if (batch == lane.open.end() || batch->has_replies || has_timed_out(ended.replies)) {
      return;
    }
    if (ended.replies && ended.replies->refusal != code_of(errc::unavailable)) {
      batch->replies = std::move(*ended.replies);
      batch->has_replies = true;
      complete_batches(ended.shard);
    } else if (ended.attempt == lane.attempt && !std::exchange(lane.has_failed, true)) {
      const std::string reason =
          ended.replies ? ended.replies->bytes : text_of(ended.replies.error());
      lane.last_failure = reason.empty() ? lane.last_failure : reason;
      lane.retry_at = now_ + retry_delay;
      wake_at(lane.retry_at);
    }
    send_later();
  }

  void receive(const probe_replied& ended) {
    review();
    const batch_lane& lane = lanes_[ended.shard];
    if (!ended.has_timed_out && ended.attempt == lane.attempt && !lane.open.empty() &&
        lane.open.front().id <= ended.last_batch) {
      repeat_batches(ended.shard);
    }
  }

  void receive(const watch_replied& ended) {
    review();
    if (ended.session != sessions_) {
      return;
    }
    batch_lane& lane = lanes_[ended.shard];
    lane.is_watching = false;
    if (!ended.notices || ended.notices->refusal != 0) {
      lane.watch_at = now_ + retry_delay;
      return;
    }
    for (record_reader reader(ended.notices->bytes); !reader.is_at_end();) {
      if (const record notice = reader.next(); notice.mark > lane.notices_seen) {
        lane.notices_seen = notice.mark;
        claims_.receive_notice(notice, now_);
      }
    }
    lanes_.mark_changed(ended.shard);
    send_later();
  }

  void receive(const follow_replied& ended) {
    review();
    subscriptions_.end_follow(ended.sent, ended.entries, now_);
    follow(ended.sent.shard);
  }

  void receive(const subscriber_stopped& stopped) {
    review();
    subscriptions_.receive(stopped);
    send_later();
  }

  void receive(client_tick /*tick*/) {
    wakes_at_ = duration::max();
    review();
    const auto reason = [this](std::uint32_t shard) { return explain_timeout(shard); };
    duration next = gates_.expire(now_, reason);
    bool is_busy = !claims_.empty() || gates_.has_waiting();
    if (!subscriptions_.empty() && !has_left_) {
      subscriptions_.review(now_);
      is_busy = true;
    }
    for (std::uint32_t shard = 0; shard < lanes_.size(); ++shard) {
      const batch_lane& lane = lanes_[shard];
      if (lane.open.empty() && lane.unsent.empty() && !claims_.has_queued(shard)) {
        continue;
      }
      is_busy = true;
      next = std::min(next, lanes_.expire(shard, now_, is_needed_, [&] { return reason(shard); }));
      if (now_ >= lane.retry_at) {
        lane.has_failed || lane.open.empty() ? repeat_batches(shard) : send_probe(shard);
      }
      next = std::min(next, lane.retry_at);
      lanes_.mark_changed(shard);
    }
    send_changes();
    review_phase();
    if (is_busy) {
      const duration regular = next_tick();
      wake_at(std::min({std::max(next, now_ + short_interval), regular,
                        lease_left_ > duration() ? now_ + lease_left_ : regular}));
    }
  }

 private:
  void review_phase() {
    if (phase_ != ended_phase_ &&
        !(phase_ == cluster::data_phase::finishing_jobs
              ? claims_.has_jobs()
              : claims_.has_early() || gates_.has_early() || lanes_.has_early())) {
      settings_.port->end_phase(ended_phase_ = phase_);
    }
  }

  [[nodiscard]] duration next_tick() const {
    return now_ + (session_.member == 0 || phase_ != ended_phase_ ? short_interval : tick_interval);
  }

  // Such a request may still wait in a queue.
  [[nodiscard]] static bool has_timed_out(const result<data_replies>& replies) noexcept {
    return !replies && replies.error() == errc::timeout;
  }

  [[nodiscard]] static std::string text_of(errc failure) {
    return failure == errc::start_failed
               ? "the shard cannot start; the log of its node has the reason"
           : failure == errc::no_reply
               ? ""
               : "its last batch has failed with " + std::string(to_string(failure));
  }

  [[nodiscard]] std::string obstacle_of(std::uint32_t shard) {
    const detail::receiver_text owner =
        detail::description_of_receiver((*settings_.shard_actors)[shard]);
    const std::string& reason =
        owner.obstacle.empty() ? lanes_[shard].last_failure : owner.obstacle;
    return reason.empty()
               ? "shard " + std::to_string(shard) + " of " + owner.place + " has not replied"
               : reason;
  }

  [[nodiscard]] std::string explain_timeout(std::uint32_t shard) {
    std::string reason = obstacle_of(shard);
    const std::string& type = settings_.port->settings().type;
    system_->measures.failing_asks.add(now_.count(), type,
                                       "timeout: an operation on '" + type + "': " + reason);
    return reason;
  }

  // Each handler begins with it, so that no reply is used after its session or its shard is lost.
  void review() {
    now_ = system_->now();
    cluster::node_sessions& sessions = settings_.services->sessions;
    // First, so that it is not of a later member.
    const std::uint64_t period = sessions.grant_period();
    const std::shared_ptr<const cluster::session_view> view = sessions.view();
    if (session_.member != 0 && session_ != session_id{view->cluster_id, view->self}) {
      end_session(errc::unavailable, "this node is not a member of its cluster any more");
      subscriptions_.lose_all(view->has_left);
    }
    has_left_ = view->has_left;
    if (has_left_) {
      end_session(errc::unavailable, "this node has left its cluster");
    }
    if (session_.member == 0 && view->self != 0 && sessions.lease_end() > sessions.now()) {
      session_ = {view->cluster_id, view->self};
    }
    lease_left_ = sessions.grants_end() - sessions.now();
    claims_.set_period(period);
    claims_.set_leaving(phase_ != cluster::data_phase::running ? errc::system_terminated
                        : view->is_leaving                     ? errc::unavailable
                                                               : errc{},
                        now_);
    review_losses();
  }

  void review_losses() {
    auto newest = settings_.services->copies.view_of(settings_.port->settings().type);
    if (newest == copies_ || newest == nullptr || session_.member == 0 ||
        newest->self != session_.member) {
      return;
    }
    copies_ = std::move(newest);
    for (std::uint32_t shard = 0; shard < lanes_.size(); ++shard) {
      claims_.set_loss(shard, last_loss(copies_.get(), shard));
      subscriptions_.set_loss(shard, last_loss(copies_.get(), shard));
    }
    send_later();
  }

  void end_session(errc failure, std::string_view reason) {
    session_ = {};
    ++sessions_;
    claims_.lose_all(failure, reason);
    gates_.reset(failure, reason);
    lanes_.reset(failure, reason);
  }

  void accept(submission& next) {
    operation& content = next.content;
    if (has_left_) {
      content.fail(
          phase_ == cluster::data_phase::running ? errc::unavailable : errc::system_terminated,
          "this node has left its cluster");
      return;
    }
    content.deadline = now_ + content.target->timeout;
    wake_at(content.deadline);
    if (next.claim == nullptr) {
      content.target->keys == nullptr ? lanes_.add(std::move(content))
                                      : gates_.pass(std::move(content));
    } else if (next.claim->subscriber.actor.actor == nullptr) {
      claims_.submit(std::move(next), now_);
    } else {
      subscriptions_.submit(std::move(content), next.claim->subscriber);
    }
  }

  void wake_at(duration time) {
    if (time < wakes_at_) {
      wakes_at_ = time;
      ctx_.timers().once("tick", client_tick{}, std::max(time - now_, duration()));
    }
  }

  // The callbacks of futures may have submitted operations, which should share the next batches.
  void send_later() {
    if (lanes_.has_changes()) {
      settings_.port->wake();
    }
  }

  void send_changes() {
    if (session_.member == 0) {
      return;
    }
    lanes_.take_changed(changed_);
    for (const std::uint32_t shard : changed_) {
      batch_lane& lane = lanes_[shard];
      while (const open_batch* const batch = lanes_.begin_batch(shard, is_needed_)) {
        for (const operation& each : batch->operations) {
          if (each.claim != 0) {
            claims_.note_sent(each);
          }
        }
        lane.retry_at = std::min(lane.retry_at, now_ + silence_timeout);
        send(shard, *batch);
      }
      if (claims_.has_queued(shard) && !lane.is_watching && now_ >= lane.watch_at) {
        lane.is_watching = true;
        ctx_.pipe_to_self(ask(shard, request_kind::watch).within(watch_timeout),
                          [shard, session = sessions_](result<data_replies> notices) {
                            return watch_replied{shard, session, std::move(notices)};
                          });
      }
      if (!subscriptions_.empty()) {
        follow(shard);
      }
    }
    changed_.clear();
  }

  void follow(std::uint32_t shard) {
    if (const auto next = subscriptions_.begin_follow(shard, now_)) {
      ctx_.pipe_to_self(ctx_.ask<data_request>(entities_[shard], request_kind::follow,
                                               session_.cluster_id, session_.member, next->revision,
                                               std::uint64_t{0}, std::uint64_t{0}, "")
                            .within(watch_timeout),
                        [sent = *next](result<data_replies> entries) {
                          return follow_replied{sent, std::move(entries)};
                        });
    }
  }

  [[nodiscard]] pending<data_replies> ask(std::uint32_t shard, request_kind kind,
                                          const open_batch* batch = nullptr) {
    const batch_lane& lane = lanes_[shard];
    return ctx_.ask<data_request>(entities_[shard], kind, session_.cluster_id, session_.member,
                                  batch == nullptr ? 0 : batch->number,
                                  batch == nullptr ? 0 : lane.open.front().number,
                                  lane.notices_seen, batch == nullptr ? "" : batch->bytes);
  }

  void send(std::uint32_t shard, const open_batch& batch) {
    ctx_.pipe_to_self(
        ask(shard, request_kind::batch, &batch).within(batch_ask_timeout),
        [shard, id = batch.id, attempt = lanes_[shard].attempt](result<data_replies> replies) {
          return batch_replied{shard, id, attempt, std::move(replies)};
        });
  }

  // A probe is a batch without operations. A shard replies in order, so an earlier batch is lost if
  // it is still open after the probe. Copies of batches that only wait would fill links and
  // mailboxes.
  void send_probe(std::uint32_t shard) {
    batch_lane& lane = lanes_[shard];
    lane.retry_at = now_ + std::clamp(duration::seconds(++lane.probes / 2), silence_timeout,
                                      probe_interval_max);
    const open_batch probe{.number = lane.open.front().number};
    ctx_.pipe_to_self(ask(shard, request_kind::batch, &probe).within(batch_ask_timeout),
                      [shard, last = lane.open.back().id,
                       attempt = lane.attempt](const result<data_replies>& replies) {
                        return probe_replied{shard, last, attempt, has_timed_out(replies)};
                      });
  }

  // In order, and with the same numbers.
  void repeat_batches(std::uint32_t shard) {
    batch_lane& lane = lanes_[shard];
    ++lane.attempt;
    lane.probes = 0;
    lane.has_failed = false;
    lane.retry_at = lane.open.empty() ? duration::max() : now_ + silence_timeout;
    for (const open_batch& each : lane.open) {
      if (!each.has_replies) {
        send(shard, each);
      }
    }
  }

  void complete_batches(std::uint32_t shard) {
    batch_lane& lane = lanes_[shard];
    while (!lane.open.empty() && lane.open.front().has_replies) {
      open_batch batch = std::move(lane.open.front());
      lane.open.pop_front();
      lane.last_failure.clear();
      lane.probes = 0;
      lane.has_failed = lane.has_failed && !lane.open.empty();
      if (!lane.has_failed) {
        lane.retry_at = lane.open.empty() ? duration::max() : now_ + silence_timeout;
      }
      complete(batch, {lanes_, gates_, claims_, subscriptions_, now_});
    }
    if (!lane.unsent.empty()) {
      lanes_.mark_changed(shard);
    }
  }

  actor_context<client_inputs> ctx_;
  detail::system_services* system_;
  client_settings settings_;
  std::vector<entity_ref<data_protocol>> entities_;
  batch_lanes lanes_;
  definition_gates gates_;
  client_claims claims_;
  client_subscriptions subscriptions_;
  const batch_lanes::filter is_needed_ = [this](const operation& unsent) {
    return claims_.is_needed(unsent);
  };

  session_id session_;          // member 0: none; operations wait
  std::uint64_t sessions_ = 0;  // that have ended
  bool has_left_ = false;
  cluster::data_phase phase_ = cluster::data_phase::running;
  cluster::data_phase ended_phase_ = cluster::data_phase::running;
  duration lease_left_;  // until the grants must be given up
  std::shared_ptr<const cluster::copy_view> copies_;
  duration now_;
  duration wakes_at_ = duration::max();
  duration claims_due_at_ = duration::max();

  // They keep their capacity.
  std::vector<submission> submitted_;
  std::vector<std::uint32_t> changed_;
};

template <class... Messages>
behavior<client_inputs> client_behavior(const std::shared_ptr<client>& self,
                                        protocol<Messages...> /*inputs*/) {
  return behaviors::receive<client_inputs>([self](Messages&& message) {
    self->receive(message);
    self->plan_claims();
    return behaviors::same;
  }...);
}

}  // namespace

entity_ref<data_protocol> client_settings::entity_of(std::uint32_t shard) const {
  return detail::entity_access::in_shard<data_protocol>((*shard_actors)[shard],
                                                        '_' + std::to_string(shard));
}

void spawn_client(actor_system& system, client_settings settings) {
  const std::shared_ptr<client_port> port = settings.port;
  // The port also closes if the system terminates before the actor has started.
  settings.port = {port.get(), [port](client_port* /*same*/) { port->close(); }};
  auto start = [settings = std::move(settings)](actor_context<client_inputs>& ctx) {
    return client_behavior(std::make_shared<client>(ctx, settings), client_inputs{});
  };
  port->connect(detail::ref_access::make<client_inputs>(detail::spawn_own(
      detail::services_of(system), behaviors::setup<client_inputs>(std::move(start)),
      "_data:" + port->settings().type, {.home = detail::own_home::beside_network})));
}

}  // namespace casty::ddata
