#include "persistence/streams/stream_record.hpp"

#include <array>
#include <atomic>

#include "runtime/memory/sanitizers.hpp"

namespace casty::streams {

namespace {

// Records begin on workers, and end there or on the thread of a file. A thread that finds the pool
// busy uses the heap. So nobody waits, not even the child of a fork.
class record_pool {
 public:
  [[nodiscard]] stream_record* take() {
    stream_record* taken = nullptr;
    if (!is_busy_.test_and_set(std::memory_order_acquire)) {
      taken = count_ == 0 ? nullptr : records_.at(--count_);
      is_busy_.clear(std::memory_order_release);
    }
    return taken != nullptr ? taken : new stream_record;
  }

  void give(stream_record* ended) noexcept {
    std::unique_ptr<stream_record> owned(ended);
    if (!detail::blocks_bypass_the_pool() && is_small(*ended) &&
        !is_busy_.test_and_set(std::memory_order_acquire)) {
      if (count_ < records_.size()) {
        records_[count_++] = owned.release();
      }
      is_busy_.clear(std::memory_order_release);
    }
  }

 private:
  // The next user of the memory may need less of it, and budgets count only what is used.
  [[nodiscard]] static bool is_small(const stream_record& record) noexcept {
    constexpr std::size_t small_bytes_max = 256;
    std::size_t bytes =
        record.entity.capacity() + (record.values.capacity() * sizeof(stored_value));
    for (const stored_value& each : record.values) {
      bytes += each.bytes.capacity();
    }
    return bytes <= small_bytes_max;
  }

  std::atomic_flag is_busy_;
  std::size_t count_ = 0;
  std::array<stream_record*, 16384> records_ = {};  // the inbox of a file may empty at once
};

constinit record_pool ended_records;

}  // namespace

std::shared_ptr<stream_record> reused_record() {
  return {ended_records.take(), [](stream_record* ended) { ended_records.give(ended); },
          detail::block_allocator<stream_record>()};
}

}  // namespace casty::streams
