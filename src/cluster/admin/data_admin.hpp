/// @file
/// Carries out `casty cluster data`: surveys of the structures of distributed data.
#pragma once

#include <string>
#include <vector>

#include "casty/core/duration.hpp"
#include "cluster/admin/admin_jobs.hpp"
#include "cluster/services/data_objects.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class data_admin {
 public:
  explicit data_admin(data_objects& objects) noexcept : objects_(objects) {}

  /// Begins a survey, and returns its number.
  [[nodiscard]] std::string begin();
  /// A JSON array with an element for each object; `null` while the survey lasts.
  ///
  /// @throws  `request_refusal` if the survey is unknown.
  [[nodiscard]] std::string result_of(const std::string& number) const;
  /// For a client that asks again and again: the result of the last complete survey, or `null`.
  /// Begins the next one.
  [[nodiscard]] std::string latest(duration now);

 private:
  data_objects& objects_;
  admin_jobs<std::vector<std::string>> surveys_;  // a text for each object; empty: not yet
  std::string repeated_number_;                   // the open survey of `latest`
  duration repeated_at_ = {};
  std::string latest_ = "null";
};

}  // namespace casty::cluster
