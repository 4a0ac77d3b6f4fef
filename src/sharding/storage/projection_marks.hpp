/// @file
/// The marks by which the projections of a part hold back the deletion of events (decision 100).
///
/// - The **list** is a snapshot with the projections that members have run.
/// - A **marker** is an event. A projection stores the number of the last one with its offset, and
///   so shows that it has handled all events that were durable before that marker.
/// - A **retirement** is a snapshot. While its number is odd, the projection holds nothing back.
///   An even number means that it holds again, but has not reported its gaps yet.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "casty/actor.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

struct projection_list {
  static constexpr fixed_name stored_name{"casty.projection_list"};

  std::map<std::string, std::int64_t> run_at = {};  // nanoseconds of the cluster's wall clock
};

[[nodiscard]] constexpr bool is_retired(std::uint64_t retirement) noexcept {
  return retirement % 2 == 1;
}
/// The snapshot that follows a retirement with this number, or none.
[[nodiscard]] stored_snapshot retirement_after(std::uint64_t retirement);

/// The tasks throw `casty::error` with the failure of the journal.
class projection_marks {
 public:
  /// A projection that no member has run for this time is retired.
  static constexpr duration list_timeout = duration::seconds(86'400);
  /// A projection renews its entry in the list after this time.
  static constexpr duration renewal_interval = duration::seconds(3600);

  /// @param layout  Outlives this object.
  projection_marks(detail::cell* self, journal store, const storage_layout& layout,
                   std::uint32_t part) noexcept
      : self_(self), store_(std::move(store)), layout_(&layout), part_(part) {}

  /// Returns the list with the number of its snapshot.
  [[nodiscard]] task<std::pair<projection_list, std::uint64_t>> load_list() const;
  [[nodiscard]] task<void> save_list(const projection_list& list, std::uint64_t number) const;

  /// Appends a marker, and returns its number.
  [[nodiscard]] task<std::uint64_t> add_marker() const;
  /// 0 if the projection has not stored one.
  [[nodiscard]] task<std::uint64_t> passed_marker(std::string name) const;

  /// 0: none.
  [[nodiscard]] task<std::uint64_t> retirement_of(std::string name) const;
  [[nodiscard]] task<void> advance_retirement(const std::string& name,
                                              std::uint64_t retirement) const;
  [[nodiscard]] task<void> end_retirement(const std::string& name) const;

 private:
  detail::cell* self_;
  journal store_;
  const storage_layout* layout_;
  std::uint32_t part_;
};

}  // namespace casty::sharding
