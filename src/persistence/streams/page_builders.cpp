#include "persistence/streams/page_builders.hpp"

#include <algorithm>

#include "persistence/admission.hpp"

namespace casty::streams {

namespace {

// How many events of a record are not above `previous`, if they are numbered from `base + 1`.
std::uint64_t events_up_to(std::uint64_t previous, std::uint64_t base) noexcept {
  return previous > base ? previous - base : 0;
}

}  // namespace

bool record_page_builder::add(record_ptr record, bool is_late) {
  bytes_ += bytes_of(*record);
  if ((is_late || bytes_ > bytes_max_) && !page_.records.empty()) {
    page_.end = page_.records.back()->index;
    page_.is_last = false;
    return false;
  }
  page_.records.push_back(std::move(record));
  return true;
}

bool entity_page_builder::add(const stream_record& record) {
  for (std::uint64_t at = events_up_to(previous_, record.number); at < record.values.size(); ++at) {
    const std::uint64_t sequence = record.number + at + 1;
    const bool follows = page_.events.empty() || sequence == page_.first + page_.events.size();
    if (!follows || page_.events.size() >= count_max_ ||
        !budget_.takes(record.values[at].bytes.size())) {
      return false;
    }
    page_.first = sequence - page_.events.size();
    page_.events.push_back(record.values[at]);
  }
  return page_.events.size() < count_max_;
}

bool event_page_builder::add(const stream_record& record, std::uint64_t deleted) {
  if (record.entity.starts_with(detail::claims_prefix)) {
    return true;
  }
  const std::uint64_t base = record.index - record.values.size();
  for (std::uint64_t at =
           std::max(events_up_to(previous_, base), events_up_to(deleted, record.number));
       at < record.values.size(); ++at) {
    if (page_.events.size() >= count_max_ || !budget_.takes(record.values[at].bytes.size())) {
      return false;
    }
    page_.events.push_back(
        {base + at + 1, record.entity, record.number + at + 1, record.values[at]});
  }
  return page_.events.size() < count_max_;
}

}  // namespace casty::streams
