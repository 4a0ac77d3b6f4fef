// For libFuzzer: the bytes of a stream record, or of a row of a file, are read or refused as
// corrupt. The first byte of the input selects the decoder.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "persistence/sqlite/stream_chunks.hpp"
#include "persistence/sqlite/stream_rows.hpp"

namespace {

namespace sqlite = casty::sqlite;
namespace streams = casty::streams;

// An accepted record is written and read again without a change.
void read_record(casty::byte_view bytes) {
  const auto head = sqlite::record_head::decode(bytes);
  casty::wire::byte_reader input(bytes);
  const streams::record_ptr record = streams::record_decoder().read(input);
  casty::wire::byte_buffer written;
  streams::record_encoder().append(written, *record);
  casty::wire::byte_reader again(written.view());
  const streams::record_ptr copy = streams::record_decoder().read(again);
  if (again.left() != 0 || copy->index != record->index || bytes_of(*copy) != bytes_of(*record) ||
      head.entity != record->entity || head.number != sqlite::record_head::of(*record).number) {
    std::abort();
  }
}

void read_row(std::uint8_t kind, casty::byte_view bytes) {
  streams::record_decoder decoder;
  switch (kind % 6) {
    case 0:
      return read_record(bytes);
    case 1:
      return (void)sqlite::decode_inbox_row(bytes, decoder);
    case 2:
      return (void)sqlite::record_chunk::decode(1000, bytes);
    case 3:
      return (void)sqlite::decode_catalog_row(bytes);
    case 4:
      return (void)sqlite::decode_entity(bytes);
    default:
      return (void)sqlite::decode_head(bytes);
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): the name is libFuzzer's
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  try {
    if (size != 0) {
      read_row(data[0], std::as_bytes(std::span(data + 1, size - 1)));
    }
  } catch (const casty::error& refused) {
    if (refused.code() != casty::errc::corrupt) {
      std::abort();
    }
  }
  return 0;
}
