/// @file
/// AES-128-GCM for a key that encrypts only one value, and so needs no nonce.
#pragma once

#include <cstddef>
#include <vector>

#include "persistence/one_time_key.hpp"

namespace casty::sharding {

/// Replaces the bytes with their ciphertext and its tag.
///
/// @throws  `casty::error` with unavailable if OpenSSL fails.
void encrypt_once(std::vector<std::byte>& bytes, detail::one_time_key key);
/// The reverse. If it returns false, the tag was wrong, and the bytes have no meaning.
[[nodiscard]] bool decrypt_once(std::vector<std::byte>& bytes, detail::one_time_key key);

}  // namespace casty::sharding
