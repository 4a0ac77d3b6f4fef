#include "casty/persistence/detail/spare_records.hpp"

#include <utility>

#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// The next command may use a journal that keeps the memory, so little of it may be unused.
constexpr std::size_t spare_records_max = 4;
constexpr std::size_t spare_bytes_max = 256;

struct spare_memory {
  std::vector<stored_value> records;  // empty
  std::vector<std::byte> bytes;
};

spare_memory& spare_of_thread() noexcept {
  __attribute__((tls_model("initial-exec"))) thread_local spare_memory spare;
  return spare;
}

}  // namespace

void reserve_records(std::vector<stored_value>& records, std::size_t count) {
  records.swap(spare_of_thread().records);
  records.reserve(count);
}

void add_encoded(std::vector<stored_value>& records, stored_type type, byte_view bytes) {
  records.push_back({type, std::exchange(spare_of_thread().bytes, {})});
  records.back().bytes.assign(bytes.begin(), bytes.end());
}

// Other threads run no commands, and may call a journal after their variables are destroyed.
void recycle_records(std::vector<stored_value>& records) noexcept {
  if (worker::current() == nullptr || records.empty() || records.capacity() > spare_records_max) {
    records.clear();
    return;
  }
  spare_memory& spare = spare_of_thread();
  if (records.front().bytes.capacity() <= spare_bytes_max) {
    spare.bytes.swap(records.front().bytes);
  }
  records.clear();
  spare.records.swap(records);
}

}  // namespace casty::detail
