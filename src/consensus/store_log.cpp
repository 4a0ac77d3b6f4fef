#include "consensus/store_log.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace casty::consensus {

namespace {

constexpr std::size_t stored_state_bytes_max = std::size_t{32} << 20U;

duration part_of_lease(const store_timing& timing, std::int64_t parts) noexcept {
  return duration::nanoseconds(timing.lease.count() / parts);
}

}  // namespace

store_log::store_log(store_log_settings settings, store_log_host& host, agreed_log_events& events)
    : settings_(std::move(settings)),
      host_(host),
      events_(events),
      reader_(events),
      election_(settings_.id, settings_.timing) {}

void store_log::wake() { advance(); }

void store_log::read_now() {
  is_behind_ = true;
  advance();
}

void store_log::propose(shared_bytes command, std::optional<std::uint64_t> term,
                        std::function<void(outcome)> done) {
  if (command->size() > command_bytes_max) {
    done(outcome::refused);
    return;
  }
  proposals_.push_back({std::move(command), term, std::move(done), ++last_serial_});
  advance();
}

void store_log::resign() {
  if (election_.leads(host_.now())) {
    election_.resign(host_.now());
    is_resigning_ = true;
    advance();
  }
}

void store_log::save_snapshot(std::uint64_t index, shared_bytes state) {
  if (state->size() > stored_state_bytes_max) {
    throw error(errc::too_large, "the state of the cluster has " + std::to_string(state->size()) +
                                     " bytes; the limit is 32 MiB");
  }
  if (index == position().index && index > snapshot_index_) {
    snapshot_index_ = index;
    snapshot_ = {index, encode_snapshot(position(), *state)};
    advance();
  }
}

void store_log::set_members(std::vector<log_member> members) {
  election_.set_members(std::move(members));
  advance();
}

// Outcomes may cause proposals, which the loop of the outer call then finds.
void store_log::advance() {
  if (election_.should_resign(host_.now())) {
    election_.resign(host_.now());
    is_resigning_ = true;
  }
  update_leadership();
  if (request_ || has_ended_ || is_advancing_) {
    return;
  }
  is_advancing_ = true;
  refuse_outdated();
  is_advancing_ = false;
  const duration now = host_.now();
  request_ = now < retry_at_ ? std::nullopt : next_request(now);
  if (request_) {
    sent_at_ = now;
    host_.send(*request_);
  } else {
    host_.wake_at(next_deadline(now));
  }
}

void store_log::refuse_outdated() {
  while (!proposals_.empty() && proposals_.front().term &&
         (proposals_.front().term != position().term || !election_.leads(host_.now()))) {
    finish_first(proposals_.front().sent_as > position().index ? outcome::unknown
                                                               : outcome::refused);
  }
}

// A slow store must not be kept busy with renewals alone.
std::optional<store_request> store_log::next_request(duration now) {
  const bool is_renewal_due = election_.leads(now) && now >= election_.renews_at();
  if (!std::exchange(has_just_renewed_, false) && is_renewal_due) {
    has_just_renewed_ = true;
    return renew_lead{.lead = lead_, .beat = lead_ + ++last_serial_};
  }
  if (std::optional<store_request> write = is_behind_ ? std::nullopt : next_write(now)) {
    return write;
  }
  if (std::exchange(is_behind_, false) || now >= read_at_) {
    return read_log{.previous = position().index};
  }
  return std::nullopt;
}

std::optional<store_request> store_log::next_write(duration now) {
  using kind = store_entry::kind;
  const log_id leader = position().leader;
  if (is_resigning_) {
    return make_append(kind::resignation, ++last_serial_);
  }
  if (!election_.leads(now) && now >= election_.stands_at(leader)) {
    return make_append(kind::term_start, ++last_serial_,
                       election_.is_member() ? byte_view() : byte_view(settings_.description));
  }
  if (now >= election_.complains_at(now, leader)) {
    return make_append(kind::complaint, ++last_serial_);
  }
  if (snapshot_ && election_.leads(now)) {
    const std::uint64_t index = snapshot_->index;
    return store_snapshot{.expected_hash = position().hash,
                          .snapshot = snapshot_->bytes,
                          .delete_to = index - std::min(index, settings_.kept_entries)};
  }
  if (proposals_.empty()) {
    return std::nullopt;
  }
  open_proposal& first = proposals_.front();
  first.sent_as = position().index + 1;
  return make_append(kind::command, first.serial, *first.command);
}

duration store_log::next_deadline(duration now) const noexcept {
  if (now < retry_at_) {
    return retry_at_;
  }
  return std::min(read_at_, election_.leads(now) ? election_.renews_at()
                                                 : election_.stands_at(position().leader));
}

append_entry store_log::make_append(store_entry::kind type, std::uint64_t serial,
                                    byte_view data) const {
  shared_bytes entry = encode_entry({type, settings_.id, serial, position().hash, data});
  const std::uint64_t hash = hash_of_entry(*entry);
  return {.expected = {settings_.cluster_id, position().index, position().hash, election_.beat()},
          .entry = std::move(entry),
          .hash = hash,
          .starts_term = type == store_entry::kind::term_start};
}

// The request stays open meanwhile, so that the events cause no other one.
void store_log::receive(const store_reply& reply) {
  if (!request_ || has_ended_) {
    return;
  }
  const duration now = host_.now();
  if (!reply.failure.empty()) {
    election_.store_failed();
    is_behind_ = true;
    has_just_renewed_ = false;
    retry_at_ = now + part_of_lease(settings_.timing, election_.leads(now) ? 16 : 4);
    // A snapshot that the store cannot take must not block the commands.
    if (std::holds_alternative<store_snapshot>(*request_)) {
      snapshot_.reset();
    }
  } else {
    election_.store_replied(now, reply.server);
    try {
      std::visit([&](const auto& request) { take(request, reply); }, *request_);
    } catch (const error& failed) {
      has_ended_ = true;
      election_.resign(now);
      events_.failed(failed);
    }
  }
  request_.reset();
  advance();
}

void store_log::take(const read_log& /*request*/, const store_reply& reply) {
  const duration now = host_.now();
  if (reply.head.cluster_id != settings_.cluster_id || reader_.is_contradicted_by(reply)) {
    has_ended_ = true;
    election_.resign(now);
    host_.log_lost();
    return;
  }
  election_.beat_seen(now, reply.head.beat);
  if (reply.snapshot != nullptr) {
    election_.leader_changed(now);
    is_resigning_ = false;
    snapshot_.reset();
    const std::uint64_t applied = position().index;
    reader_.restore(*reply.snapshot);
    snapshot_index_ = position().index;
    if (!proposals_.empty() && proposals_.front().sent_as > applied) {
      finish_first(outcome::unknown);
    }
  }
  for (const shared_bytes& each : reply.entries) {
    apply(*each);
  }
  is_behind_ = is_behind_ || position().index < reply.head.last;
  read_at_ = now + part_of_lease(settings_.timing, 8);
  if (!reply.entries.empty() && election_.leads(now)) {
    host_.announce_entries();
  }
}

void store_log::take(const append_entry& request, const store_reply& reply) {
  if (!reply.is_written) {
    is_behind_ = true;
    return;
  }
  apply(*request.entry);
  if (request.starts_term) {
    lead_ = request.hash;
    election_.won(host_.now(), sent_at_);
  }
  update_leadership();
  host_.announce_entries();
}

void store_log::take(const renew_lead& /*request*/, const store_reply& reply) {
  if (reply.is_written) {
    election_.renewed(host_.now(), sent_at_);
  } else {
    election_.resign(host_.now());
    is_behind_ = true;
  }
}

void store_log::take(const store_snapshot& request, const store_reply& reply) {
  if (!reply.is_written) {
    is_behind_ = true;
  } else if (snapshot_ && snapshot_->bytes == request.snapshot) {
    snapshot_.reset();
  }
}

void store_log::apply(byte_view bytes) {
  const store_entry entry = reader_.apply(bytes);
  const duration now = host_.now();
  const bool is_own = entry.author == settings_.id;
  switch (entry.type) {
    case store_entry::kind::command:
      if (is_own && !proposals_.empty() && proposals_.front().serial == entry.serial) {
        finish_first(outcome::applied);
      }
      break;
    case store_entry::kind::term_start:
    case store_entry::kind::resignation:
      election_.leader_changed(now);
      is_resigning_ = false;
      break;
    case store_entry::kind::complaint:
      election_.complaint_received(now, entry.author);
      if (is_own) {
        election_.complained(now);
      }
      break;
  }
}

void store_log::finish_first(outcome result) {
  const std::function<void(outcome)> done = std::move(proposals_.front().done);
  proposals_.pop_front();
  done(result);
}

// A leader whose lease has ended needs a new term, so it counts as none.
void store_log::update_leadership() {
  const bool is_own = position().leader == settings_.id;
  const bool acts = is_own && election_.leads(host_.now());
  leadership_ = {.term = position().term,
                 .leader = is_own && !acts ? 0 : position().leader,
                 .acts_until = acts ? election_.acts_until() : duration()};
}

}  // namespace casty::consensus
