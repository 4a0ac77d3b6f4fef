/// @file
/// Computes SHA-256 digests of the input, to detect changes in lines that were settled earlier.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace ledger {

[[nodiscard]] std::string hex(std::span<const unsigned char> bytes);

/// The SHA-256 digest of a stream of bytes, up to its current end, and up to a given position.
class input_digest {
 public:
  input_digest();

  void add(std::string_view bytes);
  /// The digest of all added bytes, in hex.
  [[nodiscard]] std::string value() const;

  /// Requests the digest of the first `bytes` bytes. There is none if more were added already.
  void watch(std::uint64_t bytes);
  /// The requested digest. Empty until enough bytes were added.
  [[nodiscard]] const std::optional<std::string>& watched() const noexcept { return watched_; }

 private:
  struct closer {
    void operator()(void* state) const noexcept;
  };
  void add_all(std::string_view bytes);

  std::unique_ptr<void, closer> state_;
  std::uint64_t added_ = 0;
  std::optional<std::uint64_t> place_ = {};
  std::optional<std::string> watched_ = {};
};

}  // namespace ledger
