#include "casty/wire/detail/object_tracker.hpp"

#include <algorithm>
#include <array>
#include <span>

#include <cereal/details/helpers.hpp>

namespace casty::wire::detail {

namespace {

// Precedes the first data that `finish` writes. Values that release 0.5 has stored lack such data,
// under the same schema. These bytes cannot be taken for a length, a struct or a bool, because each
// has its high bit set. The marker is long, so that it extends beyond the numbers that may follow.
constexpr auto deferment_marker = [] {
  std::array<unsigned char, 64> bytes{};
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    bytes[at] = static_cast<unsigned char>(0x80U | (at * at * 29 + at * 14 + 0x5D));
  }
  return bytes;
}();

bool skip_deferment_marker(byte_reader& from) {
  byte_reader ahead = from;
  for (const unsigned char expected : deferment_marker) {
    if (ahead.left() == 0 || ahead.read_number<unsigned char>() != expected) {
      return false;
    }
  }
  from = ahead;
  return true;
}

}  // namespace

void object_tracker::defer(std::function<void()> process, std::function<void()> repeat) {
  deferments_.push_back({.process = std::move(process), .repeat = std::move(repeat)});
}

bool object_tracker::add_base(std::size_t type_hash, const void* address) {
  const auto [added, is_new] = bases_.emplace(type_hash, reinterpret_cast<std::uintptr_t>(address));
  if (is_new) {
    base_order_.push_back(*added);
  }
  return is_new;
}

void object_tracker::hold(position start, held_by pointer) noexcept {
  for (deferment& each : std::span(deferments_).subspan(start.deferments)) {
    each.owner = std::max(each.owner, pointer);
  }
}

void object_tracker::expire_each(position start, held_by owner_max) noexcept {
  for (deferment& each : std::span(deferments_).subspan(start.deferments)) {
    each.has_expired = each.has_expired || each.owner <= owner_max;
    each.is_destroyed = each.is_destroyed || owner_max == held_by::shared_pointer;
  }
  for (; base_order_.size() > start.bases; base_order_.pop_back()) {
    bases_.erase(base_order_.back());
  }
}

void object_tracker::process_all() {
  for (std::size_t at = 0, count = deferments_.size(); at < count; ++at) {
    if (!deferments_[at].is_done || !deferments_[at].is_destroyed) {
      process(at);
    }
  }
}

void object_tracker::finish(position start, byte_buffer& to) {
  if (has_pending(start)) {
    if (!std::exchange(has_marker_, true)) {
      to.append(deferment_marker.data(), deferment_marker.size());
    }
    process_pending(start);
  }
}

void object_tracker::finish(position start, byte_reader& from) {
  if (has_pending(start) && (has_marker_ || skip_deferment_marker(from))) {
    has_marker_ = true;
    process_pending(start);
  }
}

bool object_tracker::has_pending(position start) const noexcept {
  return !std::ranges::all_of(std::span(deferments_).subspan(start.deferments),
                              &deferment::is_done);
}

void object_tracker::process_pending(position start) {
  for (std::size_t at = start.deferments; at < deferments_.size(); ++at) {
    if (!deferments_[at].is_done) {
      process(at);
    }
  }
}

void object_tracker::process(std::size_t at) {
  const deferment data = deferments_[at];  // a copy, because deferred data may defer more
  deferments_[at].is_done = true;
  const bool repeats = (data.is_done || data.is_repetition) && data.repeat != nullptr;
  if (data.is_destroyed || (data.has_expired && !repeats)) {
    throw cereal::Exception(
        "cereal::defer is used in an object that is moved while it is read, such as an element of "
        "a map; hold that object in a std::shared_ptr, or remove cereal::defer");
  }
  const position start = now();
  if (repeats) {
    data.repeat();
    expire(start, held_by::unique_pointer);
  } else {
    data.process();
  }
  for (deferment& each : std::span(deferments_).subspan(start.deferments)) {
    each.is_repetition = each.is_repetition || repeats;
  }
}

}  // namespace casty::wire::detail
