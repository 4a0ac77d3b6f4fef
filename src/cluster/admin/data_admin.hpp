/// @file
/// Carries out `casty cluster data`: surveys of the structures of distributed data.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "casty/core/duration.hpp"
#include "cluster/services/data_objects.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class data_admin {
 public:
  explicit data_admin(data_objects& objects) noexcept : objects_(objects) {}

  /// Begins a survey, and returns its number.
  [[nodiscard]] std::uint64_t begin();
  /// A JSON array with an element for each object; `null` while the survey lasts.
  ///
  /// @throws  `request_refusal` if the survey is unknown.
  [[nodiscard]] std::string result_of(const std::string& number) const;
  /// For a client that asks again and again: the result of the last complete survey, or `null`.
  /// Begins the next one.
  [[nodiscard]] std::string latest(duration now);

 private:
  struct survey;

  data_objects& objects_;
  std::map<std::uint64_t, std::shared_ptr<survey>> surveys_;  // the last ones
  std::uint64_t last_number_ = 0;
  std::uint64_t repeated_number_ = 0;  // the open survey of `latest`
  duration repeated_at_ = {};
  std::string latest_ = "null";
};

}  // namespace casty::cluster
