#include "consensus/raft_driver.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "consensus/raft_codec.hpp"
#include "core/check.hpp"

namespace casty::consensus {

namespace {

constexpr duration failed_disk_pause = duration::seconds(1);
// While the disk stores nothing, each leader heartbeat adds a reply.
constexpr std::size_t waiting_messages_max = 4096;

raft_settings settings_of(raft_settings settings, const log_identity& identity) {
  settings.self = identity.id;
  return settings;
}

}  // namespace

raft_driver::raft_driver(const raft_settings& settings, const stored_log& stored,
                         raft_storage& storage, raft_host& host, agreed_log_events& events)
    : cluster_id_(stored.identity.cluster_id),
      snapshot_bytes_max_(settings.snapshot_bytes_max),
      core_(settings_of(settings, stored.identity), host.now(), stored.state),
      storage_(storage),
      host_(host),
      events_(events),
      last_request_(std::uint64_t{stored.state.restarts} << 32U) {}

void raft_driver::start(bool is_first_founder) {
  is_first_founder ? step(campaign{}) : step(tick{});
}

// The host's timer stays where it is when the deadline moves away, as it does with each heartbeat.
void raft_driver::wake() {
  wake_at_ = duration::max();
  if (host_.now() >= write_again_at_) {
    write_again_at_ = duration::max();
    begin_write();
  }
  if (host_.now() >= core_.next_deadline()) {
    step(tick{});
  } else {
    set_timer();
  }
}

void raft_driver::set_timer() {
  const duration deadline = std::min(core_.next_deadline(), write_again_at_);
  if (deadline < wake_at_) {
    wake_at_ = deadline;
    host_.wake_at(deadline);
  }
}

void raft_driver::receive(byte_view message) {
  received_message received = read_message(message);
  if (received.cluster_id != cluster_id_ || received.message.to != core_.self()) {
    return;
  }
  if (const auto* forwarded = std::get_if<forwarded_command>(&received.message.content)) {
    events_.check(received.message.from, *forwarded->data);
  }
  step(message_received{std::move(received.message)});
}

void raft_driver::step(raft_event event) {
  waiting_events_.push_back(std::move(event));
  if (is_stepping_) {
    return;
  }
  is_stepping_ = true;
  while (!waiting_events_.empty()) {
    raft_event next = std::move(waiting_events_.front());
    waiting_events_.pop_front();
    if (const auto* written = std::get_if<write_done>(&next)) {
      send_waiting_messages(written->number);
    }
    const bool has_failed = std::holds_alternative<write_failed>(next);
    core_.step(host_.now(), std::move(next));
    handle_outputs();
    if (has_failed) {
      events_.failed(*failure_);
    }
  }
  is_stepping_ = false;
  set_timer();
}

// Entries that wait for the disk share one sync.
void raft_driver::add_write(storage_write added) {
  if (writes_.size() > 1 && !added.vote && !added.saved && added.truncate_from == 0) {
    storage_write& last = writes_.back();
    last.number = added.number;
    last.entries.insert(last.entries.end(), added.entries.begin(), added.entries.end());
    return;
  }
  writes_.push_back(std::move(added));
  if (writes_.size() == 1) {
    begin_write();
  }
}

void raft_driver::begin_write() {
  const std::uint64_t number = writes_.front().number;
  storage_.write(writes_.front(),
                 [this, number](const error* failure) { finish_write(number, failure); });
}

void raft_driver::finish_write(std::uint64_t number, const error* failure) {
  CASTY_CHECK(!writes_.empty() && writes_.front().number == number, "writes end in their order");
  disk_failure_.reset();
  if (failure != nullptr && failure->code() != errc::corrupt) {
    disk_failure_ = *failure;
    write_again_at_ = host_.now() + failed_disk_pause;
    set_timer();
  } else if (failure != nullptr) {
    failure_ = *failure;
    waiting_messages_.clear();
    step(write_failed{});
  } else {
    writes_.pop_front();
    if (!writes_.empty()) {
      begin_write();
    }
    step(write_done{number});
  }
}

// The lease ends before a message can show it, and begins after the events that it depends on.
void raft_driver::handle_outputs() {
  raft_output output = core_.take_output();
  const leadership present = core_.current_leadership();
  leadership_ = {present.term, present.leader,
                 std::min(present.acts_until, leadership_.acts_until)};
  for (storage_write& each : output.writes) {
    add_write(std::move(each));
  }
  for (outgoing_message& each : output.messages) {
    each.send_after == 0 ? send(each.message) : waiting_messages_.push_back(std::move(each));
  }
  while (waiting_messages_.size() > waiting_messages_max) {
    waiting_messages_.pop_front();
  }
  if (output.restore) {
    events_.restore(output.restore->index, *output.restore->state);
  }
  for (const entry& each : output.committed) {
    report_committed(each);
  }
  for (const proposal_outcome& each : output.outcomes) {
    const auto found = proposals_.find(each.request);
    CASTY_CHECK(found != proposals_.end(), "a proposal has one outcome");
    const std::function<void(outcome)> done = std::move(found->second);
    proposals_.erase(found);
    done(each.result);
  }
  leadership_ = present;
}

void raft_driver::report_committed(const entry& committed) {
  if (committed.kind == entry_kind::term_start) {
    events_.term_started(committed.index, committed.term, committed.proposer);
    return;
  }
  events_.committed(committed.index, *committed.data);
}

void raft_driver::send_waiting_messages(std::uint64_t durable) {
  std::erase_if(waiting_messages_, [&](const outgoing_message& each) {
    const bool is_ready = each.send_after <= durable;
    if (is_ready) {
      send(each.message);
    }
    return is_ready;
  });
}

void raft_driver::send(const raft_message& message) {
  const bool is_bulk = std::holds_alternative<install_request>(message.content);
  encoded_.clear();
  write_message(encoded_, cluster_id_, message);
  host_.send(message.to, is_bulk ? message_lane::bulk : message_lane::control, encoded_.view());
}

void raft_driver::propose(shared_bytes command, std::optional<std::uint64_t> term,
                          std::function<void(outcome)> done) {
  const std::uint64_t request = ++last_request_;
  proposals_.emplace(request, std::move(done));
  step(consensus::propose{request, std::move(command), term});
}

void raft_driver::resign() { step(consensus::resign{}); }

void raft_driver::save_snapshot(std::uint64_t index, shared_bytes state) {
  if (state->size() > snapshot_bytes_max_) {
    throw error(errc::too_large, "the cluster state has " + std::to_string(state->size()) +
                                     " bytes; the agreed log stores at most " +
                                     std::to_string(snapshot_bytes_max_));
  }
  step(snapshot_saved{index, std::move(state)});
}

// Only the last list counts. After a restart, one step commits many admissions.
void raft_driver::set_members(std::vector<log_member> members) {
  std::erase_if(waiting_events_, [](const raft_event& each) {
    return std::holds_alternative<members_changed>(each);
  });
  step(members_changed{std::move(members)});
}

}  // namespace casty::consensus
