/// @file
/// A list of stored values whose bytes share one allocation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "persistence/commit_times.hpp"

namespace casty::detail {

class packed_values {
 public:
  [[nodiscard]] std::size_t size() const noexcept { return heads_.size(); }
  [[nodiscard]] byte_view bytes_at(std::size_t at) const noexcept {
    return byte_view(bytes_).subspan(begin_of(at), heads_[at].end - begin_of(at));
  }
  [[nodiscard]] stored_value copy_of(std::size_t at) const {
    const byte_view bytes = bytes_at(at);
    return {heads_[at].type, {bytes.begin(), bytes.end()}, time_at(heads_[at].seconds)};
  }

  void push_back(const stored_value& value) {
    heads_.push_back({value.type, bytes_.size() + value.bytes.size(), seconds_of(value.time)});
    try {
      bytes_.insert(bytes_.end(), value.bytes.begin(), value.bytes.end());
    } catch (...) {
      heads_.pop_back();
      throw;
    }
  }
  /// Frees the bytes of these values.
  void erase_first(std::size_t count) {
    const std::size_t erased = begin_of(count);
    bytes_ = std::vector(bytes_.begin() + static_cast<std::ptrdiff_t>(erased), bytes_.end());
    heads_.erase(heads_.begin(), heads_.begin() + static_cast<std::ptrdiff_t>(count));
    for (head& each : heads_) {
      each.end -= erased;
    }
  }

 private:
  struct head {
    stored_type type;
    std::size_t end;  // of its bytes
    std::int64_t seconds;
  };

  [[nodiscard]] std::size_t begin_of(std::size_t at) const noexcept {
    return at == 0 ? 0 : heads_[at - 1].end;
  }

  std::vector<head> heads_;
  std::vector<std::byte> bytes_;
};

}  // namespace casty::detail
