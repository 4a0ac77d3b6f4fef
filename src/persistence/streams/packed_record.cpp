#include "persistence/streams/packed_record.hpp"

#include <algorithm>
#include <cstring>

#include "persistence/streams/record_codec.hpp"

namespace casty::streams {

namespace {

// The first number has the kind in its two lowest bits, then this flag, and then `kind_fields`.
constexpr std::uint64_t large_flag = 4;
constexpr unsigned fields_shift = 3;
constexpr std::size_t packed_head_bytes_max = 40;  // four varints

std::byte* pack_varint(std::byte* to, std::uint64_t number) noexcept {
  for (; number >= 0x80; number >>= 7U) {
    *to++ = static_cast<std::byte>(number | 0x80U);
  }
  *to = static_cast<std::byte>(number);
  return to + 1;
}

packed_record::head unpack_head(wire::byte_reader& from) {
  const std::uint64_t first = from.read_varint();
  const auto kind = static_cast<record_kind>(first % large_flag);
  const auto fields = kind_fields::decode(kind, static_cast<std::uint32_t>(first >> fields_shift));
  return {.kind = kind,
          .is_large = (first & large_flag) != 0,
          .entity = static_cast<std::size_t>(from.read_varint()),
          .number = from.read_varint(),
          .keep = fields.keep,
          .time = fields.time,
          .value_count = static_cast<std::size_t>(from.read_varint())};
}

}  // namespace

// The two numbers of a value need fewer bytes than `bytes_of` adds for it, so the buffer suffices.
packed_record::packed_record(const stream_record& record, std::size_t entity,
                             std::vector<stored_type>& types)
    : index_(record.index) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): only the written part is read
  std::array<std::byte, packed_head_bytes_max + small_bytes_max> buffer;
  const bool has_values = !is_large(record);
  const std::uint64_t fields = kind_fields::encode(record);
  std::byte* end =
      pack_varint(buffer.data(), static_cast<std::uint64_t>(record.kind) |
                                     (has_values ? 0 : large_flag) | (fields << fields_shift));
  end = pack_varint(end, entity);
  end = pack_varint(end, record.number);
  end = pack_varint(end, record.values.size());
  if (has_values) {
    for (const stored_value& each : record.values) {
      const auto known = std::ranges::find(types, each.type);
      end = pack_varint(end, static_cast<std::uint64_t>(known - types.begin()));
      if (known == types.end()) {
        types.push_back(each.type);
      }
      end = std::copy_n(each.bytes.data(), each.bytes.size(), pack_varint(end, each.bytes.size()));
    }
  }
  keep({buffer.data(), end});
}

void packed_record::keep(byte_view packed) {
  if (packed.size() <= place_.size()) {
    std::memcpy(place_.data(), packed.data(), packed.size());
    size_ = static_cast<std::uint8_t>(packed.size());
    return;
  }
  const auto size = static_cast<std::uint32_t>(packed.size());
  auto* const address = new std::byte[size];
  std::memcpy(address, packed.data(), size);
  std::memcpy(place_.data(), static_cast<const void*>(&address), sizeof(address));
  std::memcpy(&place_[sizeof(address)], &size, sizeof(size));
  size_ = on_heap;
}

byte_view packed_record::bytes() const noexcept {
  if (size_ != on_heap) {
    return {place_.data(), size_};
  }
  const std::byte* address = nullptr;
  std::uint32_t size = 0;
  std::memcpy(static_cast<void*>(&address), place_.data(), sizeof(address));
  std::memcpy(&size, &place_[sizeof(address)], sizeof(size));
  return {address, size};
}

void packed_record::clear() noexcept {
  if (size_ == on_heap) {
    delete[] bytes().data();
  }
  size_ = 0;
}

packed_record::head packed_record::read_head() const {
  wire::byte_reader from(bytes());
  return unpack_head(from);
}

packed_record::head packed_record::unpack(std::span<const stored_type> types,
                                          stream_record& to) const {
  wire::byte_reader from(bytes());
  const head found = unpack_head(from);
  if (found.is_large) {
    return found;
  }
  to.kind = found.kind;
  to.index = index_;
  to.number = found.number;
  to.keep = found.keep;
  if (found.value_count == 0) {
    to.values.clear();
  } else {
    to.values.resize(found.value_count, {types.front(), {}});
  }
  for (stored_value& each : to.values) {
    each.type = types[static_cast<std::size_t>(from.read_varint())];
    each.time = found.time;
    each.bytes.resize(from.read_count());
    from.read(each.bytes.data(), each.bytes.size());
  }
  return found;
}

}  // namespace casty::streams
