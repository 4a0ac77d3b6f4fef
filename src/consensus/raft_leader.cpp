// The Raft leader: replication, commits, its lease, changes of voters, resigning.
#include <algorithm>
#include <cstdlib>
#include <functional>
#include <utility>

#include "consensus/raft_core.hpp"
#include "consensus/voter_changes.hpp"
#include "core/check.hpp"
#include "persistence/checksum.hpp"

namespace casty::consensus {

namespace {

constexpr duration never = duration::nanoseconds(INT64_MIN);
// A learner must have replied for so long before it votes.
constexpr duration learner_probation = duration::seconds(2);

}  // namespace

template <class Value, class Read>
Value raft_core::majority_value(const log_ids& voters, Value own, Value none,
                                const Read& read) const {
  std::vector<Value> values;
  for (const log_id voter : voters) {
    const auto found = peers_.find(voter);
    values.push_back(voter == settings_.self ? own
                     : found == peers_.end() ? none
                                             : read(found->second));
  }
  std::ranges::sort(values, std::greater<>());
  return values.empty() ? none : values[values.size() / 2];
}

void raft_core::become_leader() {
  CASTY_CHECK(role_ == role::candidate && vote_.vote == settings_.self,
              "only a candidate of this term becomes its leader");
  awaited_index_ = 0;
  role_ = role::leader;
  leader_ = settings_.self;
  is_resigning_ = false;
  peers_.clear();
  update_peers();
  forwarded_.clear();
  lead_at_ = now_ + settings_.timing.heartbeat;
  term_start_ = log_.last_index() + 1;
  append_as_leader({.kind = entry_kind::term_start, .proposer = settings_.self});
}

void raft_core::update_peers() {
  std::set<log_id> ids(log_.voters().begin(), log_.voters().end());
  for (const log_member& each : members_) {
    ids.insert(each.id);
  }
  ids.erase(settings_.self);
  std::erase_if(peers_, [&](const auto& each) { return !ids.contains(each.first); });
  // A node that returns with a restored disk numbers its requests as it did before.
  std::erase_if(forwarded_, [&](const auto& each) { return !ids.contains(each.first); });
  for (const log_id id : ids) {
    peers_.try_emplace(id, peer{.next = log_.last_index() + 1,
                                .sent_at = never,
                                .replied_at = now_,
                                .replying_since = now_});
  }
}

void raft_core::lead() {
  if (is_stuck()) {
    become_follower();
    return;
  }
  lead_at_ = now_ + settings_.timing.heartbeat;
  const log_ids& voters = log_.voters();
  // Looks come a little late, so the one that is nearest to the planned time counts.
  const duration learner_pause = settings_.timing.learner_heartbeat -
                                 duration::nanoseconds(settings_.timing.heartbeat.count() / 2);
  for (auto& [id, each] : peers_) {
    const bool is_learner = std::ranges::find(voters, id) == voters.end();
    const duration pause = is_learner ? learner_pause : duration();
    if (now_ > each.sent_at + pause) {
      send_entries(id, each, true);
    }
  }
  change_voters();
  resign_if_disk_lags();
  transfer_leadership();
}

// The other voters have committed without this leader. If all disks are slow, it stays.
void raft_core::resign_if_disk_lags() {
  if (log_.durable_index(durable_write_) >= awaited_index_) {
    awaited_index_ = committed_;
    awaited_since_ = now_;
  } else if (role_ == role::leader &&
             now_ >= awaited_since_ + settings_.timing.election_timeout_min) {
    begin_to_resign();
  }
}

// A leader that cannot commit must let others be elected (6.2). Its heartbeats would continue while
// its disk hangs.
bool raft_core::is_stuck() const noexcept {
  const duration timeout = settings_.timing.election_timeout_min;
  const duration replied = majority_value<duration>(
      log_.voters(), now_, never, [](const peer& each) { return each.replied_at; });
  return replied + timeout < now_ || is_disk_stuck();
}

bool raft_core::is_disk_stuck() const noexcept {
  const duration timeout = settings_.timing.election_timeout_min;
  return !open_writes_.empty() && open_writes_.front().second + timeout + timeout < now_;
}

// A majority has promised at the time of its replies to refuse other candidates for the shortest
// election timeout. One clock may be 2 % fast, the other one 2 % slow (6.4.1).
duration raft_core::lease_end() const noexcept {
  if (is_resigning_ || delivered_ < term_start_) {
    return {};
  }
  if (log_.voters() == log_ids{settings_.self}) {
    return duration::max();
  }
  const duration reading = majority_value<duration>(
      log_.voters(), now_, never, [](const peer& each) { return each.reading.value_or(never); });
  if (reading == never) {
    return {};
  }
  const std::int64_t promise = settings_.timing.election_timeout_min.count() * 1000 / 1041;
  return reading + duration::nanoseconds(promise - settings_.timing.lease_margin.count());
}

// Replication.

void raft_core::send_to_peers(bool is_heartbeat) {
  for (auto& [id, each] : peers_) {
    send_entries(id, each, is_heartbeat);
  }
}

void raft_core::send_entries(log_id id, peer& to, bool is_heartbeat) {
  if (to.is_waiting && !is_heartbeat) {
    return;
  }
  if (to.mode == peer_mode::installing || !log_.term_at(to.next - 1)) {
    send_snapshot(id, to);
    return;
  }
  const auto has_window = [&] {
    return to.mode == peer_mode::probing ||
           log_.bytes_between(to.match, to.next - 1) < settings_.in_flight_bytes_max;
  };
  do {
    std::vector<entry> entries;
    if (has_window()) {
      entries = log_.entries_from(to.next, settings_.append_bytes_max);
    }
    if (entries.empty() && !is_heartbeat) {
      return;
    }
    const std::uint64_t count = entries.size();
    send(id, append_request{to.next - 1, *log_.term_at(to.next - 1), committed_, now_,
                            std::move(entries)});
    to.sent_at = now_;
    is_heartbeat = false;
    if (to.mode == peer_mode::probing) {
      to.is_waiting = true;
      return;
    }
    to.next += count;
  } while (to.next <= log_.last_index());
}

// A newer snapshot does not interrupt a transfer.
void raft_core::send_snapshot(log_id id, peer& to) {
  if (to.mode != peer_mode::installing) {
    to.mode = peer_mode::installing;
    to.sending = log_.saved();
    to.sending_checksum = to.sending.state == nullptr ? casty::detail::checksum({})
                                                      : casty::detail::checksum(*to.sending.state);
    to.offset = 0;
  }
  const snapshot& sent = to.sending;
  const std::size_t size = sent.state == nullptr ? 0 : sent.state->size();
  const std::size_t begin = std::min<std::size_t>(to.offset, size);
  const std::size_t end = std::min(begin + settings_.snapshot_piece_bytes, size);
  std::vector<std::byte> piece;
  if (begin != end) {
    piece.assign(sent.state->begin() + static_cast<std::ptrdiff_t>(begin),
                 sent.state->begin() + static_cast<std::ptrdiff_t>(end));
  }
  to.is_waiting = true;
  to.sent_at = now_;
  send(id, install_request{sent.index, sent.term, sent.voters, size, to.sending_checksum, begin,
                           std::move(piece), now_});
}

raft_core::peer* raft_core::note_reply(log_id from, duration sent_at) {
  const auto found = peers_.find(from);
  if (role_ != role::leader || found == peers_.end() || sent_at > now_) {
    return nullptr;
  }
  peer& replying = found->second;
  if (replying.replied_at + settings_.timing.election_timeout_min < now_) {
    replying.replying_since = now_;
  }
  replying.replied_at = now_;
  replying.reading = std::max(replying.reading.value_or(never), sent_at);
  return &replying;
}

void raft_core::take(const raft_message& message, const append_reply& reply) {
  peer* const from = note_reply(message.from, reply.sent_at);
  if (from == nullptr || from->mode == peer_mode::installing ||
      reply.index > log_.last_index() + 1) {
    return;
  }
  if (reply.is_matching) {
    from->match = std::max(from->match, reply.index);
    from->next = std::max(from->next, from->match + 1);
    from->mode = peer_mode::streaming;
    from->is_waiting = false;
  } else if (const std::uint64_t next = std::max(reply.index, from->match + 1);
             next < from->next) {  // otherwise the reply is late
    from->next = next;
    from->mode = peer_mode::probing;
    from->is_waiting = false;
  }
  advance_commit();
  send_entries(message.from, *from, false);
  const log_ids& voters = log_.voters();
  if (planned_change_ || std::ranges::find(voters, message.from) != voters.end()) {
    change_voters();
  }
  transfer_leadership();
}

void raft_core::take(const raft_message& message, const install_reply& reply) {
  peer* const from = note_reply(message.from, reply.sent_at);
  if (from == nullptr || from->mode != peer_mode::installing || reply.index > log_.last_index()) {
    return;
  }
  if (reply.is_complete) {
    from->match = std::max(from->match, reply.index);
    from->next = from->match + 1;
    from->mode = peer_mode::probing;
    from->sending = {};
  } else if (reply.index == from->sending.index && reply.offset != from->offset) {
    from->offset = reply.offset;
  } else {
    return;  // a duplicate
  }
  from->is_waiting = false;
  advance_commit();
  send_entries(message.from, *from, false);
}

// Only entries of this term are committed by counting their copies (3.6.2). The leader counts its
// own copy once it is durable.
void raft_core::advance_commit() {
  const std::uint64_t index =
      majority_value<std::uint64_t>(log_.voters(), log_.durable_index(durable_write_), 0,
                                    [](const peer& each) { return each.match; });
  if (index > committed_ && log_.term_at(index) == vote_.term) {
    commit(index);
    for (auto& [id, each] : peers_) {  // so that followers apply the entries now
      if (!each.is_waiting) {
        send_entries(id, each, true);
      }
    }
  }
}

void raft_core::append_as_leader(entry added) {
  CASTY_CHECK(role_ == role::leader, "only the leader creates entries");
  added.index = log_.last_index() + 1;
  added.term = vote_.term;
  write_.entries.push_back(added);
  log_.append(std::move(added), next_write());
}

// Voters.

// Members that are stopped together begin to leave some time apart.
bool raft_core::may_all_leave() const noexcept {
  const auto leaving = std::ranges::count(members_, true, &log_member::is_leaving);
  return leaving == std::ssize(members_) ||
         (leaving != 0 && now_ < leaving_changed_at_ + settings_.timing.election_timeout_min);
}

// One voter at a time (4.1). The last change must be committed, and so must an entry of this term:
// otherwise two leaders could change the list one after the other, and their majorities would have
// no common voter. The members may follow from commands that this step has committed: after a
// restart, even this leader's own admission may be among them.
void raft_core::change_voters() {
  if (role_ != role::leader || is_resigning_ || members_.empty() || !output_.committed.empty() ||
      committed_ < term_start_ || log_.voters_index() > committed_) {
    return;
  }
  if (!is_among(log_.voters())) {
    begin_to_resign();
    return;
  }
  std::set<log_id> ready;
  for (const auto& [id, each] : peers_) {
    const bool is_close = log_.term_at(each.match) &&  // otherwise it needs a snapshot first
                          log_.bytes_between(each.match, committed_) <= settings_.append_bytes_max;
    if (is_close && each.replying_since + learner_probation <= now_ &&
        each.replied_at + settings_.timing.election_timeout_min >= now_) {
      ready.insert(id);
    }
  }
  const std::optional<voter_change> change =
      next_voter_change(log_.voters(), members_, ready, settings_.self);
  if (!change || (keeps_voters() && may_all_leave())) {
    planned_change_.reset();
    return;
  }
  if (change->voters.empty()) {
    begin_to_resign();
    return;
  }
  if (!planned_change_ || planned_change_->voters != change->voters ||
      planned_change_->asked_at + settings_.timing.election_timeout_min < now_) {
    planned_change_ = planned_change{change->voters, change->added, now_};
    send_to_peers(true);
  }
  if (has_replies(*planned_change_)) {
    CASTY_CHECK(std::abs(std::ssize(change->voters) - std::ssize(log_.voters())) == 1,
                "voters change one at a time");
    append_as_leader({.kind = entry_kind::voters, .voters = change->voters});
    planned_change_.reset();
    update_peers();
  }
}

// A member that has just died must not get a vote, and a voter that goes must not take the majority
// with it.
bool raft_core::has_replies(const planned_change& change) const noexcept {
  const auto reading = [](const peer& each) { return each.reading.value_or(never); };
  const auto added = peers_.find(change.added);
  return majority_value<duration>(change.voters, now_, never, reading) >= change.asked_at &&
         (change.added == 0 ||
          (added != peers_.end() && reading(added->second) >= change.asked_at));
}

void raft_core::begin_to_resign() {
  if (!is_resigning_ && (log_.voters().size() > 1 || !is_among(log_.voters()))) {
    is_resigning_ = true;
    resigned_at_ = now_;
    transfer_leadership();
  }
}

// The lease has already ended. One voter with the whole log starts an election at once (3.10).
// After a while, this may also be a voter that is leaving, because no command is accepted before
// the election.
void raft_core::transfer_leadership() {
  if (role_ != role::leader || !is_resigning_) {
    return;
  }
  const duration timeout = settings_.timing.election_timeout_min;
  for (const log_id voter : log_.voters()) {
    const auto found = peers_.find(voter);
    const auto member = std::ranges::find(members_, voter, &log_member::id);
    const bool is_leaving = member != members_.end() && member->is_leaving;
    if (found != peers_.end() && found->second.match == log_.last_index() &&
        found->second.replied_at + timeout >= now_ &&
        (!is_leaving || now_ >= resigned_at_ + timeout)) {
      send(voter, campaign_now{log_.last_index(), log_.last_term()});
      become_follower();
      return;
    }
  }
}

}  // namespace casty::consensus
