#include "ddata/format/record.hpp"

#include <array>

#include "casty/core/error.hpp"
#include "wire/label_marks.hpp"

namespace casty::ddata {

namespace {

constexpr std::size_t varint_bytes_max = 10;
constexpr unsigned all_fields = 63;

char* write_varint(char* to, std::uint64_t number) noexcept {
  for (; number >= 0x80; number >>= 7U) {
    *to++ = static_cast<char>(number | 0x80U);
  }
  *to++ = static_cast<char>(number);
  return to;
}

[[noreturn]] void throw_bad_record() {
  throw error(errc::corrupt, "a record of distributed data is incomplete or has unknown fields");
}

}  // namespace

// Loops over the fields cost more instructions: see `bench/instructions/count --data`.
void append(std::string& to, const record& added) {
  std::array<char, 2 + (4 * varint_bytes_max)> head;
  head[0] = static_cast<char>(added.code);
  head[1] = static_cast<char>((added.number == 0 ? 0U : 1U) | (added.count == 0 ? 0U : 2U) |
                              (added.mark == 0 ? 0U : 4U) | (added.key.empty() ? 0U : 8U) |
                              (added.value.empty() ? 0U : 16U) | (added.other.empty() ? 0U : 32U));
  char* next = head.data() + 2;
  next = added.number == 0 ? next : write_varint(next, added.number);
  next = added.count == 0 ? next : write_varint(next, added.count);
  next = added.mark == 0 ? next : write_varint(next, added.mark);
  const auto add_text = [&](std::string_view text) {
    if (!text.empty()) {
      next = write_varint(next, text.size());
      to.append(head.data(), static_cast<std::size_t>(next - head.data())).append(text);
      next = head.data();
    }
  };
  add_text(added.key);
  add_text(added.value);
  add_text(added.other);
  if (next != head.data()) {
    to.append(head.data(), static_cast<std::size_t>(next - head.data()));
  }
}

std::string encoded(const record& single) {
  std::string bytes;
  if (const std::size_t texts = single.key.size() + single.value.size() + single.other.size();
      texts > bytes.capacity()) {
    bytes.reserve(texts + (2 * varint_bytes_max));
  }
  append(bytes, single);
  return bytes;
}

inline std::uint64_t record_reader::read_number() {
  if (!left_.empty() && static_cast<unsigned char>(left_.front()) < 0x80) [[likely]] {
    const auto small = static_cast<unsigned char>(left_.front());
    left_.remove_prefix(1);
    return small;
  }
  std::uint64_t number = 0;
  for (std::size_t at = 0; at < left_.size() && at < varint_bytes_max; ++at) {
    const auto byte = static_cast<unsigned char>(left_[at]);
    number |= std::uint64_t{byte & 0x7FU} << (7 * at);
    if (byte < 0x80) {
      left_.remove_prefix(at + 1);
      return number;
    }
  }
  throw_bad_record();
}

inline std::string_view record_reader::read_text() {
  const std::uint64_t size = read_number();
  if (size > left_.size()) {
    throw_bad_record();
  }
  const std::string_view text = left_.substr(0, size);
  left_.remove_prefix(size);
  return text;
}

record record_reader::next() {
  const std::string_view begun = left_;
  if (left_.size() < 2 || static_cast<unsigned char>(left_[1]) > all_fields) {
    throw_bad_record();
  }
  record read{static_cast<std::uint8_t>(left_[0])};
  const auto mask = static_cast<unsigned char>(left_[1]);
  left_.remove_prefix(2);
  read.number = (mask & 1U) == 0 ? 0 : read_number();
  read.count = (mask & 2U) == 0 ? 0 : read_number();
  read.mark = (mask & 4U) == 0 ? 0 : read_number();
  read.key = (mask & 8U) == 0 ? std::string_view() : read_text();
  read.value = (mask & 16U) == 0 ? std::string_view() : read_text();
  read.other = (mask & 32U) == 0 ? std::string_view() : read_text();
  last_ = {begun.data(), begun.size() - left_.size()};
  return read;
}

// Release 0.7 compares the `key` with the name of its type, so a name with a mark is in `other`.
std::string encoded_label(const wire::type_label& label) {
  const std::string_view name = wire::name_without_mark(label.name);
  return encoded({.number = label.version,
                  .key = name,
                  .value = label.description,
                  .other = name == label.name ? std::string_view() : label.name});
}

wire::type_label label_in(std::string_view bytes) {
  const record read = record_reader(bytes).next();
  return {read.other.empty() ? read.key : read.other, static_cast<std::uint32_t>(read.number),
          read.value};
}

}  // namespace casty::ddata
