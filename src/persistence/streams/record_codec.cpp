#include "persistence/streams/record_codec.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/check.hpp"
#include "persistence/commit_times.hpp"

namespace casty::streams {

namespace {

constexpr std::int64_t seconds_before_2020 = 1'577'836'800;

}  // namespace

// A record of events has its commit time in the place of `keep`. The number is 0 if the events were
// stored without a time.
std::uint32_t kind_fields::encode(const stream_record& record) noexcept {
  if (record.kind != record_kind::events || record.values.empty()) {
    return record.keep;
  }
  const commit_time& time = record.values.front().time;
  CASTY_CHECK(time == record.values.back().time, "the events of a record have the same time");
  const std::int64_t seconds = detail::seconds_of(time) - seconds_before_2020;
  return seconds > 0 && seconds <= UINT32_MAX ? static_cast<std::uint32_t>(seconds) : 0;
}

kind_fields kind_fields::decode(record_kind kind, std::uint32_t number) noexcept {
  if (kind != record_kind::events || number == 0) {
    return {.keep = number};
  }
  return {.time = detail::time_at(seconds_before_2020 + number)};
}

std::uint64_t read_up_to(wire::byte_reader& from, std::uint64_t limit) {
  const std::uint64_t number = from.read_varint();
  if (number > limit) {
    from.throw_bad("a number of a stream is too great");
  }
  return number;
}

std::uint32_t read_small_number(wire::byte_reader& from) {
  return static_cast<std::uint32_t>(read_up_to(from, UINT32_MAX));
}

bool is_possible(const stream_record& record) {
  const std::size_t values = record.values.size();
  if (record.kind == record_kind::events) {
    return values != 0 && values <= record.index && record.number <= UINT64_MAX - values;
  }
  return record.index != 0 && values == (record.kind == record_kind::snapshot ? 1U : 0U);
}

void record_encoder::append(wire::byte_buffer& to, const stream_record& record) {
  to.append_varint(static_cast<std::uint64_t>(record.kind));
  to.append_varint(record.index);
  to.append_varint(record.number);
  to.append_varint(kind_fields::encode(record));
  append_sized(to, record.entity);
  to.append_varint(record.values.size());
  for (const stored_value& each : record.values) {
    append_type(to, each.type);
    append_sized(to, each.bytes);
  }
}

bool record_encoder::add_type(const stored_type& type) {
  const bool is_new = std::ranges::find(types_, type) == types_.end();
  if (is_new) {
    types_.push_back(type);
  }
  return is_new;
}

// The number of the type. After the next unused number follows the label.
void record_encoder::append_type(wire::byte_buffer& to, const stored_type& type) {
  const auto known = std::ranges::find(types_, type);
  to.append_varint(static_cast<std::uint64_t>(known - types_.begin()));
  if (known == types_.end()) {
    append_sized(to, type.label().name);
    to.append_varint(type.label().version);
    append_sized(to, type.label().description);
    types_.push_back(type);
  }
}

record_ptr record_decoder::read(wire::byte_reader& from) {
  auto record = reused_record();
  const std::uint64_t kind = from.read_varint();
  if (kind > static_cast<std::uint64_t>(record_kind::deletion)) {
    from.throw_bad("an unknown kind of record");
  }
  record->kind = static_cast<record_kind>(kind);
  record->index = from.read_varint();
  record->number = from.read_varint();
  const kind_fields fields = kind_fields::decode(record->kind, read_small_number(from));
  record->keep = fields.keep;
  read_sized(from, record->entity);
  std::vector<stored_value>& values = record->values;
  const std::size_t count = from.read_count();
  while (values.size() > count) {
    values.pop_back();
  }
  for (std::size_t at = 0; at < count; ++at) {
    const stored_type type = read_type(from);
    if (at == values.size()) {
      values.push_back({type, {}});
    }
    values[at].type = type;
    values[at].time = fields.time;
    read_sized(from, values[at].bytes);
  }
  if (!is_possible(*record)) {
    from.throw_bad("a record whose numbers do not fit its kind");
  }
  return record;
}

void record_decoder::clear() noexcept {
  if (!types_.empty()) {
    types_.swap(former_types_);
    types_.clear();
  }
}

stored_type record_decoder::read_type(wire::byte_reader& from) {
  const std::uint64_t number = from.read_varint();
  if (number > types_.size()) {
    from.throw_bad("a record with an unknown type");
  }
  if (number == types_.size()) {
    read_sized(from, name_);
    const std::uint32_t version = read_small_number(from);
    read_sized(from, description_);
    const wire::type_label* const former =
        number < former_types_.size() ? &former_types_[number].label() : nullptr;
    const bool is_same = former != nullptr && former->name == name_ && former->version == version &&
                         former->description == description_;
    types_.push_back(is_same ? former_types_[number] : stored_type({name_, version, description_}));
  }
  return types_[number];
}

}  // namespace casty::streams
