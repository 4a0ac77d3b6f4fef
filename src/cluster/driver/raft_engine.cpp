#include "cluster/driver/raft_engine.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "casty/core/error.hpp"
#include "consensus/raft_codec.hpp"

namespace casty::cluster {

namespace {

// Peers can invent log ids.
constexpr std::size_t addresses_max = 10'000;
constexpr duration storage_retry_interval = duration::milliseconds(100);
constexpr duration disk_retry_interval = duration::seconds(1);
// A node that has been the only voter for this time runs alone by the choice of its operator.
constexpr duration alone_time = duration::seconds(60);

bool is_only_voter(const consensus::stored_log& stored) {
  const consensus::log_ids* voters = &stored.state.saved.voters;
  for (const consensus::entry& each : stored.state.entries) {
    voters = each.kind == consensus::entry_kind::voters ? &each.voters : voters;
  }
  return *voters == consensus::log_ids{stored.identity.id};
}

// Applies the later entries, whether they are committed or not. Returns the nodes that they admit.
std::vector<node_incarnation> apply_rest(cluster_state& state, const consensus::raft_log& entries) {
  std::vector<node_incarnation> admitted;
  const std::uint64_t applied = std::max(state.get().index, entries.saved().index);
  for (std::uint64_t index = applied + 1; index <= entries.last_index(); ++index) {
    const consensus::entry& each = entries.at(index);
    if (each.kind == consensus::entry_kind::command) {
      state.apply(index, decode_command(*each.data));
    }
    if (const member* const added = state.find(index)) {
      admitted.push_back(identity(added->node));
    }
  }
  return admitted;
}

consensus::raft_timing raft_timing_of(const cluster_timing& timing) {
  return {.election_timeout_min = timing.election_timeout,
          .election_timeout_max = timing.election_timeout * 3 / 2,
          .heartbeat = timing.voter_heartbeat,
          .learner_heartbeat = timing.learner_heartbeat,
          .lease_margin = timing.leader_lease_margin};
}

}  // namespace

void raft_engine::open(const node_description& /*self*/, const formation_settings& first) {
  own_timing_ = first.timing;
  if (log_id_ != 0) {
    open_anew();
    return;
  }
  // The event loop does not run yet, and a storage that cannot be used ends the start of the node.
  keeps_log_ = true;
  try {
    storage_ = host_.open_storage();
    take_storage(storage_->load());
  } catch (const consensus::disk_outage& failure) {
    await_disk(failure);
    return;
  }
  begin();
}

// The log of the last incarnation is useless: this node was removed, or nobody continues it. After
// a take-over, another log continues it. Only `keep_log` keeps it.
void raft_engine::keep_opening() {
  is_opening_ = true;
  try {
    if (storage_ == nullptr) {
      storage_ = host_.open_storage();
    }
  } catch (const error&) {
    opening_ended({}, std::current_exception());
    return;
  }
  storage_->open(keeps_log_ && !succession_, [this](std::optional<consensus::stored_log> stored,
                                                    const std::exception_ptr& failure) {
    opening_ended(std::move(stored), failure);
  });
}

void raft_engine::opening_ended(std::optional<consensus::stored_log> stored,
                                const std::exception_ptr& failure) {
  if (!std::exchange(is_opening_, false)) {
    return;
  }
  try {
    if (failure != nullptr) {
      std::rethrow_exception(failure);
    }
    take_storage(std::move(stored));
  } catch (const consensus::disk_outage& outage) {
    await_disk(outage);
    return;
  } catch (const error& refusal) {
    if (opening_failure_) {  // the disk has hidden a reason for which the start would have failed
      opening_failure_ = refusal;
      host_.disk_changed();
    }
    timer_ = host_.after(opening_failure_ ? disk_retry_interval : storage_retry_interval,
                         [this] { open_anew(); });
    return;
  }
  begin();
}

void raft_engine::open_anew() {
  storage_.reset();  // it would keep the next one from opening the file
  stored_.reset();
  keep_opening();
}

void raft_engine::take_storage(std::optional<consensus::stored_log> stored) {
  stored_ = succession_ ? storage_->create({succession_->cluster_id, log_id_}, succession_->state)
                        : std::move(stored);
  keeps_log_ = false;
  if (std::exchange(opening_failure_, std::nullopt)) {
    host_.disk_changed();
  }
}

void raft_engine::await_disk(const error& failure) {
  opening_failure_ = failure;
  host_.disk_changed();
  timer_ = host_.after(disk_retry_interval, [this] { keep_opening(); });
}

void raft_engine::begin() {
  is_stopped_ = false;
  log_id_ = stored_ ? stored_->identity.id : std::max<std::uint64_t>(host_.random(), 1);
  note_ = stored_ && !stored_->note.empty()
              ? log_note{stored_->note.front() == '1', stored_->note.substr(1)}
              : log_note();
  opened_log opened{.id = log_id_, .cluster_id = stored_ ? stored_->identity.cluster_id : 0};
  if (stored_) {
    opened.is_only_voter = is_only_voter(*stored_);
    opened.stopped = stored_->stopped;
    if (note_.had_other_voters && opened.is_only_voter) {
      opened.term_left_alone = stored_->state.vote.term;
    }
  }
  driver_.begin(opened);
}

void raft_engine::keep(const log_note& note) {
  if (note != note_ && !is_stopped_ && (log_ != nullptr || stored_)) {
    note_ = note;
    storage_->keep_note((note_.had_other_voters ? '1' : '0') + note_.debts);
  }
}

void raft_engine::review_voters() {
  if (log_->core().log().voters().size() > 1) {
    alone_timer_.reset();
    keep({true, note_.debts});
  } else if (note_.had_other_voters && alone_timer_ == nullptr && !is_stopped_) {
    alone_timer_ = host_.after(alone_time, [this] { forget_other_voters(); });
  }
}

void raft_engine::resume(bool is_candidate) {
  const bool takes_over = std::exchange(succession_, std::nullopt).has_value();
  if (const std::optional<consensus::stored_log> stored = std::exchange(stored_, std::nullopt)) {
    start_log(*stored, is_candidate || takes_over);
  }
}

void raft_engine::create(const log_start& started) {
  consensus::snapshot founded;
  addresses_.clear();
  if (started.state != nullptr) {
    founded = {.index = started.index, .voters = started.voters, .state = started.state};
    const cluster_state founded_state(*started.state);
    for (const auto& [id, each] : founded_state.members()) {
      addresses_[each.node.log_id] = each.node.address;
    }
  }
  start_log(storage_->create({started.cluster_id, log_id_}, std::move(founded)),
            started.is_candidate);
}

void raft_engine::start_log(const consensus::stored_log& stored, bool is_candidate) {
  learn_addresses(stored.state.entries);
  timing_ = raft_timing_of(own_timing_);
  consensus::raft_host& self = *this;
  log_ = std::make_unique<consensus::raft_driver>(
      consensus::raft_settings{
          .seed = host_.random(), .timing = timing_, .is_durable = storage_->is_durable()},
      stored, *storage_, self, driver_);
  driver_.call_log([&] { log_->start(is_candidate); });
}

void raft_engine::stop() {
  is_stopped_ = true;
  is_opening_ = false;
  alone_timer_.reset();
  timer_.reset();
}

void raft_engine::close() {
  log_.reset();
  storage_.reset();
}

// Members that were admitted after the last snapshot are unknown until a leader commits the entries
// again. Their votes may be needed to elect it.
void raft_engine::learn_addresses(const std::vector<consensus::entry>& entries) {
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
    return;  // a later version wrote this command; the incarnation ends when a leader commits it
  }
}

// A node has one log at a time. So a peer that invents logs does not fill the memory.
void raft_engine::learn_address(consensus::log_id log, const std::string& address) {
  const auto known = addresses_.find(log);
  if (known == addresses_.end() ? addresses_.size() < addresses_max : known->second != address) {
    std::erase_if(addresses_, [&](const auto& each) { return each.second == address; });
    addresses_[log] = address;
  }
}

void raft_engine::set_timing(const cluster_timing& agreed) {
  if (const consensus::raft_timing wanted = raft_timing_of(agreed); wanted != timing_) {
    timing_ = wanted;
    log_->set_timing(wanted);
  }
}

log_changed raft_engine::status() const {
  const consensus::leadership& seen = log_->current_leadership();
  const consensus::raft_log& entries = log_->core().log();
  return {.term = seen.term,
          .leader = seen.leader,
          .acts_until = seen.acts_until,
          .last_term = entries.last_term(),
          .last_index = entries.last_index(),
          .voters = entries.voters(),
          .is_cut_off = log_->core().is_left_behind(),
          .keeps_voters = log_->core().keeps_voters()};
}

log_read raft_engine::read_unapplied() const try {
  cluster_state state = *driver_.last_core().state();
  const consensus::raft_log& entries = log_->core().log();
  log_read read{apply_rest(state, entries)};
  std::erase_if(read.admitted, [&](const node_incarnation& each) {
    return state.find_log(each.log_id) == nullptr &&
           std::ranges::count(entries.voters(), each.log_id) == 0;
  });
  return read;
} catch (const error&) {
  return {};  // a later version wrote a command
}

const member* raft_engine::member_of(consensus::log_id log) const noexcept {
  const cluster_state* const state = driver_.last_core().state();
  return state == nullptr ? nullptr : state->find_log(log);
}

// The state must contain the log id of this node. Otherwise the node could not propose to admit
// itself.
bool raft_engine::can_take_over() const noexcept {
  return !driver_.last_core().has_leader() && member_of(log_id_) != nullptr;
}

// Entries that were not committed, as far as this node knows, are applied as well: they may be the
// last ones that the lost majority has agreed on.
bool raft_engine::take_over() {
  cluster_state state = *driver_.last_core().state();
  const consensus::raft_log& entries = log_->core().log();
  apply_rest(state, entries);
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
  return true;
}

void raft_engine::receive(const std::string& from, const log_message_header& header,
                          byte_view message) {
  if (header.receiver != log_id_) {
    return;  // for an earlier incarnation
  }
  const member* const known = member_of(header.sender);
  if (consensus::sender_of(message) != header.sender ||
      (known != nullptr && known->node.address != from)) {
    throw error(errc::corrupt, "a message of another member's log came from " + from);
  }
  if (known == nullptr && !is_expected(header.sender)) {
    return;
  }
  if (log_ == nullptr) {
    driver_.log_contacted(header.cluster_id);
  }
  if (log_ != nullptr && driver_.last_core().cluster_id() == header.cluster_id) {
    learn_address(header.sender, from);
    driver_.call_log([&] { log_->receive(message); });
  }
}

// Without a leader, this node may have missed the admission of the next one. With a leader, nobody
// else can become one.
bool raft_engine::is_expected(consensus::log_id sender) const noexcept {
  if (log_ == nullptr || !driver_.last_core().has_leader()) {
    return true;
  }
  const consensus::log_ids& voters = log_->core().log().voters();
  return std::ranges::find(voters, sender) != voters.end();
}

void raft_engine::wake_at(duration deadline) {
  timer_ = host_.after(std::max(deadline - host_.now(), duration()),
                       [this] { driver_.call_log([this] { log_->wake(); }); });
}

void raft_engine::send(consensus::log_id to, consensus::message_lane lane, byte_view message) {
  const member* const receiver = member_of(to);
  const auto known = addresses_.find(to);
  if (is_stopped_ || (receiver == nullptr && known == addresses_.end())) {
    return;
  }
  wire::byte_buffer bytes =
      log_message_header{driver_.last_core().cluster_id(), log_id_, to}.encode();
  bytes.append(message.data(), message.size());
  host_.send(receiver == nullptr ? known->second : receiver->node.address,
             message.size() <= control_bytes_max ? consensus::message_lane::control : lane,
             bytes.view());
}

}  // namespace casty::cluster
