#include "casty/wire/detail/table_layouts.hpp"

#include <map>
#include <unordered_set>
#include <utility>

namespace casty::wire::detail {

namespace {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
constinit thread_local table_layouts* newest_layouts = nullptr;

// Each standard library has its own rule for growth, so a real table shows it.
std::size_t usual_bucket_count(std::size_t size) {
  thread_local std::map<std::size_t, std::size_t> by_greatest_size;
  if (by_greatest_size.lower_bound(size) == by_greatest_size.end()) {
    by_greatest_size.clear();
    for (std::unordered_set<std::size_t> probe;
         by_greatest_size.lower_bound(size) == by_greatest_size.end();) {
      const std::size_t former_count = probe.bucket_count();
      probe.insert(probe.size());
      if (probe.bucket_count() != former_count) {
        by_greatest_size.emplace(probe.size() - 1, former_count);
      }
    }
  }
  return by_greatest_size.lower_bound(size)->second;
}

}  // namespace

table_layouts::table_layouts(std::vector<table_layout> tables) noexcept
    : outer_(std::exchange(newest_layouts, this)), tables_(std::move(tables)) {}

table_layouts::~table_layouts() { newest_layouts = outer_; }

table_layouts* table_layouts::current() noexcept { return newest_layouts; }

void table_layouts::add_encoded(std::size_t size, table_layout layout) {
  tables_.push_back(layout);
  are_usual_ = are_usual_ && layout.bucket_count == usual_bucket_count(size) &&
               layout.max_load_factor == table_layout().max_load_factor;
}

table_layout table_layouts::take_next() noexcept {
  return taken_ < tables_.size() ? tables_[taken_++] : table_layout();
}

}  // namespace casty::wire::detail
