// The keys of `once_for`: their hashes, and the form of keys and request numbers between nodes.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include <openssl/evp.h>

#include "casty/sharding/detail/request_route.hpp"
#include "sharding/request_identity.hpp"
#include "wire/names_signature.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t key_bytes_max = 255;
constexpr std::size_t sent_key_bytes = 4 * sizeof(std::uint64_t);

// No numbered request has such a header, because its oldest open number would be negative.
bool carries_key(const shard_header& header) noexcept { return header.older > header.request; }

// Journals contain these hashes, so they never change.
std::array<std::uint64_t, 2> first_of_sha256(byte_view bytes) {
  // With `EVP_sha256()`, OpenSSL would look up the implementation under a lock for each hash.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  if (algorithm == nullptr ||
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, algorithm, nullptr) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot calculate SHA-256");
  }
  wire::byte_reader reader(std::as_bytes(std::span(digest)));
  return {reader.read_number<std::uint64_t>(), reader.read_number<std::uint64_t>()};
}

// Only the fields of a request are hashed, so its reply does not count.
void append_enumerators(std::string& to, const wire::form& type) {
  if (type.kind == wire::form_kind::enumeration) {
    for (const std::string& word : wire::segment_of(type).words) {
      to.append(word).push_back(',');
    }
  } else if (type.kind != wire::form_kind::reply) {
    for (const wire::form* const part : type.parts) {
      append_enumerators(to, *part);
    }
  }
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

std::uint64_t hash_of_enumerators(std::string_view description,
                                  const wire::detail::type_names* names) {
  std::string words;
  if (const wire::form_tree forms(description, names); forms.root() != nullptr) {
    append_enumerators(words, *forms.root());
  }
  return words.empty() ? 0 : hash_of_fields(std::as_bytes(std::span(words)));
}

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

request_identity identity_of(const shard_parcel& parcel) noexcept {
  const shard_header& header = parcel.header;
  if (header.request == 0) {
    return {};
  }
  if (carries_key(header)) {
    return parcel.key;
  }
  return request_id{header.origin, header.request, header.request - header.older};
}

void set_identity(shard_parcel& parcel, const request_identity& identity) noexcept {
  shard_header& header = parcel.header;
  if (const auto* const key = std::get_if<request_key>(&identity)) {
    parcel.key = *key;
    header.request = 1;
    header.older = 2;
  } else if (const auto* const id = std::get_if<request_id>(&identity)) {
    header.request = id->number;
    header.older =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(id->number - id->open_from, UINT32_MAX));
  } else {
    header.request = 0;
    header.older = 0;
  }
}

void encode_identity(const shard_parcel& parcel, std::string& entity) {
  if (carries_key(parcel.header)) [[unlikely]] {
    append_key(entity, parcel.key);
  }
}

void decode_identity(shard_parcel& parcel, std::string& entity) noexcept {
  if (carries_key(parcel.header)) [[unlikely]] {
    parcel.key = take_key(entity);
  }
}

std::optional<std::string> decoded_entity(const shard_header& header, const std::string& entity) {
  if (!carries_key(header)) [[likely]] {
    return std::nullopt;
  }
  std::string id = entity;
  (void)take_key(id);
  return id;
}

}  // namespace casty::detail
