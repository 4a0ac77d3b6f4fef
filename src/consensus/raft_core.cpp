// Elections and followers. For leaders, see raft_leader.cpp; for commands, raft_proposals.cpp.
#include "consensus/raft_core.hpp"

#include <algorithm>
#include <utility>

#include "core/check.hpp"
#include "core/mix_bits.hpp"
#include "persistence/checksum.hpp"

namespace casty::consensus {

namespace {

std::uint64_t next_random(std::uint64_t& state) noexcept {
  return detail::mix_bits(state += 0x9E3779B97F4A7C15U);
}

// A trial is granted in the term of the voter, which may be an earlier one.
template <class Content>
bool is_trial_reply(const Content& /*content*/) noexcept {
  return false;
}
bool is_trial_reply(const vote_reply& reply) noexcept { return reply.is_trial; }

// Terms grow by one with each election. A greater one is damaged, and would overflow.
constexpr std::uint64_t term_max = std::uint64_t{1} << 62;
// No member misses so many elections. Otherwise one message could use up all terms.
constexpr std::uint64_t term_step_max = std::uint64_t{1} << 20;

bool is_well_formed(const append_request& request, std::uint64_t leader_term) noexcept {
  std::uint64_t index = request.previous_index;
  std::uint64_t term = request.previous_term;
  return std::ranges::all_of(request.entries, [&](const entry& each) {
    const std::uint64_t term_before = std::exchange(term, each.term);
    return each.index == ++index && each.term >= term_before && each.term <= leader_term &&
           (each.kind != entry_kind::command || each.data != nullptr) &&
           (each.kind != entry_kind::voters || !each.voters.empty());
  });
}

bool is_well_formed(const install_request& request, std::uint64_t leader_term) noexcept {
  return request.term <= leader_term && request.index < term_max && !request.voters.empty() &&
         request.offset <= request.size && request.piece.size() <= request.size - request.offset;
}

}  // namespace

raft_core::raft_core(const raft_settings& settings, duration now, const stored_state& stored)
    : settings_(settings),
      was_new_(stored.restarts == 0),
      started_at_(now),
      random_(settings.seed ^ settings.self),
      now_(now),
      log_(stored),
      vote_(stored.vote),
      committed_(stored.saved.index),
      delivered_(stored.saved.index) {
  if (stored.saved.state != nullptr) {
    output_.restore = stored.saved;
  }
  set_election_timer();
}

void raft_core::step(duration now, raft_event event) {
  if (has_failed_) {
    if (const auto* proposed = std::get_if<propose>(&event)) {
      output_.outcomes.push_back({proposed->request, outcome::refused});
    }
    return;
  }
  now_ = std::max(now_, now);
  std::visit([this](auto& happened) { handle(happened); }, event);
  if (!has_failed_) {
    finish_step();
  }
}

duration raft_core::next_deadline() const noexcept {
  if (has_failed_) {
    return duration::max();
  }
  duration next = role_ == role::leader ? lead_at_
                  : may_lead()          ? election_at_
                  : leader_ != 0        ? learner_deadline()
                                        : duration::max();
  for (const auto& [request, each] : proposals_) {
    next = std::min(next, each.deadline);
  }
  return next;
}

leadership raft_core::current_leadership() const noexcept {
  return {vote_.term, leader_, role_ == role::leader ? lease_end() : duration()};
}

void raft_core::handle(const tick& /*event*/) {
  if (role_ == role::leader) {
    lead();
  } else if (may_lead()) {
    if (now_ >= election_at_) {
      begin_trial();
    }
  } else if (now_ >= learner_deadline()) {
    leader_ = 0;
  }
  end_late_proposals();
}

void raft_core::handle(const campaign& /*event*/) {
  if (role_ != role::leader && may_lead()) {
    begin_trial();
  }
}

// A new member has no term yet.
bool raft_core::is_plausible(std::uint64_t term) const noexcept {
  return term < term_max && (vote_.term == 0 || term <= vote_.term + term_step_max);
}

// A later term ends the present one. Requests for votes may be refused without any change.
void raft_core::handle(message_received& event) {
  raft_message& message = event.message;
  if (message.from == settings_.self || !is_plausible(message.term)) {
    return;
  }
  if (const auto* request = std::get_if<vote_request>(&message.content)) {
    reply_to(message, *request);
    return;
  }
  if (message.term > vote_.term) {
    adopt_term(message.term);
  }
  std::visit(
      [&](auto& content) {
        using type = std::remove_cvref_t<decltype(content)>;
        if constexpr (std::is_same_v<type, append_request> ||
                      std::is_same_v<type, install_request>) {
          reply_to(message, content);
        } else if constexpr (!std::is_same_v<type, vote_request>) {
          if (message.term == vote_.term || is_trial_reply(content)) {
            take(message, content);
          }
        }
      },
      message.content);
}

void raft_core::handle(const write_done& event) {
  durable_write_ = std::max(durable_write_, event.number);
  while (!open_writes_.empty() && open_writes_.front().first <= durable_write_) {
    open_writes_.pop_front();
  }
  if (role_ == role::candidate) {
    count_votes();
  } else if (role_ == role::leader) {
    advance_commit();
  }
}

// After a failed fsync, a later success proves nothing.
void raft_core::handle(const write_failed& /*event*/) {
  has_failed_ = true;
  role_ = role::follower;
  leader_ = 0;
  for (const auto& [request, each] : proposals_) {
    output_.outcomes.push_back({request, outcome::unknown});
  }
  proposals_.clear();
  sent_proposals_ = 0;
}

void raft_core::handle(const resign& /*event*/) {
  if (role_ == role::leader) {
    begin_to_resign();
  }
}

void raft_core::handle(members_changed& event) {
  if (std::ranges::count(members_, true, &log_member::is_leaving) !=
      std::ranges::count(event.members, true, &log_member::is_leaving)) {
    leaving_changed_at_ = now_;
  }
  members_ = std::move(event.members);
  if (role_ == role::leader) {
    update_peers();
    lead();
  }
}

void raft_core::handle(snapshot_saved& event) {
  if (event.index <= log_.saved().index || event.index > delivered_) {
    return;
  }
  const snapshot made{event.index, *log_.term_at(event.index), log_.voters_at(event.index),
                      std::move(event.state)};
  write_.saved = made;
  log_.save(made, settings_.kept_entries);
}

// Elections.

bool raft_core::is_among(const log_ids& voters) const noexcept {
  return std::ranges::find(voters, settings_.self) != voters.end();
}

// Also a voter whose removal may not be committed yet: only it may have that entry, and so the
// newest log (4.2.2). It does not count its own vote. After a restart, the commit index may be
// older than the list before the removal.
bool raft_core::may_lead() const noexcept {
  const std::uint64_t change = log_.voters_index();
  return is_among(log_.voters()) || (change > committed_ && is_among(log_.voters_at(change - 1)));
}

bool raft_core::is_majority(const std::set<log_id>& ids) const noexcept {
  const log_ids& voters = log_.voters();
  const auto count = std::ranges::count_if(voters, [&](log_id id) { return ids.contains(id); });
  return static_cast<std::size_t>(count) > voters.size() / 2;
}

// Whether this member may have promised a leader not to vote for another one: by its last reply, as
// a leader itself, or before a restart.
bool raft_core::has_promised() const noexcept {
  const duration promise = settings_.timing.election_timeout_min;
  return now_ < contact_at_ + promise || (role_ == role::leader && now_ < lease_end()) ||
         (!was_new_ && now_ < started_at_ + promise);
}

void raft_core::set_election_timer() noexcept {
  const auto range = static_cast<std::uint64_t>((settings_.timing.election_timeout_max.count() -
                                                 settings_.timing.election_timeout_min.count()) +
                                                1);
  const auto more = static_cast<std::int64_t>(next_random(random_) % range);
  election_at_ = now_ + settings_.timing.election_timeout_min + duration::nanoseconds(more);
}

// A learner takes no part in elections. It only notices that the leader has left.
duration raft_core::learner_deadline() const noexcept {
  const duration heartbeat = settings_.timing.learner_heartbeat;
  return contact_at_ + heartbeat + heartbeat + heartbeat;
}

// A pre-vote (9.6): a member that cannot win does not disturb the others.
void raft_core::begin_trial() {
  set_election_timer();
  leader_ = 0;
  if (is_disk_stuck()) {  // it could not store its vote
    return;
  }
  role_ = role::pre_candidate;
  votes_ = {settings_.self};
  if (is_majority(votes_)) {
    begin_election(false);
  } else {
    ask_for_votes(true, false);
  }
}

void raft_core::begin_election(bool is_handed_over) {
  set_election_timer();
  role_ = role::candidate;
  leader_ = 0;
  votes_.clear();  // its own vote counts once it is durable
  vote_ = {vote_.term + 1, settings_.self};
  store_vote();
  end_sent_proposals();  // a refusal in the former term would be ignored
  ask_for_votes(false, is_handed_over);
}

void raft_core::ask_for_votes(bool is_trial, bool is_handed_over) {
  for (const log_id voter : log_.voters()) {
    if (voter != settings_.self) {
      send(voter, vote_request{log_.last_index(), log_.last_term(), is_trial, is_handed_over});
    }
  }
}

void raft_core::count_votes() {
  if (durable_write_ >= vote_write_) {
    votes_.insert(settings_.self);
  }
  if (is_majority(votes_)) {
    become_leader();
  }
}

// Learners reply, too: one may have become a voter without having received the entry.
void raft_core::reply_to(const raft_message& message, const vote_request& request) {
  const std::uint64_t term = request.is_trial ? message.term + 1 : message.term;
  const bool is_free = request.is_handed_over || !has_promised();
  if (is_free && !request.is_trial && term > vote_.term) {
    adopt_term(term);
  }
  const bool is_recent = std::pair(request.last_term, request.last_index) >=
                         std::pair(log_.last_term(), log_.last_index());
  const bool has_vote = request.is_trial
                            ? term > vote_.term
                            : term == vote_.term && (vote_.vote == 0 || vote_.vote == message.from);
  const bool is_granted = is_free && is_recent && has_vote;
  if (is_granted && !request.is_trial) {
    set_election_timer();
    if (vote_.vote == 0) {
      vote_.vote = message.from;
      store_vote();
    }
  }
  send(message.from, vote_reply{request.is_trial, is_granted});
}

void raft_core::take(const raft_message& message, const vote_reply& reply) {
  const role asking = reply.is_trial ? role::pre_candidate : role::candidate;
  if (role_ != asking || !reply.is_granted) {
    return;
  }
  votes_.insert(message.from);
  if (!reply.is_trial) {
    count_votes();
  } else if (is_majority(votes_)) {
    begin_election(false);
  }
}

void raft_core::take(const raft_message& /*message*/, const campaign_now& request) {
  if (role_ != role::leader && may_lead() && request.last_index == log_.last_index() &&
      request.last_term == log_.last_term()) {
    begin_election(true);
  }
}

void raft_core::adopt_term(std::uint64_t term) {
  CASTY_CHECK(term > vote_.term, "the term only grows");
  vote_ = {term, 0};
  store_vote();
  incoming_ = {};
  become_follower();
}

void raft_core::become_follower() {
  role_ = role::follower;
  leader_ = 0;
  is_resigning_ = false;
  planned_change_.reset();
  peers_.clear();
  end_sent_proposals();
  set_election_timer();
}

// Followers.

void raft_core::follow(log_id leader) {
  role_ = role::follower;
  contact_at_ = now_;
  set_election_timer();
  leader_ = leader;
}

void raft_core::reply_to(const raft_message& message, append_request& request) {
  if (message.term < vote_.term) {
    send(message.from, append_reply{false, 0, request.sent_at});  // the reply shows the newer term
    return;
  }
  const std::uint64_t previous = request.previous_index;
  if (role_ == role::leader || !is_well_formed(request, message.term) ||
      (previous == log_.saved().index && request.previous_term != log_.saved().term) ||
      contradicts_committed(request)) {
    return;  // no leader sends this
  }
  follow(message.from);
  leader_committed_ = request.committed;
  if (previous > log_.saved().index && log_.term_at(previous) != request.previous_term) {
    const bool is_missing = !log_.term_at(previous).has_value();
    const std::uint64_t next = is_missing ? log_.last_index() + 1 : log_.term_begin(previous);
    send(message.from, append_reply{false, next, request.sent_at});
    return;
  }
  const std::uint64_t match = std::max(add_entries(request), log_.saved().index);
  const std::uint64_t write = write_.entries.empty() ? log_.write_of(match) : next_write();
  send(message.from, append_reply{true, match, request.sent_at}, write);
  commit(std::min(request.committed, match));
}

bool raft_core::contradicts_committed(const append_request& request) const noexcept {
  return std::ranges::any_of(request.entries, [&](const entry& each) {
    return each.index <= committed_ && log_.term_at(each.index).value_or(each.term) != each.term;
  });
}

// Deletes only from the first entry whose term differs: a late request must not take away entries
// that came after it. Gives the last index of the request.
std::uint64_t raft_core::add_entries(append_request& request) {
  std::uint64_t index = request.previous_index;
  for (entry& each : request.entries) {
    index = each.index;
    if (index <= log_.saved().index || log_.term_at(index) == each.term) {
      continue;
    }
    if (index <= log_.last_index()) {
      CASTY_CHECK(index > committed_, "a committed entry is never replaced");
      log_.truncate_from(index);
      write_.truncate_from =
          write_.truncate_from == 0 ? index : std::min(write_.truncate_from, index);
    }
    write_.entries.push_back(each);
    log_.append(std::move(each), next_write());
  }
  return index;
}

void raft_core::reply_to(const raft_message& message, install_request& request) {
  if (message.term < vote_.term) {
    send(message.from, install_reply{request.index, 0, false, request.sent_at});
    return;
  }
  if (role_ == role::leader || !is_well_formed(request, message.term)) {
    return;  // no leader sends this
  }
  follow(message.from);
  leader_committed_ = request.index;
  if (request.index <= committed_) {
    send(message.from, install_reply{request.index, 0, true, request.sent_at},
         log_.write_of(request.index));
    return;
  }
  if (request.size > settings_.snapshot_bytes_max) {
    return;
  }
  if (incoming_.index != request.index || incoming_.term != message.term) {
    incoming_ = {request.index, message.term};
  }
  if (request.offset == incoming_.bytes.size()) {
    incoming_.bytes.insert(incoming_.bytes.end(), request.piece.begin(), request.piece.end());
  }
  if (incoming_.bytes.size() < request.size) {
    send(message.from,
         install_reply{request.index, incoming_.bytes.size(), false, request.sent_at});
  } else if (casty::detail::checksum(incoming_.bytes) != request.checksum) {
    incoming_ = {};
    send(message.from, install_reply{request.index, 0, false, request.sent_at});
  } else {
    restore({request.index, request.term, std::move(request.voters),
             std::make_shared<const std::vector<std::byte>>(std::move(incoming_.bytes))});
    incoming_ = {};
    send(message.from, install_reply{request.index, 0, true, request.sent_at}, next_write());
  }
}

void raft_core::restore(snapshot received) {
  CASTY_CHECK(received.index > committed_, "a snapshot takes back no committed entry");
  if (log_.term_at(received.index) != received.term) {
    write_.truncate_from = received.index + 1;
  }
  committed_ = received.index;
  delivered_ = received.index;
  write_.saved = received;
  output_.restore = received;
  log_.restore(std::move(received), next_write());
}

void raft_core::commit(std::uint64_t index) {
  CASTY_CHECK(index <= log_.last_index(), "only entries of the log are committed");
  for (committed_ = std::max(committed_, index); delivered_ < committed_;) {
    const entry& next = log_.at(++delivered_);
    if (next.kind != entry_kind::voters) {
      output_.committed.push_back(next);
    }
    if (next.kind == entry_kind::command && next.proposer == settings_.self) {
      end_proposal(next.request, outcome::applied);
    }
  }
}

// Output.

// No message shows a term before it is durable.
void raft_core::send(log_id to, decltype(raft_message::content) content, std::uint64_t send_after) {
  send_after = std::max(send_after, vote_write_);
  output_.messages.push_back({{settings_.self, to, vote_.term, std::move(content)},
                              send_after > durable_write_ ? send_after : 0});
}

void raft_core::store_vote() {
  write_.vote = vote_;
  vote_write_ = next_write();
}

void raft_core::finish_step() {
  send_proposals();
  if (role_ == role::leader && !write_.entries.empty()) {
    send_to_peers(false);
  }
  if (write_.empty()) {
    return;
  }
  write_.number = ++write_number_;
  open_writes_.emplace_back(write_number_, now_);
  output_.writes.push_back(std::exchange(write_, {}));
}

}  // namespace casty::consensus
