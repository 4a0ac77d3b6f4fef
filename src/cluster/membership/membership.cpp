// Events and the agreed log. See also membership_joining.cpp and membership_watching.cpp.
#include "cluster/membership/membership.hpp"

#include <map>

#include "casty/core/error.hpp"
#include "core/check.hpp"

namespace casty::cluster {

namespace {

constexpr duration late_timer = duration::milliseconds(300);
// A snapshot costs time in proportion to the state, and saves replaying so many commands.
constexpr std::uint64_t commands_a_snapshot = 10'000;
constexpr std::size_t bytes_a_snapshot = 4 * 1024 * 1024;
constexpr unsigned rejoin_seconds_max = 60;

// The member has gone or will go.
bool is_departure(const cluster_event& event) noexcept {
  const auto* const changed = std::get_if<member_event>(&event);
  return changed != nullptr &&
         (changed->kind == member_event_kind::removed || changed->kind == member_event_kind::left);
}

template <class Message>
constexpr bool is_service_message = std::convertible_to<Message, service_message>;

// Only members send this. Others could change the services of members, or make them leave.
bool is_for_members_only(const message_content& content) noexcept {
  return std::holds_alternative<gossip_digest>(content) ||
         std::holds_alternative<gossip_versions>(content) ||
         std::holds_alternative<gossip_records>(content) ||
         std::holds_alternative<leave_request>(content) ||
         std::visit([](const auto& each) { return is_service_message<decltype(each)>; }, content);
}

}  // namespace

membership::membership(membership_settings settings, duration now)
    : settings_(std::move(settings)), now_(now), deadline_(now) {
  quorum_.node_met(identity(settings_.self));  // which may have replaced a voter
  gossip_.write(presence_key, presence_value);
  if (settings_.stored_cluster_id != 0) {
    cluster_id_ = settings_.stored_cluster_id;
    started_at_ = now;
  } else {
    formation_.emplace(formation_message{.node = settings_.self,
                                         .seed_nodes = settings_.seed_nodes,
                                         .settings = settings_.first,
                                         .has_stored_log = settings_.has_waiting_log,
                                         .excluded = settings_.excluded_founders},
                       settings_.founders_min, now, settings_.is_local);
  }
}

void membership::step(duration now, membership_event event) {
  if (has_ended_) {
    return;
  }
  now_ = std::max(now_, now);
  // The process was paused or overloaded. Its neighbors were not silent: it could not receive their
  // messages.
  if (watch_ && now_ > deadline_ + late_timer) {
    watch_->doubt(now_);
  }
  try {
    std::visit([this](const auto& happened) { handle(happened); }, event);
  } catch (const error& failed) {
    end(end_reason::corrupt, rejoin_delay(), failed.what());
  }
  if (!has_ended_) {
    finish_step();
  }
}

duration membership::may_act_until() const noexcept {
  return has_ended_ || !lease_ ? duration() : lease_->acts_until();
}

// The leader confirms renewals several times in this span.
bool membership::has_leader() const noexcept {
  const duration current_for =
      state_ ? duration(state_->get().timing.election_timeout * 2) : duration();
  return acts() || (confirmed_at_ != duration() && now_ - confirmed_at_ < current_for);
}

bool membership::lacks_leader() const noexcept {
  const cluster_timing timing = state_ ? state_->get().timing : cluster_timing();
  return !has_leader() && now_ - started_at_ >= timing.election_timeout * 2;
}

// In a large cluster, connections between all members would overload a leader that is only slow.
duration membership::heartbeats_to_all_delay() const noexcept {
  constexpr std::size_t small_cluster_max = 20;
  return member_ids_.size() > small_cluster_max ? state_->get().timing.election_timeout * 10
                                                : duration();
}

bool membership::has_lease_ended(member_id id) const noexcept {
  return acts() && (decisions_->has_lease_ended(now_, id) || stopped_.contains(id));
}

std::vector<std::string> membership::missing_founders() const {
  return formation_ && idle_contact().empty() ? formation_->missing(now_)
                                              : std::vector<std::string>();
}

// A leader admits a node within a second.
std::string membership::idle_contact() const {
  const bool is_current = now_ - last_contacted_at_ < duration::seconds(2);
  return formation_ && is_current && now_ - contacted_at_ >= duration::seconds(3) ? contact_ : "";
}

bool membership::is_founder() const {
  const std::vector<std::string> founders =
      formation_ ? formation_->founders() : std::vector<std::string>();
  return std::ranges::find(founders, settings_.self.address) != founders.end();
}

std::vector<cluster_event> membership::state_as_events() const {
  return self_ == 0 ? std::vector<cluster_event>()
                    : cluster_state(first_state{}).advance_to(*state_);
}

bool membership::is_voter() const noexcept {
  return std::ranges::find(log_.voters, settings_.self.log_id) != log_.voters.end();
}

void membership::send(const std::string& to, message_content content,
                      std::uint64_t to_incarnation) {
  output_.messages.push_back({identity(settings_.self), to, to_incarnation, std::move(content)});
}

void membership::send(member_id to, message_content content) {
  if (const member* const found = state_ ? state_->find(to) : nullptr; found != nullptr) {
    send(found->node.address, std::move(content), found->node.incarnation);
  }
}

std::uint64_t membership::newest_at(const std::string& address) const {
  const member* const found = state_ ? state_->find_address(address) : nullptr;
  return std::max(quorum_.newest_at(address), found == nullptr ? 0 : found->node.incarnation);
}

void membership::handle(const membership_message& event) {
  if ((event.to_incarnation != 0 && event.to_incarnation != settings_.self.incarnation) ||
      !quorum_.node_met(event.from)) {
    return;
  }
  handle(incarnation_met{event.from});
  if (receive_without_writer(event)) {
    return;
  }
  const member* const sender = find(event.from);
  // A removed member may not know the member that notifies it. But then it has lost its leader.
  const bool is_early_notice =
      std::holds_alternative<removal_notice>(event.content) && has_leader();
  if (sender == nullptr && (is_for_members_only(event.content) || is_early_notice)) {
    return;
  }
  if (sender != nullptr && watch_) {
    watch_->message_received(now_, sender->id);
    refusing_founders_.erase(sender->id);
  }
  std::visit([&](const auto& content) { receive(event.from, content); }, event.content);
}

void membership::handle(const connection_refused& event) {
  const member* const refusing = state_ ? state_->find_address(event.address) : nullptr;
  if (refusing != nullptr && watch_) {
    watch_->connection_refused(now_, refusing->id);
    const std::vector<node_description>& founders = state_->get().founders;
    if (std::ranges::find(founders, event.address, &node_description::address) != founders.end() &&
        refusing_founders_.insert(refusing->id).second && seeks_founders()) {
      contact_founders_at_ = now_;
    }
  }
}

void membership::handle(const incarnation_met& event) {
  quorum_.node_met(event.node);
  if (formation_) {
    formation_->incarnation_met(event.node);
  }
}

void membership::handle(const log_contacted& event) {
  if (is_running() || event.cluster_id == 0) {
    return;
  }
  const std::optional<first_state>& confirmed = formation_->confirmed();
  const bool is_founder = confirmed && confirmed->cluster_id == event.cluster_id;
  start_log(event.cluster_id, is_founder ? &*confirmed : nullptr);
}

void membership::handle(const log_changed& event) {
  const bool leads = event.leader == settings_.self.log_id;
  const bool is_new = event.leader != log_.leader || event.term != log_.term;
  log_ = event;
  if (is_new && lease_) {
    lease_->renew_at_once();
  }
  if (is_new || !leads) {
    decisions_.reset();
  }
}

cluster_state& membership::agreed_state() {
  if (!state_) {
    throw error(errc::corrupt, "the agreed log does not begin with the state of the cluster");
  }
  return *state_;
}

void membership::handle(const committed& event) {
  const command agreed = decode_command(event.command);
  command_result result = agreed_state().apply(event.index, agreed);
  ++unsaved_commands_;
  unsaved_bytes_ += event.command.size();
  if (state_->find(event.index) != nullptr || std::ranges::any_of(result.events, is_departure)) {
    update_members();
  }
  if (!result.events.empty() || result.result == change_result::applied) {
    output_.has_new_state = true;
    lead_at_ = has_duties() ? now_ : lead_at_;
  }
  publish(std::move(result.events));
  if (agreed.proposer == commands_.proposer() && result.result != change_result::none) {
    settle(agreed.request, result.result);
  }
  save_state();
}

void membership::handle(const term_started& event) {
  commands_.start_term(event.term);
  if (lease_) {  // the leader confirms no renewal before this entry is committed
    lease_->renew_at_once();
  }
  std::vector<cluster_event> events =
      agreed_state().start_term(event.index, event.leader, event.description);
  if (!event.description.empty()) {
    update_members();
  }
  publish(std::move(events));
}

void membership::handle(const restored& event) {
  cluster_state later(event.state);
  if (!state_) {
    state_.emplace(first_state{});
  }
  publish(state_->advance_to(std::move(later)));
  unsaved_commands_ = 0;
  unsaved_bytes_ = 0;
  update_members();
}

void membership::handle(const proposal_failed& event) {
  if (event.is_too_large) {
    settle(event.request, change_result::too_large);
  } else if (commands_.fail(now_, event.request, event.may_appear)) {
    settle(event.request, change_result::none);
  }
}

void membership::handle(const change_requested& event) {
  if (self_ == 0) {
    output_.changes.push_back({event.token, change_result::none});
  } else {
    tokens_[commands_.add({event.content}, std::nullopt)] = event.token;
  }
}

void membership::handle(const record_written& event) {
  try {
    gossip_.write(event.key, event.value);
    gossip_soon();
  } catch (const error& too_large) {
    output_.refused_records.emplace_back(too_large.what());
  }
}

void membership::publish(std::vector<cluster_event> events) {
  for (cluster_event& each : events) {
    const auto* const changed = std::get_if<member_event>(&each);
    const bool is_removed = changed != nullptr && changed->kind == member_event_kind::removed;
    if (is_removed && acts() && changed->subject.id != self_) {
      // The removed member does not receive the log any more.
      send(changed->subject.node.address, removal_notice{cluster_id_},
           changed->subject.node.incarnation);
    }
    output_.events.push_back(std::move(each));
  }
}

// A node that returns with its stored log is not a member yet. It proposes as its earlier
// incarnation, so that one of the nodes can lead and admit the others.
void membership::update_members() {
  output_.has_new_members = true;
  index_members();
  const member* const own = find(identity(settings_.self));
  if (own == nullptr && self_ != 0) {
    end_removed();
    return;
  }
  const member* const proposer = own == nullptr ? state_->find_log(settings_.self.log_id) : own;
  if (proposer != nullptr && proposer->id != commands_.proposer()) {
    commands_.set_proposer(proposer->id, state_->get().requests.newest(proposer->id) + 1);
    decisions_.reset();
  }
  if (own != nullptr && self_ == 0) {
    begin_as_member(*own);
  }
  if (watch_) {
    watch_->set_members(now_, member_ids_);
  }
  gossip_.set_members(self_, member_ids_);
  quorum_.add_members(*state_);
  std::erase_if(refusing_founders_, [&](member_id id) { return state_->find(id) == nullptr; });
  if (seeks_founders()) {
    contact_founders_at_ = now_;
  }
}

// Each message looks for its sender, so this must be fast. Ids grow, so new members are at the end.
void membership::index_members() {
  const std::map<member_id, member>& members = state_->members();
  const member_id last = member_ids_.empty() ? 0 : member_ids_.back();
  for (auto each = members.upper_bound(last); each != members.end(); ++each) {
    member_ids_.push_back(each->first);
    ids_by_address_[each->second.node.address] = each->first;
  }
  if (member_ids_.size() != members.size()) {
    std::erase_if(member_ids_, [&](member_id id) { return !members.contains(id); });
    std::erase_if(ids_by_address_,
                  [&](const auto& each) { return !members.contains(each.second); });
  }
}

const member* membership::find(const node_incarnation& node) const {
  const auto found = ids_by_address_.find(node.address);
  const member* const known =
      found == ids_by_address_.end() ? nullptr : state_->find(found->second);
  return known != nullptr && known->node.incarnation == node.incarnation ? known : nullptr;
}

void membership::begin_as_member(const member& own) {
  CASTY_CHECK(self_ == 0, "an incarnation becomes a member once");
  self_ = own.id;
  output_.joined = state_as_events();
  quorum_.joined();
  watch_.emplace(self_, state_->get().timing);
  lease_.emplace(state_->get().timing);
  if (own.status == member_status::joining) {
    commands_.add({set_up{}}, std::nullopt);
  }
}

void membership::settle(std::uint64_t part, change_result result) {
  const std::optional<settled_changes> whole = commands_.settle(part, result);
  if (!whole) {
    return;
  }
  const std::uint64_t request = whole->request;
  if (request == decision_ && decisions_) {
    decisions_->settle();
    decision_ = 0;
  }
  std::ranges::replace(duty_requests_, request, std::uint64_t{0});
  std::erase_if(admissions_, [&](const auto& each) { return each.second == request; });
  if (const auto token = tokens_.extract(request); !token.empty()) {
    output_.changes.push_back({token.mapped(), whole->result});
  }
}

void membership::save_state() {
  if (unsaved_commands_ >= commands_a_snapshot || unsaved_bytes_ >= bytes_a_snapshot) {
    output_.saved = saved_state{state_->get().index,
                                std::make_shared<const std::vector<std::byte>>(state_->snapshot())};
    unsaved_commands_ = 0;
    unsaved_bytes_ = 0;
  }
}

void membership::end(end_reason reason, std::optional<duration> restart_after, std::string detail) {
  // The other members of the side that gives way may lose their leader first.
  if ((reason == end_reason::removed || reason == end_reason::gave_up) &&
      splits_.has_recent_rival(now_)) {
    reason = end_reason::split;
  }
  output_.ended = ending{reason, leaving_since_ ? std::nullopt : restart_after, std::move(detail)};
  if (has_stopped_ && reason == end_reason::left) {
    output_.ended->stopped = stopped_.own_with(self_);
  }
  has_ended_ = true;
  deadline_ = duration::max();
}

// When all members leave, the voters stay in the stored log. The leader ends them by a notice.
void membership::stop_together() {
  if (has_ended_ || !has_stopped_ || !log_.keeps_voters || !acts() ||
      !std::ranges::all_of(member_ids_,
                           [&](member_id id) { return decisions_->has_stopped(id); })) {
    return;
  }
  for (const member_id id : member_ids_) {
    if (id != self_) {
      send(id, removal_notice{cluster_id_});
    }
  }
  end(end_reason::left, std::nullopt);
}

void membership::end_removed() {
  end(leaving_since_ ? end_reason::left : end_reason::removed, rejoin_delay());
}

duration membership::rejoin_delay() const noexcept {
  const unsigned doublings = std::min(settings_.failures, 6U);
  return duration::seconds(std::min(1U << doublings, rejoin_seconds_max));
}

void membership::finish_step() {
  if (!is_running()) {
    form();
  }
  if (state_) {
    watch();
    renew_lease();
    lead();
    send_heartbeats();
    send_gossip();
  }
  if (is_running()) {
    contact_founders();
    continue_leaving();
    stop_together();
  }
  if (has_ended_) {
    return;
  }
  output_.records = gossip_.take_changes();
  for (const auto& [writer, key] : output_.records) {
    stopped_.read(gossip_, writer, key);
  }
  for (proposal& each : commands_.take_due(now_)) {
    output_.proposals.push_back(std::move(each));
  }
  deadline_ = std::max(next_event(), now_ + duration::milliseconds(1));
}

duration membership::next_event() const noexcept {
  if (!is_running()) {
    return form_at_;
  }
  duration next = std::min(contact_founders_at_, commands_.next_deadline());
  if (lease_) {
    next = std::min({next, heartbeat_at_, lease_->next_renewal(), watch_->next_deadline()});
    next = std::min(next, gossip_at_);
    next = now_ < lease_->acts_until() ? std::min(next, lease_->acts_until()) : next;
  }
  return acts() ? std::min(next, lead_at_) : next;
}

}  // namespace casty::cluster
