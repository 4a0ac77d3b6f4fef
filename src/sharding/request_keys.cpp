// The keys of `once_for`: their hashes, and their form between nodes.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <openssl/evp.h>

#include "casty/sharding/detail/request_route.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t key_bytes_max = 255;
constexpr std::size_t sent_key_bytes = 4 * sizeof(std::uint64_t);

// Journals contain these hashes, so they never change.
std::array<std::uint64_t, 2> first_of_sha256(byte_view bytes) {
  static const EVP_MD* const algorithm = EVP_sha256();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, algorithm, nullptr) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot calculate SHA-256");
  }
  wire::byte_reader reader(std::as_bytes(std::span(digest)));
  return {reader.read_number<std::uint64_t>(), reader.read_number<std::uint64_t>()};
}

}  // namespace

request_key key_of_caller(std::string_view key) {
  if (key.empty() || key.size() > key_bytes_max) {
    throw error(errc::bad_argument, "the key of once_for has " + std::to_string(key.size()) +
                                        " bytes; allowed are 1 to " +
                                        std::to_string(key_bytes_max));
  }
  const auto [high, low] = first_of_sha256(std::as_bytes(std::span(key)));
  return {high, low};
}

std::uint64_t hash_of_fields(byte_view fields) { return first_of_sha256(fields)[0]; }

void append_key(std::string& entity, const request_key& key) {
  wire::byte_buffer bytes;
  for (const std::uint64_t each : {key.high, key.low, key.schema, key.fields}) {
    bytes.append_number(each);
  }
  entity.append(reinterpret_cast<const char*>(bytes.view().data()), bytes.size());
}

// NOLINTNEXTLINE(bugprone-exception-escape): the bytes are there, and the text only shrinks
request_key take_key(std::string& entity) noexcept {
  if (entity.size() < sent_key_bytes) {
    return {};
  }
  wire::byte_reader reader(std::as_bytes(std::span(entity)).last(sent_key_bytes));
  const auto next = [&reader] { return reader.read_number<std::uint64_t>(); };
  const request_key key{next(), next(), next(), next()};
  entity.resize(entity.size() - sent_key_bytes);
  return key;
}

}  // namespace casty::detail
