#include "persistence/detail/key_table.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/check.hpp"
#include "core/mix_bits.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t unindexed_keys_max = 8;
constexpr std::size_t allocator_overhead_bytes = 16;  // a header, and the average padding

}  // namespace

key_table::packed_reply::packed_reply(std::span<const std::byte> bytes) {
  if (bytes.size() <= content_.size()) {
    std::ranges::copy(bytes, content_.begin());
    size_ = static_cast<std::uint8_t>(bytes.size());
    return;
  }
  const block owned{new std::byte[bytes.size()], bytes.size()};
  std::memcpy(owned.data, bytes.data(), bytes.size());
  std::memcpy(content_.data(), &owned, sizeof(owned));
  size_ = in_block;
}

key_table::packed_reply::packed_reply(packed_reply&& other) noexcept
    : content_(other.content_), size_(std::exchange(other.size_, 0)) {}

key_table::packed_reply& key_table::packed_reply::operator=(packed_reply&& other) noexcept {
  std::swap(content_, other.content_);
  std::swap(size_, other.size_);
  return *this;
}

key_table::packed_reply::~packed_reply() {
  if (size_ == in_block) {
    block owned{};
    std::memcpy(&owned, content_.data(), sizeof(owned));
    delete[] owned.data;
  }
}

std::span<const std::byte> key_table::packed_reply::view() const noexcept {
  if (size_ != in_block) {
    return {content_.data(), size_};
  }
  block owned{};
  std::memcpy(&owned, content_.data(), sizeof(owned));
  return {owned.data, owned.size};
}

std::size_t key_table::packed_reply::heap_bytes() const noexcept {
  return size_ == in_block ? view().size() + allocator_overhead_bytes : 0;
}

std::size_t key_table::cell_of(const key_hash& key) const noexcept {
  std::size_t at = mix_bits(mix_bits(key.high ^ seed_) + key.low) % index_.size();
  while (index_[at] != none && slots_[index_[at]].key != key) {
    at = at + 1 == index_.size() ? 0 : at + 1;
  }
  return at;
}

std::uint32_t key_table::position_of(const key_hash& key) const noexcept {
  if (index_.empty()) {
    for (std::uint32_t at = 0; at < slots_.size(); ++at) {
      if (slots_[at].kind != none && slots_[at].key == key) {
        return at;
      }
    }
    return none;
  }
  const std::uint32_t position = index_[cell_of(key)];
  return position == none || slots_[position].kind == none ? none : position;
}

key_entry key_table::entry_of(const slot& live) const noexcept {
  return {live.key, live.time, live.fields, kinds_[live.kind], live.reply.view()};
}

key_usage& key_table::usage_of(const slot& live) noexcept {
  return kinds_[live.kind].budget == key_budget::reads ? reads_ : writes_;
}

std::optional<key_entry> key_table::find(const key_hash& key) const noexcept {
  const std::uint32_t position = position_of(key);
  return position == none ? std::nullopt : std::optional(entry_of(slots_[position]));
}

// An entity has about one kind for each request of its protocol.
std::uint32_t key_table::number_of(const key_kind& kind) {
  const auto number = static_cast<std::uint32_t>(std::ranges::find(kinds_, kind) - kinds_.begin());
  if (number == kinds_.size()) {
    kinds_.push_back(kind);
  }
  return number;
}

// All allocations come first, so that a failed one loses no key.
void key_table::put(const key_entry& entry) {
  slot added{entry.key, entry.time, entry.fields, none, packed_reply(entry.reply)};
  std::uint32_t known = position_of(entry.key);
  const bool stays = known != none && slots_[known].time == entry.time;
  if (!stays && slots_.size() == slots_.capacity()) {
    rebuild(size() + 1);
    known = position_of(entry.key);
  }
  added.kind = number_of(entry.kind);

  if (known != none) {
    remove(slots_[known]);
  }
  ++usage_of(added).keys;
  usage_of(added).reply_bytes += entry.reply.size();
  block_bytes_ += added.reply.heap_bytes();
  if (stays) {
    slots_[known] = std::move(added);
  } else {
    append(std::move(added));
  }
}

void key_table::append(slot&& added) {
  CASTY_CHECK(slots_.size() < std::min<std::size_t>(slots_.capacity(), none),
              "the array of keys grows only together with its index");
  if (!index_.empty()) {
    index_[cell_of(added.key)] = static_cast<std::uint32_t>(slots_.size());
  }
  slots_.push_back(std::move(added));
}

void key_table::remove(slot& live) noexcept {
  --usage_of(live).keys;
  usage_of(live).reply_bytes -= live.reply.view().size();
  block_bytes_ -= live.reply.heap_bytes();
  live.reply = {};
  live.kind = none;
}

void key_table::drop_before(wall_ms time) {
  for (; oldest_ < slots_.size(); ++oldest_) {
    if (slot& each = slots_[oldest_]; each.kind != none) {
      if (each.time >= time) {
        break;
      }
      remove(each);
    }
  }
  if (2 * size() < slots_.capacity()) {
    rebuild(size());
  }
}

std::optional<wall_ms> key_table::oldest_time(key_budget budget) const noexcept {
  constexpr std::size_t searched_max = 4096;  // a refusal must stay cheap
  for (std::size_t at = oldest_; at < slots_.size(); ++at) {
    const slot& each = slots_[at];
    if (each.kind != none && (kinds_[each.kind].budget == budget || at - oldest_ >= searched_max)) {
      return each.time;
    }
  }
  return std::nullopt;
}

// It also drops the kinds that no key has any more, and merges those that an erasure made equal.
void key_table::rebuild(std::size_t keys) {
  key_table next(seed_);
  next.slots_ = block_array<slot>(keys + (keys / 10));
  if (const std::size_t capacity = next.slots_.capacity(); capacity > unindexed_keys_max) {
    next.index_.assign(capacity + ((capacity + 1) / 2), none);
  }
  next.kinds_.reserve(keys == 0 ? 0 : kinds_.size());
  std::vector<std::uint32_t> new_numbers(kinds_.size(), none);

  for (std::size_t at = 0; at < slots_.size(); ++at) {
    slot& each = slots_[at];
    if (each.kind != none) {
      std::uint32_t& number = new_numbers[each.kind];
      if (number == none) {
        number = next.number_of(kinds_[each.kind]);
      }
      each.kind = number;
      next.append(std::move(each));
    }
  }
  slots_ = std::move(next.slots_);
  index_ = std::move(next.index_);
  kinds_ = std::move(next.kinds_);
  oldest_ = 0;
  CASTY_CHECK(slots_.size() == size(), "each key has one slot, and counts toward one budget");
}

void key_table::erase_contents() noexcept {
  for (std::size_t at = 0; at < slots_.size(); ++at) {
    slot& each = slots_[at];
    each.fields = 0;
    each.reply = {};
  }
  for (key_kind& each : kinds_) {
    each = {.budget = each.budget};
  }
  writes_.reply_bytes = 0;
  reads_.reply_bytes = 0;
  block_bytes_ = 0;
}

void key_table::for_each(const std::function<void(const key_entry&)>& visit) const {
  for (std::size_t at = 0; at < slots_.size(); ++at) {
    const slot& each = slots_[at];
    if (each.kind != none) {
      visit(entry_of(each));
    }
  }
}

std::size_t key_table::heap_bytes() const noexcept {
  return slots_.heap_bytes() + (index_.capacity() * sizeof(std::uint32_t)) +
         (kinds_.capacity() * sizeof(key_kind)) + block_bytes_;
}

std::size_t key_table::longest_probe() const noexcept {
  std::size_t longest = 0;
  std::size_t run = 0;
  for (std::size_t at = 0; at < 2 * index_.size(); ++at) {  // a run may wrap around
    run = index_[at % index_.size()] == none ? 0 : run + 1;
    longest = std::max(longest, run);
  }
  return longest;
}

}  // namespace casty::detail
