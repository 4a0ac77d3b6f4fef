#include "wire/enum_bytes.hpp"

#include <exception>
#include <span>

#include "casty/core/error.hpp"

namespace casty::wire {

std::uint64_t read_enum(const detail::enum_codec& functions, byte_reader& from) {
  input_archive archive;
  archive.bytes() = from;
  try {
    const std::uint64_t number = functions.read(archive);
    from = archive.bytes();
    return number;
  } catch (const std::exception& failed) {
    throw error(errc::corrupt, std::string("an enum cannot be read: ") + failed.what());
  }
}

bool is_read_as(const detail::enum_codec& functions, std::string_view bytes, std::uint64_t number) {
  byte_reader from(std::as_bytes(std::span(bytes)));
  try {
    return read_enum(functions, from) == number && from.left() == 0;
  } catch (const error&) {
    return false;
  }
}

std::optional<std::string> bytes_of_enum(const detail::enum_codec& functions,
                                         std::uint64_t number) {
  byte_buffer bytes;
  output_archive archive;
  archive.begin(bytes);
  try {
    functions.write(archive, number);
  } catch (const std::exception&) {
    return std::nullopt;
  }
  return std::string(reinterpret_cast<const char*>(bytes.view().data()), bytes.size());
}

}  // namespace casty::wire
