#include "ddata/shard/shard_log.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/check.hpp"

namespace casty::ddata {

namespace {

// With one more batch, an event stays below the 8 MiB of a replicated write.
constexpr std::size_t write_bytes_max = std::size_t{4} << 20U;
// A small state gets a checkpoint after so many events or bytes.
constexpr std::uint64_t checkpoint_events = 1000;
constexpr std::size_t checkpoint_bytes = std::size_t{256} << 10U;

const stored_type& changes_type() {
  static const stored_type type({"casty.data", 1, "casty.data/1*"});
  return type;
}
const stored_type& part_type() {
  static const stored_type type({"casty.data_part", 1, "casty.data_part/1*"});
  return type;
}

stored_value event_of(const stored_type& type, const record& first, std::string_view rest = {}) {
  const std::string head = encoded(first);
  std::vector<std::byte> bytes(head.size() + rest.size());
  std::ranges::copy(bytes_of(rest), std::ranges::copy(bytes_of(head), bytes.begin()).out);
  return {type, std::move(bytes)};
}

}  // namespace

stored_value checkpoint_part(std::uint64_t number, bool is_last, std::string_view bytes) {
  return event_of(part_type(), {.number = number, .mark = is_last ? 1U : 0U, .value = bytes});
}

bool shard_log::replay(const stored_value& event, std::uint64_t sequence) {
  if (event.type != changes_type() && event.type != part_type()) {
    return false;
  }
  if (sequence != last_event_ + 1) {
    has_gaps_ = last_event_ != 0;
    is_restoring_ = true;
    restored_parts_ = 0;
  }
  const std::string_view bytes = text_of(event.bytes);
  record_reader reader(bytes);
  const record head = reader.next();
  if (is_restoring_) {
    replay_part(head, event.type == part_type());
  } else if (event.type == changes_type()) {
    state_->replay(bytes.substr(reader.last_bytes().size()), head.number);
  }
  ++stored_events_;
  stored_bytes_ += bytes.size();
  confirmed_ = last_event_ = sequence;
  return true;
}

void shard_log::replay_part(const record& part, bool is_part) {
  if (!is_part || part.number != restored_parts_) {
    has_gaps_ = true;
    restored_parts_ = 0;
    if (!is_part || part.number != 0) {
      return;
    }
  }
  if (restored_parts_++ == 0) {
    restored_.clear();
  }
  restored_.append(part.value);
  if (part.mark != 0) {
    is_restoring_ = false;
    const std::string saved = std::exchange(restored_, {});
    std::destroy_at(state_);  // it has the events before a gap
    std::construct_at(state_);
    state_->restore(saved);
    note_checkpoint(saved.size());
  }
}

void shard_log::end_replay(std::uint64_t epoch, bool accepts_gaps) {
  if (has_gaps() && !accepts_gaps) {
    throw error(
        errc::corrupt,
        "the events of a data shard have a gap, or the oldest ones are not a complete checkpoint");
  }
  std::string().swap(restored_);
  epoch_ = epoch;
}

std::string& shard_log::changes() {
  if (open_.size() >= write_bytes_max) {
    seal();
  }
  return open_;
}

void shard_log::add_event(stored_value event) {
  ++last_event_;
  ++stored_events_;
  stored_bytes_ += event.bytes.size();
  waiting_.push_back(std::move(event));
}

void shard_log::seal() {
  if (!open_.empty()) {
    add_event(event_of(changes_type(), {.number = epoch_}, open_));
    last_change_ = last_event_;
    open_.clear();
    if (open_.capacity() > checkpoint_bytes) {
      open_.shrink_to_fit();
    }
  }
}

// So a shard stores at most three times its state, and writes each byte at most twice on average.
bool shard_log::is_checkpoint_due() const noexcept {
  const std::size_t twice = 2 * (state_->data_bytes() + other_state_bytes_);
  return checkpoint_first_ == 0 && stored_bytes_ > twice &&
         (stored_bytes_ >= twice + checkpoint_bytes || stored_events_ >= checkpoint_events);
}

void shard_log::note_checkpoint(std::size_t bytes) noexcept {
  other_state_bytes_ = bytes - std::min(bytes, state_->data_bytes());
}

void shard_log::add_checkpoint() {
  if (last_event_ == 0) {  // a replay from event 1 skips all checkpoints
    add_event(event_of(changes_type(), {.number = epoch_}));
  }
  const std::string saved = state_->save();
  note_checkpoint(saved.size());
  stored_events_ = 0;
  stored_bytes_ = 0;
  checkpoint_first_ = last_event_ + 1;
  for (std::size_t at = 0; at < saved.size(); at += part_bytes) {
    add_event(checkpoint_part(at / part_bytes, at + part_bytes >= saved.size(),
                              std::string_view(saved).substr(at, part_bytes)));
  }
  checkpoint_last_ = last_event_;
}

void shard_log::drop_history() {
  seal();
  if (last_event_ != checkpoint_last_) {
    add_checkpoint();
    last_change_ = last_event_;
  }
}

std::vector<stored_value> shard_log::begin_write() {
  seal();
  if (is_checkpoint_due()) {
    add_checkpoint();
  }
  std::vector<stored_value> events;
  for (std::size_t bytes = 0; !waiting_.empty(); waiting_.pop_front()) {
    bytes += waiting_.front().bytes.size();
    if (bytes > write_bytes_max && !events.empty()) {
      break;
    }
    events.push_back(std::move(waiting_.front()));
  }
  in_flight_ = events.size();
  return events;
}

std::uint64_t shard_log::end_write() noexcept {
  confirmed_ += std::exchange(in_flight_, 0);
  CASTY_CHECK(confirmed_ <= last_event_, "a data shard confirms only events that it has added");
  if (checkpoint_first_ == 0 || confirmed_ < checkpoint_last_) {
    return 0;
  }
  return std::exchange(checkpoint_first_, 0) - 1;
}

}  // namespace casty::ddata
