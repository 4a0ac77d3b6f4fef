/// @file
/// Builds the pages that stream stores return, from records in ascending order. `add` returns false
/// when the page is complete.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "persistence/page_budget.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// For `stream_store::read`.
class record_page_builder {
 public:
  record_page_builder(std::uint64_t copy_end, std::size_t bytes_max) noexcept
      : page_{.end = copy_end, .is_last = true}, bytes_max_(bytes_max) {}

  /// @param is_late  Only an empty page still takes the record.
  [[nodiscard]] bool add(record_ptr record, bool is_late = false);
  [[nodiscard]] stream_page finish() noexcept { return std::move(page_); }

 private:
  stream_page page_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
};

/// For `stream_store::load`. The page ends before a gap in the sequence numbers.
class entity_page_builder {
 public:
  /// @param previous  Not below the deletion of the entity.
  entity_page_builder(std::uint64_t previous, std::size_t count_max, std::uint64_t last) noexcept
      : page_{.events = {}, .last = last}, previous_(previous), count_max_(count_max) {}

  [[nodiscard]] bool add(const stream_record& record);
  [[nodiscard]] event_page finish() noexcept { return std::move(page_); }

 private:
  event_page page_;
  std::uint64_t previous_;
  std::size_t count_max_;
  detail::page_budget budget_;
};

/// For `stream_store::events`.
class event_page_builder {
 public:
  event_page_builder(std::uint64_t previous, std::size_t count_max) noexcept
      : previous_(previous), count_max_(count_max) {}

  /// @param deleted  The events of the entity are deleted up to this sequence number.
  [[nodiscard]] bool add(const stream_record& record, std::uint64_t deleted);
  [[nodiscard]] event_stream_page finish() noexcept { return std::move(page_); }

 private:
  event_stream_page page_;
  std::uint64_t previous_;
  std::size_t count_max_;
  detail::page_budget budget_;
};

}  // namespace casty::streams
