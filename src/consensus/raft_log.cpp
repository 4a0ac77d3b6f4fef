#include "consensus/raft_log.hpp"

#include <algorithm>
#include <utility>

#include "core/check.hpp"

namespace casty::consensus {

namespace {

// The approximate size of an entry on the disk and in a message.
std::size_t bytes_of(const entry& counted) noexcept {
  constexpr std::size_t head = 40;
  return head + (counted.data == nullptr ? 0 : counted.data->size()) +
         counted.voters.size() * sizeof(log_id);
}

}  // namespace

raft_log::raft_log(const stored_state& state)
    : saved_(state.saved), base_index_(state.saved.index), base_term_(state.saved.term) {
  for (const entry& each : state.entries) {
    append(each, 0);
  }
}

std::optional<std::uint64_t> raft_log::term_at(std::uint64_t index) const noexcept {
  if (has(index)) {
    return stored_at(index).content.term;
  }
  if (index == base_index_) {
    return base_term_;
  }
  return std::nullopt;
}

std::uint64_t raft_log::term_begin(std::uint64_t index) const noexcept {
  const std::uint64_t term = stored_at(index).content.term;
  while (index - 1 > base_index_ && stored_at(index - 1).content.term == term) {
    --index;
  }
  return index;
}

std::size_t raft_log::bytes_up_to(std::uint64_t index) const noexcept {
  if (entries_.empty()) {
    return 0;
  }
  if (index <= base_index_) {
    return entries_.front().bytes_before;
  }
  const stored& last = stored_at(std::min(index, last_index()));
  return last.bytes_before + bytes_of(last.content);
}

std::size_t raft_log::bytes_between(std::uint64_t index, std::uint64_t last) const noexcept {
  return bytes_up_to(std::max(index, last)) - bytes_up_to(index);
}

std::vector<entry> raft_log::entries_from(std::uint64_t index, std::size_t bytes_max) const {
  std::vector<entry> found;
  for (std::size_t bytes = 0; index <= last_index(); ++index) {
    bytes += bytes_of(at(index));
    if (!found.empty() && bytes > bytes_max) {
      break;
    }
    found.push_back(at(index));
  }
  return found;
}

void raft_log::append(entry added, std::uint64_t write) {
  CASTY_CHECK(added.index == last_index() + 1, "the log has no gap");
  if (added.kind == entry_kind::voters) {
    voter_changes_.push_back(added.index);
  }
  const std::size_t bytes = bytes_up_to(last_index());
  entries_.push_back({std::move(added), write, bytes});
}

void raft_log::truncate_from(std::uint64_t index) {
  while (last_index() >= index) {
    entries_.pop_back();
  }
  while (!voter_changes_.empty() && voter_changes_.back() >= index) {
    voter_changes_.pop_back();
  }
}

std::uint64_t raft_log::durable_index(std::uint64_t durable) const noexcept {
  // Writes of entries grow with their indexes: an overwritten entry takes all later ones along.
  const auto end = std::partition_point(entries_.begin(), entries_.end(),
                                        [&](const stored& each) { return each.write <= durable; });
  return base_index_ + static_cast<std::uint64_t>(end - entries_.begin());
}

std::uint64_t raft_log::write_of(std::uint64_t index) const noexcept {
  return has(index) ? stored_at(index).write : base_write_;
}

const log_ids& raft_log::voters_at(std::uint64_t index) const noexcept {
  const auto next = std::upper_bound(voter_changes_.begin(), voter_changes_.end(), index);
  return next == voter_changes_.begin() ? saved_.voters : at(*(next - 1)).voters;
}

std::uint64_t raft_log::voters_index() const noexcept {
  return voter_changes_.empty() ? 0 : voter_changes_.back();
}

void raft_log::save(snapshot made, std::uint64_t kept) {
  const std::uint64_t base = made.index > kept ? made.index - kept : 0;
  saved_ = std::move(made);
  std::erase_if(voter_changes_, [&](std::uint64_t each) { return each <= saved_.index; });
  while (base_index_ < base) {
    base_term_ = entries_.front().content.term;
    base_write_ = entries_.front().write;
    ++base_index_;
    entries_.pop_front();
  }
}

void raft_log::restore(snapshot received, std::uint64_t write) {
  if (term_at(received.index) == received.term) {
    save(std::move(received), 0);
    return;
  }
  entries_.clear();
  voter_changes_.clear();
  base_index_ = received.index;
  base_term_ = received.term;
  base_write_ = write;
  saved_ = std::move(received);
}

}  // namespace casty::consensus
