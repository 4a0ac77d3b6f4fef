#include "cluster/driver/attached_services.hpp"

namespace casty::cluster {

// A call of one service can end the incarnation, so each service gets the state anew.
void attached_services::state_changed() {
  for (cluster_service* const each : services_) {
    if (const cluster_state* const current = state(); current != nullptr) {
      each->state_changed(*current, self());
    }
  }
}

void attached_services::lease_extended(duration until) {
  for (cluster_service* const each : services_) {
    each->lease_extended(until);
  }
}

void attached_services::lease_changed(bool is_valid) {
  for (cluster_service* const each : services_) {
    each->lease_changed(is_valid);
  }
}

void attached_services::change_ended(const cluster::change_ended& ended) {
  if (const auto open = open_changes_.extract(ended.token); !open.empty()) {
    open.mapped()(ended.result);
  }
}

void attached_services::received(const service_message& message) {
  for (cluster_service* const each : services_) {
    each->received(message);
  }
}

void attached_services::record_changed(member_id writer, const std::string& key) {
  for (cluster_service* const each : services_) {
    if (const membership* const core = driver_.core(); core != nullptr) {
      each->record_changed(writer, key, core->records().find(writer, key));
    }
  }
}

void attached_services::member_ended(const member_ending& ending) {
  open_changes_.clear();
  for (cluster_service* const each : services_) {
    each->member_ended(ending);
  }
}

const cluster_state* attached_services::state() const {
  return self() == 0 ? nullptr : driver_.core()->state();
}

member_id attached_services::self() const {
  const membership* const core = driver_.core();
  return core == nullptr ? 0 : core->self();
}

std::uint64_t attached_services::applied_by_all() const {
  return self() == 0 ? 0 : driver_.core()->applied_by_all();
}

void attached_services::call_roll(result_handler on_result) {
  if (self() != 0) {
    open_changes_.emplace(++last_token_, std::move(on_result));
    driver_.request(roll_call_requested{last_token_});
  }
}

void attached_services::propose(const change& wanted, result_handler on_result) {
  if (driver_.core() == nullptr) {  // the incarnation has ended, and the next one has not begun
    return;
  }
  const std::uint64_t token = ++last_token_;
  open_changes_.emplace(token, std::move(on_result));
  driver_.request_change(token, wanted);
}

}  // namespace casty::cluster
