#include "cluster/driver/store_engine.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "casty/core/error.hpp"

namespace casty::cluster {

namespace {

constexpr duration discovery_retry_interval = duration::milliseconds(500);

consensus::store_timing store_timing_of(const cluster_timing& timing) {
  return {.lease = timing.election_timeout * 2,
          .margin = timing.leader_lease_margin,
          .complaint_delay = renewal_interval(timing) + renewal_interval(timing)};
}

}  // namespace

void store_engine::open(const node_description& self, const formation_settings& first) {
  self_ = self;
  self_.log_id = std::max<std::uint64_t>(host_.random(), 1);
  is_running_ = std::make_shared<bool>(true);
  discovery_ =
      std::make_unique<store_discovery>(first_state{.cluster_id = cluster_id_of({self_}),
                                                    .epoch_base = first.epoch_base,
                                                    .timing = first.timing,
                                                    .required_quorum = first.required_quorum,
                                                    .founders = {self_}},
                                        former_.get());
  discover();
}

void store_engine::discover() {
  send(discovery_->request(), [this](const auto& reply) { continue_discovery(reply); });
}

void store_engine::continue_discovery(const consensus::store_reply& reply) {
  const cluster_state* found = nullptr;
  bool has_failed = !reply.failure.empty();
  try {
    found = has_failed ? nullptr : discovery_->receive(reply);
  } catch (const error& failed) {
    failed_kind_ = std::variant_npos;
    set_failure(failed.what());
    has_failed = true;
  }
  if (has_failed) {
    discovery_->begin_again();
    timer_ = host_.after(discovery_retry_interval, [this] { discover(); });
  } else if (found == nullptr) {
    discover();
  } else {
    cluster_id_ = found->get().cluster_id;
    timing_ = found->get().timing;
    discovery_.reset();
    set_failure({});
    driver_.begin({.id = self_.log_id, .cluster_id = cluster_id_});
  }
}

void store_engine::resume(bool /*is_candidate*/) {
  consensus::store_log_host& self = *this;
  is_contradicted_ = false;
  log_ = std::make_unique<consensus::store_log>(
      consensus::store_log_settings{.id = self_.log_id,
                                    .cluster_id = cluster_id_,
                                    .timing = store_timing_of(timing_),
                                    .description = encode(self_)},
      self, driver_);
  driver_.call_log([this] { log_->wake(); });
}

void store_engine::create(const log_start& /*started*/) {
  throw error(errc::bad_argument, "only the store forms a cluster");
}

void store_engine::stop() {
  is_running_.reset();
  timer_.reset();
}

// An incarnation that has ended during its first reads has an old state, which says nothing.
void store_engine::close() {
  const cluster_state* const state = driver_.last_core().state();
  const bool is_older = state != nullptr && former_ != nullptr &&
                        former_->state.get().cluster_id == cluster_id_ &&
                        former_->state.get().index > state->get().index;
  if (state != nullptr && !is_older) {
    former_ = std::make_unique<former_cluster>(former_cluster{*state, is_contradicted_});
  }
  log_.reset();
}

log_changed store_engine::status() const {
  const consensus::leadership& seen = log_->current_leadership();
  return {.term = seen.term,
          .leader = seen.leader,
          .acts_until = seen.acts_until,
          .last_term = seen.term,
          .last_index = log_->position().index,
          .is_cut_off = now() - read_at_ > timing_.member_lease};
}

void store_engine::send(consensus::store_request request) {
  send(std::move(request), [this](const consensus::store_reply& reply) {
    driver_.call_log([&] {
      log_->leader_replied(driver_.last_core().leader_seen_at());
      log_->receive(reply);
    });
  });
}

// A full store accepts reads. So a read ends the failure of a write only if there is a leader.
void store_engine::send(consensus::store_request request, reply_handler handle) {
  if (is_running_ == nullptr) {
    return;
  }
  const std::size_t kind = request.index();
  const bool is_read = std::holds_alternative<consensus::read_log>(request);
  store_.send(std::move(request), [this, kind, is_read, handle = std::move(handle),
                                   running = std::weak_ptr(is_running_)](const auto& reply) {
    if (running.expired()) {
      return;
    }
    if (!reply.failure.empty()) {
      failed_kind_ = kind;
      set_failure(reply.failure);
    } else {
      read_at_ = is_read || reply.is_written ? now() : read_at_;
      const bool has_leader = log_ != nullptr && driver_.last_core().has_leader();
      if (kind == failed_kind_ || reply.is_written || has_leader) {
        set_failure({});
      }
    }
    handle(reply);
  });
}

void store_engine::set_failure(const std::string& failure) {
  if (std::exchange(failure_, failure) != failure) {
    host_.store_changed(failure);
  }
}

void store_engine::wake_at(duration deadline) {
  timer_ = host_.after(std::max(deadline - host_.now(), duration()),
                       [this] { driver_.call_log([this] { log_->wake(); }); });
}

// The leader has connections to all members, so it passes the news on.
void store_engine::announce_entries() {
  const cluster_state* const state = driver_.last_core().state();
  if (is_running_ == nullptr || state == nullptr) {
    return;
  }
  const consensus::log_id leader = log_->position().leader;
  for (const auto& [id, each] : state->members()) {
    const consensus::log_id receiver = each.node.log_id;
    if (receiver != self_.log_id && (leader == self_.log_id || leader == receiver)) {
      host_.send(each.node.address, consensus::message_lane::control,
                 log_message_header{cluster_id_, self_.log_id, receiver}.encode().view());
    }
  }
}

void store_engine::receive(const std::string& /*from*/, const log_message_header& header,
                           byte_view /*message*/) {
  if (header.receiver == self_.log_id && header.cluster_id == cluster_id_) {
    driver_.call_log([this] { log_->read_now(); });
  }
}

void store_engine::log_lost() {
  is_contradicted_ = true;
  driver_.log_lost();
}

}  // namespace casty::cluster
