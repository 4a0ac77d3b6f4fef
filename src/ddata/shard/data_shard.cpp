#include "ddata/shard/data_shard.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "casty/sharding/detail/shard_token.hpp"
#include "cluster/membership/record_text.hpp"
#include "ddata/format/messages.hpp"
#include "ddata/shard/data_metrics.hpp"
#include "ddata/shard/entity_sender.hpp"
#include "ddata/shard/feed_followers.hpp"
#include "ddata/shard/shard_layout.hpp"
#include "ddata/shard/shard_log.hpp"
#include "persistence/log/entity_log.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/taken_by.hpp"

namespace casty::ddata {

namespace {

constexpr duration review_interval = duration::milliseconds(100);
// A watch without notices gets an empty reply after this time, before its ask times out.
constexpr duration watch_time = duration::milliseconds(2500);
// With one more batch, these entries fit into the feed. So it drops none before it can be sent.
constexpr std::uint64_t unconfirmed_feed_bytes_max = std::uint64_t{1} << 20U;
constexpr duration trim_interval = duration::seconds(60);
constexpr std::uint64_t tickets_before_new_epoch = std::uint64_t{1} << (ticket_bits - 1);

/// The shard sends it to itself. So the batches in its mailbox share a write.
struct write_due {};
struct write_ended {
  std::uint64_t recovery;
  result<journal_status> status;
};
struct review_due {};
// Begins like `data_protocol`.
struct shard_inputs : protocol<data_request, write_due, write_ended, review_due, delivery_ended> {};

class data_shard {
 public:
  data_shard(const actor_context<shard_inputs>& ctx, std::shared_ptr<const shard_settings> settings,
             std::uint32_t number, std::uint32_t running_shards)
      : ctx_(ctx),
        settings_(std::move(settings)),
        number_(number),
        running_shards_(running_shards),
        entity_(entity_of_shard(settings_->entity_prefix, number)),
        events_(self(), entity_, settings_->journal),
        token_(
            std::static_pointer_cast<const detail::shard_token>(detail::fencing_token_of(self()))) {
  }

  task<behavior<shard_inputs>> handle(data_request request) {
    has_had_batch_ = has_had_batch_ || request.kind == request_kind::batch;
    if (!is_serving() || (has_had_batch_ && current_->lacks_layout)) {
      co_await start();
    }
    catch_up();
    if (request.kind == request_kind::batch && is_feed_congested()) {
      current_->deferred.push_back(std::move(request));
    } else {
      serve(request);
    }
    continue_work();
    co_return behaviors::same;
  }

  task<behavior<shard_inputs>> review() {
    reviews_at_ = duration::max();
    if (!is_serving() && current_ != nullptr) {  // the epoch has changed
      co_await start();
    }
    if (is_serving()) {
      catch_up();
      end_old_watches();
      current_->followers.end_old(sessions().now());
      trim_feed();
      for (const std::string& topic : current_->entities->deliveries().delivered()) {
        current_->state.set_delivered(topic, current_->log.changes());
      }
      continue_work();
    }
    co_return behaviors::same;
  }

  void take(write_due /*due*/) {
    is_write_due_ = false;
    if (!is_serving()) {
      current_.reset();
    } else if (current_->log.can_write()) {
      if (current_->state.subscriptions().revision() != current_->confirmed.revision) {
        current_->unconfirmed.push_back(end_of_feed());
      }
      std::vector<stored_value> events = current_->log.begin_write();
      ctx_.pipe_to_self(events_.append(events),
                        [recovery = recoveries_](result<journal_status> status) {
                          return write_ended{recovery, std::move(status)};
                        });
    }
  }

  // After a failure, the waiting asks fail. The clients repeat them, and the shard recovers.
  void take(write_ended&& ended) {
    if (ended.recovery != recoveries_ || current_ == nullptr) {
      return;
    }
    std::unique_ptr<incarnation> kept = std::move(current_);
    events_.end_append(std::move(ended.status));
    current_ = std::move(kept);
    if (const std::uint64_t replaced = current_->log.end_write(); replaced != 0) {
      events_.delete_events(replaced);
    }
    std::deque<held_reply>& held = current_->held;
    for (; !held.empty() && held.front().event <= current_->log.confirmed(); held.pop_front()) {
      held.front().to.tell({0, std::move(held.front().bytes)});
    }
    if (!is_serving()) {
      current_.reset();
      return;
    }
    for (auto& open = current_->unconfirmed;
         !open.empty() && open.front().event <= current_->log.confirmed(); open.pop_front()) {
      confirm_feed(open.front());
    }
    for (auto& batches = current_->deferred; !batches.empty() && !is_feed_congested();
         batches.pop_front()) {
      send_feed();  // before the batch displaces entries
      catch_up();
      serve(batches.front());
    }
    continue_work();
  }

  void take(const delivery_ended& ended) {
    if (is_serving() && !ended.sender.expired()) {
      current_->entities->receive(ended);
      continue_work();
    }
  }

 private:
  struct held_reply {
    std::uint64_t event;
    reply_to<data_replies> to;
    std::string bytes;
  };
  struct open_watch {
    std::uint64_t seen;  // a ticket
    duration ends_at;
    reply_to<data_replies> to;
  };
  struct feed_position {
    std::uint64_t event = 0;
    std::uint64_t revision = 0;
    std::uint64_t added_bytes = 0;
  };
  /// All that ends with a failed write, or with the epoch.
  struct incarnation {
    shard_state state;
    shard_log log{state};
    std::uint64_t ticket_epoch = 0;
    duration time_offset;  // from the clock of the sessions to the time of the shard
    std::unique_ptr<metered_shard> meter;  // null until the shard has started
    bool lacks_layout = false;
    std::deque<held_reply> held;
    std::map<session_id, open_watch> watches;
    feed_followers followers{state.subscriptions()};
    feed_position confirmed;
    std::deque<feed_position> unconfirmed;
    std::deque<data_request> deferred;  // batches, only while the feed is congested
    duration trims_at;
    std::uint64_t trims_to = 0;  // a revision
    std::shared_ptr<entity_sender> entities;
    std::uint64_t notified_ticket = 0;
    std::shared_ptr<const cluster::session_view> members;
    bool has_removed_sessions = false;
    bool has_requested_epoch = false;
  };

  [[nodiscard]] detail::cell* self() const noexcept {
    return detail::ref_access::get(ctx_.self()).actor;
  }
  [[nodiscard]] std::uint64_t admitted_epoch() const noexcept { return events_.admitted().epoch; }
  [[nodiscard]] cluster::node_sessions& sessions() const noexcept {
    return settings_->services->sessions;
  }
  [[nodiscard]] bool is_serving() const noexcept {
    return current_ != nullptr && current_->meter != nullptr && events_.is_current();
  }

  // A checkpoint replaces the events before it.
  task<void> replay() {
    current_ = std::make_unique<incarnation>();
    return events_.replay_from_oldest([this](const stored_value& event, std::uint64_t sequence) {
      return current_->log.replay(event, sequence);
    });
  }

  task<void> start() {
    do {
      current_.reset();
      ++recoveries_;
      auto recovering = events_.recover([this] { return replay(); }, [] {});
      co_await recovering;
      detail::set_recovering(self(), true);
      current_->ticket_epoch = choose_ticket_epoch();
      std::uint64_t gaps_since = 0;
      if (current_->log.has_gaps()) {
        gaps_since = co_await events_.epoch_of_mark(detail::gaps_mark);
      }
      current_->log.end_replay(current_->ticket_epoch, gaps_since != 0);
      if (!settings_->is_replicated) {
        auto checking = check_layout(self(), *settings_, running_shards_, has_had_batch_);
        const bool has_layout = co_await checking;
        current_->lacks_layout = !has_layout;
      }
      while (has_unsettled_loss()) {
        auto sleeping = ctx_.sleep(review_interval);
        co_await sleeping;
      }
      if (lost_at() != 0 || gaps_since != 0) {
        co_await clean_after_loss();
      }
      detail::set_recovering(self(), false);
    } while (!events_.is_current());
    continue_time();
    current_->entities = std::make_shared<entity_sender>(
        entity_sender::origin{&ctx_.system(), settings_.get(), ctx_.self(),
                              entity_ + '@' + std::to_string(sessions().view()->cluster_id),
                              admitted_epoch()},
        current_->state.subscriptions());
    confirm_feed(end_of_feed());
    current_->meter =
        std::make_unique<metered_shard>(*settings_->metrics, number_, current_->state, token_);
  }

  [[nodiscard]] duration wall_time() const noexcept {
    return detail::services_of(ctx_.system())->shared_wall_time();
  }

  // Only the wall clock connects two owners. The time of the shard never goes back, and is not 0.
  void continue_time() {
    const shard_time& stored = current_->state.stored_time();
    const duration gap = current_->state.has_seen_terms() ? wall_time() - stored.wall : duration();
    current_->time_offset =
        stored.elapsed + std::max(gap, duration::nanoseconds(1)) - sessions().exact_now();
  }

  // All waiters of removed members end first, so that none of them gets a grant.
  void catch_up() {
    shard_state& state = current_->state;
    now_ = sessions().exact_now();
    current_->meter->change(now_, [&] {
      const std::vector<session_id> ended = remove_sessions();
      state.set_time({now_ + current_->time_offset, wall_time()}, current_->ticket_epoch,
                     current_->log.changes());
      for (const session_id& id : ended) {
        state.end_session(id, current_->ticket_epoch, current_->log.changes());
      }
    });
  }

  // The copy may have claims whose end is lost. A ticket from the epoch of the loss shows that an
  // earlier start has ended them. The claims of an earlier cluster end with their sessions.
  task<void> clean_after_loss() {
    const std::uint64_t lost_in = co_await events_.epoch_of_mark(detail::loss_mark);
    if (current_->log.has_gaps()) {
      ctx_.log().error(
          "a data shard continues with an earlier state, or empty, because only a partial copy was "
          "left",
          {{"type", settings_->type}, {"shard", number_}, {"bytes", current_->state.data_bytes()}});
    } else if (current_->state.claims().last_ticket() >= lost_in << ticket_bits) {
      co_return;
    }
    current_->state.end_all_claims(lost_in);
    // This change has no record, so a checkpoint stores it.
    current_->log.add_checkpoint();
    std::uint64_t replaced = 0;
    while (replaced == 0 && events_.is_current()) {
      std::vector<stored_value> events = current_->log.begin_write();
      auto writing = events_.append(events).outcome();
      result<journal_status> written = co_await writing;
      events_.end_append(std::move(written));
      replaced = current_->log.end_write();
    }
    if (events_.is_current()) {
      auto deleting = events_.delete_now(replaced, "deleting events");
      co_await deleting;
    }
  }

  // The index of the last loss of all copies; 0: none.
  [[nodiscard]] std::uint64_t lost_at() const {
    const auto view = settings_->services->copies.view_of(settings_->type);
    return view != nullptr && number_ < view->shards.size() ? view->shards[number_].copies.lost_at
                                                            : 0;
  }

  // A lost shard must not grant a lock that somebody still holds. A holder gives it up when it
  // learns of the loss, or one member lease after it has been cut off.
  [[nodiscard]] bool has_unsettled_loss() const { return lost_at() > sessions().settled_index(); }

  // Journals and take-overs raise epochs beyond the wall clock, from which the next cluster begins.
  // Data in memory ends with its cluster, so its tickets stay behind that clock. Only after a loss
  // must they pass all earlier ones without the state, and without trust in a clock.
  [[nodiscard]] std::uint64_t choose_ticket_epoch() const {
    return settings_->is_in_memory && lost_at() == 0
               ? std::min(admitted_epoch(), sessions().epoch_of_clock())
               : admitted_epoch();
  }

  // Returns the sessions whose grants end now. The view of a later member of this node says nothing
  // about the sessions of this owner.
  [[nodiscard]] std::vector<session_id> remove_sessions() {
    std::shared_ptr<const cluster::session_view> newest = sessions().view();
    const bool is_same = newest == current_->members;
    current_->members = std::move(newest);
    const cluster::session_view& members = *current_->members;
    if ((is_same && !current_->has_removed_sessions) || members.self != token_->member) {
      return {};
    }
    std::vector<session_id> ended;
    current_->has_removed_sessions = false;
    for (const auto& [id, session] : current_->state.sessions()) {
      if (const std::optional<duration> end = members.end_of(id.cluster_id, id.member)) {
        const bool has_ended = sessions().now() >= *end;
        current_->has_removed_sessions |= !has_ended;
        if (has_ended || !session.is_removed) {
          current_->watches.erase(id);
          current_->followers.remove(id);
          current_->state.remove_session(id, current_->ticket_epoch, current_->log.changes());
        }
        if (has_ended) {
          ended.push_back(id);
        }
      }
    }
    return ended;
  }

  void serve(data_request& request) {
    const session_id session{request.cluster_id, request.member};
    const cluster::session_view& members = *current_->members;
    if (request.kind == request_kind::survey) {
      reply_when_confirmed(std::move(request.reply_to),
                           cluster::record_text(current_->state.describe()));
    } else if (request.kind == request_kind::list) {
      const shard_list list = current_->state.list({request.operations, request.number},
                                                   current_->meter->times(), now_);
      reply_when_confirmed(std::move(request.reply_to), cluster::record_text(list));
    } else if (request.kind == request_kind::end_subscriptions) {
      current_->meter->change(now_, [&] {
        current_->state.end_subscriptions(request.operations, current_->ticket_epoch,
                                          current_->log.changes());
      });
      if (current_->entities->deliveries().has_open_call(request.operations)) {
        request.reply_to.tell({code_of(errc::unavailable), "messages are on their way"});
      } else {
        reply_when_confirmed(std::move(request.reply_to), {});
      }
    } else if (request.kind == request_kind::drop_history) {
      current_->log.drop_history();
      reply_when_confirmed(std::move(request.reply_to), {});
    } else if (session.cluster_id != members.cluster_id ||
               !members.members.contains(session.member)) {
      request.reply_to.tell({code_of(errc::unavailable), "this node is not a member any more"});
    } else if (request.kind == request_kind::watch) {
      watch(session, request);
    } else if (request.kind == request_kind::follow) {
      current_->followers.add(session, request.number, sessions().now() + watch_time,
                              std::move(request.reply_to));
    } else if (request.kind == request_kind::batch) {
      apply(session, request);
    } else {
      request.reply_to.tell(
          {code_of(errc::unknown_type), "the owner does not know this request; update all nodes"});
    }
  }

  void apply(const session_id& session, data_request& request) {
    const batch_view batch{.session = session,
                           .number = request.number,
                           .open_from = request.open_from,
                           .notices_seen = request.notices_seen,
                           .operations = request.operations,
                           .is_paused = events_.wakes() != nullptr && events_.wakes()->is_paused()};
    std::string replies;
    try {
      bool is_in_order = false;
      current_->meter->change(now_, [&] {
        is_in_order =
            current_->state.apply(batch, current_->ticket_epoch, replies, current_->log.changes());
      });
      if (!is_in_order) {
        request.reply_to.tell({code_of(errc::unavailable), "an earlier batch has not arrived"});
        return;
      }
    } catch (const error& refused) {
      request.reply_to.tell({code_of(refused.code()), refused.what()});
      return;
    }
    for (const std::string& each : current_->state.limits().take_differences()) {
      detail::log_limited(*detail::services_of(ctx_.system()), limits_log_, log_level::warning,
                          "the handles of a queue have different limits, and each obeys only its "
                          "own; create them with the same options",
                          {{"type", settings_->type}, {"reason", each}});
    }
    reply_when_confirmed(std::move(request.reply_to), std::move(replies));
  }

  void reply_when_confirmed(reply_to<data_replies>&& to, std::string&& bytes) {
    if (const std::uint64_t event = current_->log.last_change();
        event > current_->log.confirmed()) {
      current_->held.push_back({event, std::move(to), std::move(bytes)});
    } else {
      to.tell({0, std::move(bytes)});
    }
  }

  void watch(const session_id& session, data_request& request) {
    std::string notices = current_->state.claims().notices_for(session, request.notices_seen);
    if (!notices.empty()) {
      reply_when_confirmed(std::move(request.reply_to), std::move(notices));
    } else {
      current_->watches.insert_or_assign(
          session, open_watch{request.notices_seen, sessions().now() + watch_time,
                              std::move(request.reply_to)});
    }
  }

  void send_notices() {
    const claim_table& claims = current_->state.claims();
    if (std::exchange(current_->notified_ticket, claims.last_ticket()) == claims.last_ticket()) {
      return;
    }
    for (auto each = current_->watches.begin(); each != current_->watches.end();) {
      std::string notices = claims.notices_for(each->first, each->second.seen);
      if (notices.empty()) {
        ++each;
      } else {
        reply_when_confirmed(std::move(each->second.to), std::move(notices));
        each = current_->watches.erase(each);
      }
    }
  }

  [[nodiscard]] feed_position end_of_feed() const noexcept {
    const feed& source = current_->state.subscriptions();
    return {current_->log.last_change(), source.revision(), source.added_bytes()};
  }

  [[nodiscard]] bool is_feed_congested() const noexcept {
    return end_of_feed().added_bytes - current_->confirmed.added_bytes >=
           unconfirmed_feed_bytes_max;
  }

  void confirm_feed(const feed_position& written) {
    current_->confirmed = written;
    current_->followers.confirm(written.revision);
    current_->entities->deliveries().confirm(written.revision);
  }

  void send_feed() {
    current_->followers.send_due(sessions().now());
    current_->entities->send_due();
  }

  void trim_feed() {
    if (now_ >= current_->trims_at) {
      current_->trims_at = now_ + trim_interval;
      current_->state.trim_feed(std::exchange(current_->trims_to, current_->confirmed.revision),
                                current_->log.changes());
    }
  }

  void end_old_watches() {
    std::erase_if(current_->watches, [now = sessions().now()](const auto& each) {
      if (now >= each.second.ends_at) {
        each.second.to.tell({});
      }
      return now >= each.second.ends_at;
    });
  }

  // Each request ends the deadlines before it, so a late review only delays waiters.
  void review_at(duration wanted) {
    const duration now = sessions().now();
    if (const duration time = std::max(wanted, now + review_interval); time < reviews_at_) {
      reviews_at_ = time;
      ctx_.timers().once("review", review_due{}, time - now);
    }
  }

  void continue_work() {
    send_notices();
    const bool has_deliveries =
        !current_->followers.empty() || !current_->entities->deliveries().is_idle();
    if (has_deliveries) {
      send_feed();
    }
    if (current_->log.can_write() && !std::exchange(is_write_due_, true)) {
      ctx_.self().tell(write_due{});
    }
    const claim_table& claims = current_->state.claims();
    if (claims.has_claims() || !current_->watches.empty() || has_deliveries ||
        current_->state.subscriptions().has_claims()) {
      review_at({});
    } else if (const duration due = current_->state.first_deadline(); due != duration::max()) {
      review_at(due - current_->time_offset);
    }
    if (current_->state.subscriptions().bytes() != 0) {
      review_at(current_->trims_at);
    }
    // The tickets must stay below those of the next epoch.
    if (claims.last_ticket() >= (admitted_epoch() << ticket_bits) + tickets_before_new_epoch &&
        !std::exchange(current_->has_requested_epoch, true)) {
      settings_->services->shards.release(settings_->type, number_, admitted_epoch(),
                                          token_->member);
    }
  }

  actor_context<shard_inputs> ctx_;
  std::shared_ptr<const shard_settings> settings_;
  std::uint32_t number_;
  std::uint32_t running_shards_;
  std::string entity_;
  detail::entity_log events_;
  std::shared_ptr<const detail::shard_token> token_;
  std::unique_ptr<incarnation> current_;
  std::uint64_t recoveries_ = 0;
  bool is_write_due_ = false;
  bool has_had_batch_ = false;  // until then, the shard does not fix `num_shards` in the journal
  duration now_;                // of the last `catch_up`
  duration reviews_at_ = duration::max();
  detail::log_limit limits_log_;
};

}  // namespace

detail::behavior_base data_shard_behavior(std::shared_ptr<const shard_settings> settings,
                                          std::uint32_t number, std::uint32_t running_shards) {
  using context = actor_context<shard_inputs>;
  return behaviors::setup<shard_inputs>(
      [settings = std::move(settings), number, running_shards](context& ctx) {
        const auto shard = std::make_shared<data_shard>(ctx, settings, number, running_shards);
        return behaviors::receive<shard_inputs>(
            [shard](context& /*ctx*/, data_request&& request) {
              return shard->handle(std::move(request));
            },
            sharding::taken_by<write_due>(shard), sharding::taken_by<write_ended>(shard),
            sharding::taken_by<delivery_ended>(shard),
            [shard](context& /*ctx*/, review_due /*due*/) { return shard->review(); });
      });
}

}  // namespace casty::ddata
