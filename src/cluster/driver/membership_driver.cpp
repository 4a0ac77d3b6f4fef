#include "cluster/driver/membership_driver.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "casty/core/error.hpp"
#include "cluster/driver/raft_engine.hpp"
#include "cluster/driver/store_engine.hpp"
#include "cluster/membership/joint_stop.hpp"
#include "core/check.hpp"

namespace casty::cluster {

namespace {

// The most commands of a lost cluster that this node may have missed.
constexpr std::uint64_t missed_commands_max = std::uint64_t{1} << 20U;
// A healthy disk stores a term much sooner.
constexpr duration relay_delay = duration::milliseconds(200);

consensus::message_lane lane_of_size(std::size_t bytes) noexcept {
  return bytes <= control_bytes_max ? consensus::message_lane::control
                                    : consensus::message_lane::bulk;
}

auto fields(const log_changed& status) {
  return std::tie(status.term, status.leader, status.acts_until, status.last_term,
                  status.last_index, status.voters, status.is_cut_off);
}

}  // namespace

membership_driver::membership_driver(membership_driver_settings settings, membership_host& host)
    : settings_(std::move(settings)), host_(host) {
  log_engine_host& self = *this;
  if (has_store()) {
    engine_ = std::make_unique<store_engine>(*settings_.store, host_, self);
  } else {
    engine_ = std::make_unique<raft_engine>(host_, self);
  }
}

void membership_driver::start() { engine_->open(describe_next(), first_settings()); }

node_description membership_driver::describe_next() const {
  return {.address = settings_.address,
          .incarnation = next_incarnation_,
          .roles = settings_.roles,
          .version = settings_.version};
}

formation_settings membership_driver::first_settings() const {
  formation_settings first = settings_.first;
  first.epoch_base = std::max(first.epoch_base, epoch_base_);
  return first;
}

void membership_driver::begin(const opened_log& opened) {
  // Until the names of the seeds are resolved, the list is empty. Then the node begins again.
  if (may_wait_ && opened.term_left_alone &&
      (founders_.addresses.size() >= restart_wait::seeds_min ||
       founders_.founders_min == UINT32_MAX)) {
    wait_.emplace(settings_.address, founders_.addresses, opened.cluster_id,
                  *opened.term_left_alone);
  }
  may_wait_ = wait_.has_value();
  // The other seeds of an only voter may have founded another cluster. It must meet them before it
  // serves, so it keeps the election timeout and the wait for its former lease.
  const bool has_other_seeds =
      founders_.founders_min == UINT32_MAX ||
      std::ranges::any_of(founders_.addresses,
                          [this](const std::string& each) { return each != settings_.address; });
  const bool may_have_rival = opened.is_only_voter && has_other_seeds;
  membership_settings settings{
      .self = describe_next(),
      .seed_nodes = founders_.addresses,
      .first = first_settings(),
      .duties = settings_.duties,
      .founders_min = founders_.founders_min,
      .excluded_founders = excluded_founders_,
      .stored_cluster_id = wait_ ? 0 : opened.cluster_id,
      .has_waiting_log = wait_.has_value(),
      .failures = failures_,
      .gossip = settings_.gossip,
      .is_local = settings_.is_local,
      .has_store = has_store(),
      .stopped = may_have_rival ? std::vector<member_id>() : opened.stopped};
  settings.self.log_id = opened.id;
  CASTY_CHECK(!core_ || has_ended_, "a node has one incarnation at a time");
  ++next_incarnation_;
  has_ended_ = false;
  has_joined_ = false;
  wake_at_ = duration::max();
  log_status_ = {};
  core_.emplace(std::move(settings), host_.now());
  if (opened.cluster_id != 0 && !wait_) {
    excluded_founders_.clear();
    engine_->resume(opened.is_only_voter && !may_have_rival);
  }
  step(tick{});
  for (const auto& [key, value] : records_) {
    step(record_written{key, value});
  }
}

void membership_driver::end_wait(restart_wait::outcome result) {
  if (result == restart_wait::outcome::joins) {
    wait_.reset();
  }
  if (result != restart_wait::outcome::waits) {
    may_wait_ = false;
    end({end_reason::changed, duration()});
  }
}

void membership_driver::resume_alone() {
  engine_->forget_other_voters();
  end_wait(restart_wait::outcome::resumes);
}

// The outputs of the core are carried out one after the other. Carrying them out may cause events,
// which reach the core at once, because their bytes do not live longer.
void membership_driver::step(membership_event event) {
  if (!core_ || has_ended_) {
    return;
  }
  core_->step(host_.now(), std::move(event));
  host_.lease_extended(core_->may_act_until());
  outputs_.push_back(core_->take_output());
  if (is_handling_) {
    return;
  }
  is_handling_ = true;
  while (!outputs_.empty()) {
    membership_output next = std::move(outputs_.front());
    outputs_.pop_front();
    try {
      handle(next);
    } catch (const error& failure) {  // for example, no log can be created because the disk is full
      failed(failure);
    }
  }
  is_handling_ = false;
  set_timer();
}

void membership_driver::handle(membership_output& output) {
  if (has_ended_) {
    return;
  }
  if (output.start_log) {
    engine_->create(*output.start_log);
    excluded_founders_.clear();
  }
  const bool is_due =
      core_->state() != nullptr && is_joint_stop_due(*core_->state(), core_->records());
  if (output.has_new_members || (core_->state() != nullptr && is_due != is_joint_stop_due_)) {
    is_joint_stop_due_ = is_due;
    update_log_members();
  }
  // A state above the limit is not saved, so the log keeps growing, which costs memory. An error
  // instead would end all members at once.
  if (output.saved && fits("the state of the cluster", output.saved->state->size(),
                           consensus::raft_settings().snapshot_bytes_max)) {
    call_log([&] { engine_->log()->save_snapshot(output.saved->index, output.saved->state); });
  }
  for (const proposal& each : output.proposals) {
    propose(each);
  }
  for (const membership_message& each : output.messages) {
    std::vector<std::byte> bytes = encode(each);
    bytes.insert(bytes.begin(), std::byte{static_cast<std::uint8_t>(message_kind::membership)});
    host_.send(each.to, lane_of_size(bytes.size()), bytes);
  }
  if (output.has_new_members || output.has_new_state || !output.events.empty()) {
    host_.state_changed();
  }
  if (!has_joined_) {
    has_joined_ = output.joined.has_value();
    output.events = std::move(output.joined).value_or(std::vector<cluster_event>());
  }
  for (const cluster_event& each : output.events) {
    host_.happened(each);
  }
  for (const local_event each : output.lease_events) {
    host_.lease_changed(each);
  }
  for (const change_ended& each : output.changes) {
    host_.change_ended(each);
  }
  for (const service_message& each : output.service_messages) {
    host_.service_message_received(each);
  }
  for (const auto& [writer, key] : output.records) {
    host_.record_changed(writer, key);
  }
  for (const std::string& reason : output.refused_records) {
    host_.record_refused(reason);
  }
  for (const clock_message& each : output.clock_messages) {
    host_.clock_message_received(each);
  }
  if (!output.rivals.empty()) {
    host_.split_found(output.rivals);
  }
  if (output.ended) {
    end(*output.ended);
  } else if (output.has_new_members && !has_ended_) {
    continue_after(core_->newest_at(settings_.address));
  }
}

// A node that joins learns the timing of the cluster from its state. Until then it has no vote.
void membership_driver::update_log_members() {
  engine_->set_timing(core_->state()->get().timing);
  std::vector<consensus::log_member> members;
  for (const auto& [id, each] : core_->state()->members()) {
    members.push_back(
        {each.node.log_id, is_joint_stop_due_ || each.status == member_status::leaving});
  }
  call_log([&] { engine_->log()->set_members(std::move(members)); });
}

bool membership_driver::fits(const char* content, std::size_t bytes, std::size_t bytes_max) {
  if (bytes > bytes_max) {
    host_.too_large(content, bytes, bytes_max);
  }
  return bytes <= bytes_max;
}

void membership_driver::propose(const proposal& proposed) {
  if (!fits("a command", proposed.command->size(),
            has_store() ? consensus::store_log::command_bytes_max
                        : consensus::raft_settings().command_bytes_max)) {
    step(proposal_failed{.request = proposed.request, .may_appear = false, .is_too_large = true});
    return;
  }
  if (!proposed.term) {
    unrelayed_[proposed.request] = proposed.command;
  }
  call_log([&] {
    engine_->log()->propose(
        proposed.command, proposed.term,
        [this, request = proposed.request](consensus::outcome result) {
          unrelayed_.erase(request);
          if (result != consensus::outcome::applied) {
            step(proposal_failed{request, result == consensus::outcome::unknown});
          }
        });
  });
}

void membership_driver::relay_later() {
  if (relay_timer_ == nullptr && !has_ended_ && !unrelayed_.empty() &&
      !engine_->has_stored_term()) {
    relay_timer_ = host_.after(relay_delay, [this] { relay(); });
  }
}

// A member whose disk hangs or is full must still hand off its shards. So the leader proposes its
// commands for it. The cluster state applies a command once, however often the log contains it.
void membership_driver::relay() {
  relay_timer_.reset();
  const member* const leader =
      core_->self() == 0 ? nullptr : core_->state()->find_log(log_status_.leader);
  if (leader == nullptr || engine_->has_stored_term()) {
    return;
  }
  for (const auto& [request, command] : std::exchange(unrelayed_, {})) {
    wire::byte_buffer message;
    message.append_number(static_cast<std::uint8_t>(message_kind::command));
    message.append_number(core_->cluster_id());
    message.append(command->data(), command->size());
    host_.send(leader->node.address, lane_of_size(message.size()), message.view());
  }
}

void membership_driver::take_relayed(const std::string& from, std::uint64_t cluster_id,
                                     byte_view command) {
  const member_id proposer = decode_command(command).proposer;
  const member* const sender = core_->self() == 0 ? nullptr : core_->state()->find(proposer);
  if (sender != nullptr && sender->node.address == from && cluster_id == core_->cluster_id()) {
    const auto bytes =
        std::make_shared<const std::vector<std::byte>>(command.begin(), command.end());
    call_log([&] { engine_->log()->propose(bytes, log_status_.term, [](consensus::outcome) {}); });
  }
}

// The core and the log may be among the callers, so they are destroyed later.
void membership_driver::end(const ending& reason) {
  if (std::exchange(wait_, std::nullopt)) {
    engine_->keep_log();
  }
  has_ended_ = true;
  has_left_ = is_leaving_ || !reason.restart_after;
  timer_.reset();
  relay_timer_.reset();
  unrelayed_.clear();
  if (!reason.stopped.empty()) {
    engine_->keep_stopped(reason.stopped);
  }
  engine_->stop();
  failures_ = has_failed(reason) ? failures_ + 1 : 0;
  if (core_->state() != nullptr) {
    const cluster_state::content& last = core_->state()->get();
    epoch_base_ = std::max(epoch_base_, last.epoch_base + last.index + missed_commands_max);
  }
  restart_ = host_.after(duration(), [this, delay = reason.restart_after] {
    engine_->close();
    core_.reset();
    outputs_.clear();
    has_left_ = has_left_ || is_leaving_;
    if (!has_left_) {
      restart_ = host_.after(*delay, [this] { start(); });
    }
  });
  host_.ended(reason);
}

void membership_driver::request_change(std::uint64_t token, const change& wanted) {
  step(change_requested{token, wanted});
}

void membership_driver::write_record(const std::string& key, std::optional<std::string> value) {
  if (value) {
    records_[key] = *value;
  } else {
    records_.erase(key);
  }
  step(record_written{key, std::move(value)});
}

void membership_driver::leave() {
  is_leaving_ = true;
  if (core_ && !has_ended_) {
    step(leave_requested{});
  } else if (!core_) {  // it waits to join again
    restart_.reset();
    engine_->stop();
    has_left_ = true;
  }
}

void membership_driver::set_founders(founder_list founders) {
  if (founders == founders_) {
    return;
  }
  founders_ = std::move(founders);
  if (is_forming()) {
    end({end_reason::changed, duration()});
  }
}

void membership_driver::form_without(std::vector<std::string> founders) {
  excluded_founders_ = std::move(founders);
  end({end_reason::changed, duration()});
}

bool membership_driver::can_take_over() const noexcept {
  return core() != nullptr && engine_->can_take_over();
}

bool membership_driver::take_over() {
  if (!engine_->take_over()) {
    return false;
  }
  end({end_reason::changed, duration()});
  return true;
}

// Incarnations come from the wall clock. A node whose earlier process had its clock ahead would be
// ignored until the time has caught up.
void membership_driver::notify_if_outdated(const node_incarnation& sender) {
  if (const std::uint64_t newest = core_->newest_at(sender.address); newest > sender.incarnation) {
    wire::byte_buffer notice;
    notice.append_number(static_cast<std::uint8_t>(message_kind::outdated));
    notice.append_number(newest);
    host_.send(sender.address, consensus::message_lane::control, notice.view());
  }
}

// A notice about an incarnation of this process is only the reply to a late message. The step is
// random, because an earlier process may have continued after the same incarnation.
void membership_driver::continue_after(std::uint64_t incarnation) {
  constexpr std::uint64_t step_max = std::uint64_t{1} << 32U;
  if (core_->self() == 0 && incarnation >= next_incarnation_ &&
      incarnation < UINT64_MAX - 2 * step_max) {
    next_incarnation_ = incarnation + 1 + host_.random() % step_max;
    engine_->keep_log();
    end({end_reason::changed, duration()});
  }
}

void membership_driver::receive(const std::string& from, byte_view message) {
  if (!core_ || has_ended_) {
    return;
  }
  wire::byte_reader reader(message);
  const auto kind = message_kind{reader.read_number<std::uint8_t>()};
  if (kind == message_kind::membership) {
    membership_message received = decode_message(message.subspan(reader.position()));
    if (received.from.address != from) {
      throw error(errc::corrupt, "a message of " + received.from.address + " came from " + from);
    }
    notify_if_outdated(received.from);
    wait_ ? end_wait(wait_->receive(received)) : step(std::move(received));
  } else if (kind == message_kind::outdated) {
    continue_after(reader.read_number<std::uint64_t>());
  } else if (kind == message_kind::command) {
    const auto cluster_id = reader.read_number<std::uint64_t>();
    take_relayed(from, cluster_id, message.subspan(reader.position()));
  } else if (kind == message_kind::log) {
    const log_message_header header{.cluster_id = reader.read_number<std::uint64_t>(),
                                    .sender = reader.read_number<consensus::log_id>(),
                                    .receiver = reader.read_number<consensus::log_id>()};
    if (!wait_) {
      engine_->receive(from, header, message.subspan(reader.position()));
    }
  } else {
    throw error(errc::corrupt, "a message of an unknown kind");
  }
}

void membership_driver::log_written() {
  call_log([] {});
}

// log_engine_host

void membership_driver::log_contacted(std::uint64_t cluster_id) {
  step(cluster::log_contacted{cluster_id});
}

void membership_driver::log_lost() {
  if (!has_ended_) {
    end({end_reason::replaced, duration()});
  }
}

// agreed_log_events

// A member must not use up the request numbers of another one.
void membership_driver::check(consensus::log_id proposer, byte_view command) {
  const member_id claimed = decode_command(command).proposer;
  const member* const known = core_->state() == nullptr ? nullptr : core_->state()->find(claimed);
  if (known != nullptr && known->node.log_id != proposer) {
    throw error(errc::corrupt, "a command in the name of another member");
  }
}

void membership_driver::committed(std::uint64_t index, byte_view command) {
  step(cluster::committed{index, command});
}

void membership_driver::term_started(std::uint64_t index, std::uint64_t term,
                                     consensus::log_id leader) {
  step(cluster::term_started{index, term, leader});
}

void membership_driver::candidate_won(std::uint64_t index, std::uint64_t term,
                                      consensus::log_id leader, byte_view description) {
  step(cluster::term_started{index, term, leader, description});
}

void membership_driver::restore(std::uint64_t index, byte_view state) {
  step(cluster::restored{index, state});
}

void membership_driver::failed(const error& reason) {
  if (!has_ended_) {
    end({end_reason::corrupt, duration::seconds(1), reason.what()});
  }
}

// Reads the status of the log after the call, because a change of leadership is not complete during
// the events of the log.
void membership_driver::call_log(const std::function<void()>& call) {
  if (engine_->log() == nullptr || has_ended_) {
    return;
  }
  ++log_calls_;
  try {
    call();
  } catch (...) {
    --log_calls_;
    throw;
  }
  if (--log_calls_ == 0) {
    note_log_status();
  }
}

void membership_driver::note_log_status() {
  relay_later();
  log_changed status = engine_->status();
  if (fields(status) != fields(log_status_)) {
    // Only a leader changes the entries, so they are read once after the start or after its loss.
    const bool has_new_entries = log_status_.leader != 0 || log_status_.voters.empty();
    log_status_ = status;
    engine_->review_voters();
    step(std::move(status));
    if (has_new_entries && log_status_.leader == 0 && !has_store() && core_->self() == 0 &&
        core_->state() != nullptr) {
      step(engine_->read_unapplied());
    }
  }
}

// The timer stays where it is when the deadline moves away, as it does with most messages.
void membership_driver::set_timer() {
  if (!core_ || has_ended_ || core_->next_deadline() >= wake_at_) {
    return;
  }
  wake_at_ = core_->next_deadline();
  timer_ = host_.after(std::max(wake_at_ - host_.now(), duration()), [this] {
    wake_at_ = duration::max();
    if (core_ && host_.now() >= core_->next_deadline()) {
      step(tick{});
    } else {
      set_timer();
    }
  });
}

}  // namespace casty::cluster
