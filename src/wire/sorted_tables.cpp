#include "casty/wire/detail/sorted_tables.hpp"

#include <algorithm>
#include <utility>

namespace casty::wire::detail {

namespace {

thread_local sorted_tables* newest_sorter = nullptr;

}  // namespace

sorted_tables::sorted_tables() noexcept : outer_(std::exchange(newest_sorter, this)) {}

sorted_tables::~sorted_tables() { newest_sorter = outer_; }

sorted_tables* sorted_tables::current() noexcept { return newest_sorter; }

void sorted_tables::sort(std::vector<element>& elements) {
  has_sorted_ = true;
  std::ranges::sort(elements, [](const element& left, const element& right) {
    return std::ranges::lexicographical_compare(left.order.view(), right.order.view());
  });
}

}  // namespace casty::wire::detail
