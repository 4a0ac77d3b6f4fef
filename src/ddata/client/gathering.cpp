#include "ddata/client/gathering.hpp"

#include <utility>

namespace casty::ddata {

namespace {

constexpr std::uint64_t page_entries_max = 1000;
constexpr std::size_t page_bytes_max = std::size_t{1} << 20U;

}  // namespace

void gathering::begin(operation&& whole, batch_lanes& lanes) {
  reply_ = std::move(whole.reply);
  if (whole.code == op_code::page) {
    continue_page(std::move(whole), lanes);
    return;
  }
  // An earlier definition may have had more parts.
  missing_ = whole.code == op_code::destroy ? lanes.size() : whole.target->parts;
  for (std::uint32_t part = 0; part < missing_; ++part) {
    lanes.add({.target = whole.target,
               .code = whole.code,
               .is_late = whole.is_late,
               .shard = whole.target->shard_of_part(part),
               .bytes = whole.bytes,
               .deadline = whole.deadline,
               .whole = whole.whole});
  }
}

void gathering::continue_page(operation&& part, batch_lanes& lanes) {
  const structure& target = *part.target;
  cursor_.is_at_end_ = cursor_.is_at_end_ || cursor_.part_ >= target.parts;
  if (cursor_.is_at_end_ || sum_ >= page_entries_max || entries_.size() >= page_bytes_max) {
    reply_.give({.label = target.values == nullptr ? nullptr : target.values->label,
                 .value = bytes_of(entries_),
                 .next = &cursor_});
    return;
  }
  part.shard = target.shard_of_part(cursor_.part_);
  part.bytes =
      page_fields{page_entries_max - sum_, page_bytes_max - entries_.size(), cursor_.last_key_}
          .bytes();
  lanes.add(std::move(part));
}

void gathering::receive(operation&& part, const record& reply, batch_lanes& lanes) {
  if (!reply_.is_open()) {
    return;
  }
  if (part.code != op_code::page) {
    sum_ += reply.number;
    if (--missing_ == 0) {
      reply_.give({.number = sum_});
    }
    return;
  }
  std::string_view last_key;
  for (record_reader reader(reply.value); !reader.is_at_end(); ++sum_) {
    last_key = reader.next().key;
  }
  entries_ += reply.value;
  if (reply.number == 0) {
    ++cursor_.part_;
    cursor_.last_key_.reset();
  } else {
    cursor_.last_key_ = last_key;
  }
  continue_page(std::move(part), lanes);
}

}  // namespace casty::ddata
