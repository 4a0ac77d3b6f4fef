#include "sharding/storage/one_time_cipher.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include <openssl/evp.h>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace casty::sharding {

namespace {

constexpr int cipher_tag_bytes = 16;

using cipher_context = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

enum class cipher_direction : std::uint8_t { decrypts = 0, encrypts = 1 };

void require_cipher(bool has_succeeded) {
  if (!has_succeeded) {
    throw error(errc::unavailable, "OpenSSL cannot calculate AES-128-GCM");
  }
}

// Changes the first `size` bytes in place. The tag is left to the caller.
cipher_context run_cipher(std::vector<std::byte>& bytes, std::size_t size, detail::one_time_key key,
                          cipher_direction direction) {
  // With `EVP_aes_128_gcm()`, OpenSSL would look up the implementation under a lock each time.
  static const EVP_CIPHER* const algorithm = EVP_CIPHER_fetch(nullptr, "AES-128-GCM", nullptr);
  constexpr std::array<unsigned char, 12> nonce = {};
  wire::byte_buffer key_bytes;
  key_bytes.append_number(key.high);
  key_bytes.append_number(key.low);
  cipher_context context(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  require_cipher(algorithm != nullptr && context != nullptr && std::in_range<int>(size));
  require_cipher(EVP_CipherInit_ex2(context.get(), algorithm,
                                    reinterpret_cast<const unsigned char*>(key_bytes.view().data()),
                                    nonce.data(), static_cast<int>(direction), nullptr) == 1);
  auto* const text = reinterpret_cast<unsigned char*>(bytes.data());
  int written = 0;
  require_cipher(EVP_CipherUpdate(context.get(), text, &written, text, static_cast<int>(size)) ==
                 1);
  return context;
}

// GCM has no padding, so the last step writes nothing.
bool finish_cipher(const cipher_context& context) {
  std::array<unsigned char, EVP_MAX_BLOCK_LENGTH> rest = {};
  int written = 0;
  return EVP_CipherFinal_ex(context.get(), rest.data(), &written) == 1;
}

}  // namespace

void encrypt_once(std::vector<std::byte>& bytes, detail::one_time_key key) {
  const std::size_t size = bytes.size();
  bytes.resize(size + cipher_tag_bytes);
  const cipher_context context = run_cipher(bytes, size, key, cipher_direction::encrypts);
  require_cipher(finish_cipher(context));
  require_cipher(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, cipher_tag_bytes,
                                     &bytes[size]) == 1);
}

bool decrypt_once(std::vector<std::byte>& bytes, detail::one_time_key key) {
  if (bytes.size() < cipher_tag_bytes) {
    return false;
  }
  const std::size_t size = bytes.size() - cipher_tag_bytes;
  const cipher_context context = run_cipher(bytes, size, key, cipher_direction::decrypts);
  require_cipher(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, cipher_tag_bytes,
                                     &bytes[size]) == 1);
  bytes.resize(size);
  return finish_cipher(context);
}

}  // namespace casty::sharding
