#include "cluster/driver/membership_driver.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "casty/core/error.hpp"
#include "consensus/raft_codec.hpp"

namespace casty::cluster {

namespace {

// The first byte of each message.
enum class message_kind : std::uint8_t { membership = 1, log = 2, outdated = 3 };

// Small states and records are sent over the control lane, where a connection exists already.
constexpr std::size_t control_bytes_max = 16 * 1024;
// The most commands of a lost cluster that this node may have missed.
constexpr std::uint64_t missed_commands_max = std::uint64_t{1} << 20U;
// Peers can invent log ids.
constexpr std::size_t addresses_max = 10'000;
constexpr duration storage_retry_interval = duration::milliseconds(100);

consensus::raft_timing log_timing(const cluster_timing& timing) {
  return {.election_timeout_min = timing.election_timeout,
          .election_timeout_max = timing.election_timeout * 3 / 2,
          .heartbeat = timing.voter_heartbeat,
          .learner_heartbeat = timing.learner_heartbeat,
          .lease_margin = timing.leader_lease_margin};
}

auto fields(const log_changed& status) {
  return std::tie(status.term, status.leader, status.acts_until, status.last_term,
                  status.last_index, status.voters);
}

}  // namespace

membership_driver::membership_driver(membership_driver_settings settings, membership_host& host)
    : settings_(std::move(settings)), host_(host) {}

void membership_driver::start() {
  storage_ = host_.open_storage();
  begin(storage_->load(), false);
}

// The log of the last incarnation is useless: this node was removed, or nobody continues it. After
// a take-over, another log continues it. Only `continue_after` keeps it.
void membership_driver::begin_again() {
  std::optional<consensus::stored_log> successor;
  storage_.reset();  // after a failure, it would keep the next one from opening the file
  try {
    storage_ = host_.open_storage();
    if (succession_) {
      successor = storage_->create({succession_->cluster_id, log_id_}, succession_->state);
    } else if (keeps_log_) {
      successor = storage_->load();
    }
  } catch (const error&) {
    restart_ = host_.after(storage_retry_interval, [this] { begin_again(); });
    return;
  }
  keeps_log_ = false;
  begin(successor, std::exchange(succession_, std::nullopt).has_value());
}

void membership_driver::begin(const std::optional<consensus::stored_log>& stored,
                              bool is_candidate) {
  log_id_ = stored ? stored->identity.id : std::max<std::uint64_t>(host_.random(), 1);
  formation_settings first = settings_.first;
  first.epoch_base = std::max(first.epoch_base, epoch_base_);
  membership_settings settings{.self = {.address = settings_.address,
                                        .incarnation = next_incarnation_++,
                                        .log_id = log_id_,
                                        .roles = settings_.roles,
                                        .version = settings_.version},
                               .seed_nodes = founders_.addresses,
                               .first = first,
                               .duties = settings_.duties,
                               .founders_min = founders_.founders_min,
                               .excluded_founders = excluded_founders_,
                               .stored_cluster_id = stored ? stored->identity.cluster_id : 0,
                               .failures = failures_,
                               .gossip = settings_.gossip,
                               .is_local = settings_.is_local};
  has_ended_ = false;
  has_joined_ = false;
  wake_at_ = duration::max();
  log_status_ = {};
  core_.emplace(std::move(settings), host_.now());
  if (stored) {
    open_log(*stored, is_candidate);
  }
  step(tick{});
  for (const auto& [key, value] : records_) {
    step(record_written{key, value});
  }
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
    start_log(*output.start_log);
  }
  if (output.has_new_members) {
    update_log_members();
  }
  // A state above the limit is not saved, so the log keeps growing, which costs memory. An error
  // instead would end all members at once.
  if (output.saved &&
      output.saved->state->size() <= consensus::raft_settings().snapshot_bytes_max) {
    call_log([&] { log_->save_snapshot(output.saved->index, output.saved->state); });
  }
  for (const proposal& each : output.proposals) {
    propose(each);
  }
  for (const membership_message& each : output.messages) {
    std::vector<std::byte> bytes = encode(each);
    bytes.insert(bytes.begin(), std::byte{static_cast<std::uint8_t>(message_kind::membership)});
    const bool is_small = bytes.size() <= control_bytes_max;
    host_.send(each.to, is_small ? consensus::message_lane::control : consensus::message_lane::bulk,
               bytes);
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
  for (const missing_level& each : output.missing_levels) {
    host_.level_missing(each);
  }
  if (output.ended) {
    end(*output.ended);
  } else if (output.has_new_members && !has_ended_) {
    continue_after(core_->newest_at(settings_.address));
  }
}

void membership_driver::start_log(const log_start& started) {
  consensus::snapshot founded;
  addresses_.clear();
  if (started.state != nullptr) {
    founded = {.index = started.index, .voters = started.voters, .state = started.state};
    const cluster_state founded_state(*started.state);
    for (const auto& [id, each] : founded_state.members()) {
      addresses_[each.node.log_id] = each.node.address;
    }
  }
  open_log(storage_->create({started.cluster_id, log_id_}, std::move(founded)),
           started.is_candidate);
}

void membership_driver::open_log(const consensus::stored_log& stored, bool is_candidate) {
  excluded_founders_.clear();
  learn_addresses(stored.state.entries);
  log_timing_ = log_timing(settings_.first.timing);
  consensus::raft_host& host = *this;
  consensus::agreed_log_events& events = *this;
  log_ = std::make_unique<consensus::raft_driver>(
      consensus::raft_settings{.seed = host_.random(), .timing = log_timing_}, stored, *storage_,
      host, events);
  call_log([&] { log_->start(is_candidate); });
}

// Members that were admitted after the last snapshot are unknown until a leader commits the entries
// again. Their votes may be needed to elect it.
void membership_driver::learn_addresses(const std::vector<consensus::entry>& entries) {
  try {
    for (const consensus::entry& each : entries) {
      if (each.kind != consensus::entry_kind::command) {
        continue;
      }
      for (const change& agreed : decode_command(*each.data).changes) {
        if (const auto* const admitted = std::get_if<admit>(&agreed)) {
          addresses_[admitted->node.log_id] = admitted->node.address;
        }
      }
    }
  } catch (const error&) {
    // A later version wrote this command. This incarnation ends when a leader commits it.
  }
}

// A node that joins learns the timing of the cluster from its state. Until then it has no vote.
void membership_driver::update_log_members() {
  if (const consensus::raft_timing agreed = log_timing(core_->state()->get().timing);
      agreed != log_timing_) {
    log_timing_ = agreed;
    log_->set_timing(agreed);
  }
  std::vector<consensus::log_member> members;
  for (const auto& [id, each] : core_->state()->members()) {
    members.push_back({each.node.log_id, each.status == member_status::leaving});
  }
  call_log([&] { log_->set_members(std::move(members)); });
}

void membership_driver::propose(const proposal& proposed) {
  call_log([&] {
    log_->propose(proposed.command, proposed.term,
                  [this, request = proposed.request](consensus::outcome result) {
                    if (result != consensus::outcome::applied) {
                      step(proposal_failed{request, result == consensus::outcome::unknown});
                    }
                  });
  });
}

// The core and the log may be among the callers, so they are destroyed later.
void membership_driver::end(const ending& reason) {
  has_ended_ = true;
  has_left_ = is_leaving_ || !reason.restart_after;
  timer_.reset();
  log_timer_.reset();
  failures_ = has_failed(reason) ? failures_ + 1 : 0;
  if (core_->state() != nullptr) {
    const cluster_state::content& last = core_->state()->get();
    epoch_base_ = std::max(epoch_base_, last.epoch_base + last.index + missed_commands_max);
  }
  restart_ = host_.after(duration(), [this, delay = reason.restart_after] {
    log_.reset();
    storage_.reset();
    core_.reset();
    outputs_.clear();
    has_left_ = has_left_ || is_leaving_;
    if (!has_left_) {
      restart_ = host_.after(*delay, [this] { begin_again(); });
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

// The state must contain the log id of this node. Otherwise the node could not propose to admit
// itself.
bool membership_driver::can_take_over() const noexcept {
  return core_ && !has_ended_ && core_->state() != nullptr && !core_->has_leader() &&
         core_->state()->find_log(log_id_) != nullptr;
}

// Entries that were not committed, as far as this node knows, are applied as well: they may be the
// last ones that the lost majority has agreed on.
bool membership_driver::take_over() {
  cluster_state state = *core_->state();
  const consensus::raft_log& entries = log_->core().log();
  const std::uint64_t applied = std::max(state.get().index, entries.saved().index);
  for (std::uint64_t index = applied + 1; index <= entries.last_index(); ++index) {
    const consensus::entry& each = entries.at(index);
    if (each.kind == consensus::entry_kind::command) {
      state.apply(index, decode_command(*each.data));
    }
  }
  if (state.find_log(log_id_) == nullptr) {
    return false;
  }
  const std::uint64_t cluster_id = std::max<std::uint64_t>(host_.random(), 1);
  state.take_over(cluster_id);
  succession_ = {
      .cluster_id = cluster_id,
      .state = {.index = entries.last_index(),
                .voters = {log_id_},
                .state = std::make_shared<const std::vector<std::byte>>(state.snapshot())}};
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
    keeps_log_ = log_ != nullptr;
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
    step(std::move(received));
    return;
  }
  if (kind == message_kind::outdated) {
    continue_after(reader.read_number<std::uint64_t>());
    return;
  }
  if (kind != message_kind::log) {
    throw error(errc::corrupt, "a message of an unknown kind");
  }
  const auto cluster_id = reader.read_number<std::uint64_t>();
  const auto sender = reader.read_number<consensus::log_id>();
  if (reader.read_number<consensus::log_id>() != log_id_) {
    return;  // for an earlier incarnation
  }
  const byte_view content = message.subspan(reader.position());
  const member* const known = core_->state() ? core_->state()->find_log(sender) : nullptr;
  if (consensus::sender_of(content) != sender ||
      (known != nullptr && known->node.address != from)) {
    throw error(errc::corrupt, "a message of another member's log came from " + from);
  }
  if (known == nullptr && !is_expected(sender)) {
    return;
  }
  if (log_ == nullptr) {
    step(log_contacted{cluster_id});
  }
  if (log_ != nullptr && core_->cluster_id() == cluster_id) {
    learn_address(sender, from);
    call_log([&] { log_->receive(content); });
  }
}

// Without a leader, this node may have missed the admission of the next one. With a leader, nobody
// else can become one.
bool membership_driver::is_expected(consensus::log_id sender) const noexcept {
  if (log_ == nullptr || !core_->has_leader()) {
    return true;
  }
  const consensus::log_ids& voters = log_->core().log().voters();
  return std::ranges::find(voters, sender) != voters.end();
}

// A node has one log at a time. So a peer that invents logs does not fill the memory.
void membership_driver::learn_address(consensus::log_id log, const std::string& address) {
  if (const auto known = addresses_.find(log);
      known == addresses_.end() || known->second != address) {
    if (known == addresses_.end() && addresses_.size() >= addresses_max) {
      return;
    }
    std::erase_if(addresses_, [&](const auto& each) { return each.second == address; });
    addresses_[log] = address;
  }
}

void membership_driver::connection_refused(const std::string& address) {
  step(cluster::connection_refused{address});
}

void membership_driver::log_written() {
  call_log([] {});
}

// raft_host

void membership_driver::wake_at(duration deadline) {
  log_timer_ = host_.after(std::max(deadline - host_.now(), duration()), [this] {
    if (!has_ended_) {
      call_log([this] { log_->wake(); });
    }
  });
}

void membership_driver::send(consensus::log_id to, consensus::message_lane lane,
                             byte_view message) {
  const member* const receiver = core_->state() == nullptr ? nullptr : core_->state()->find_log(to);
  const auto known = addresses_.find(to);
  if (has_ended_ || (receiver == nullptr && known == addresses_.end())) {
    return;
  }
  wire::byte_buffer bytes;
  bytes.append_number(static_cast<std::uint8_t>(message_kind::log));
  bytes.append_number(core_->cluster_id());
  bytes.append_number(log_id_);
  bytes.append_number(to);
  bytes.append(message.data(), message.size());
  host_.send(receiver == nullptr ? known->second : receiver->node.address,
             message.size() <= control_bytes_max ? consensus::message_lane::control : lane,
             bytes.view());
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
template <class Call>
void membership_driver::call_log(const Call& call) {
  if (log_ == nullptr || has_ended_) {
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
  const consensus::leadership& seen = log_->current_leadership();
  const consensus::raft_log& entries = log_->core().log();
  log_changed status{.term = seen.term,
                     .leader = seen.leader,
                     .acts_until = seen.acts_until,
                     .last_term = entries.last_term(),
                     .last_index = entries.last_index(),
                     .voters = entries.voters()};
  if (fields(status) != fields(log_status_)) {
    log_status_ = status;
    step(std::move(status));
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
