/// @file
/// Detects input that lists its newest transaction first.
#pragma once

#include <cstdint>
#include <string>

namespace ledger {

/// Compares the id of each row with the id of the previous row. Of a file in descending order, only
/// the newest transaction would be valid, and its id would exclude all others from the journal.
class id_order {
 public:
  void add(std::uint64_t line, std::uint64_t id) {
    if (id < previous_id_ && ++decreases_ == 1) {
      first_decrease_ = "line " + std::to_string(line) + " has the id " + std::to_string(id) +
                        " after " + std::to_string(previous_id_);
    } else if (id > previous_id_ && previous_id_ != 0) {
      ++increases_;
    }
    previous_id_ = id;
  }

  /// The cause and the remedy, if the ids decrease more often than they increase. Otherwise empty.
  [[nodiscard]] std::string flaw() const {
    return decreases_ > increases_
               ? "most ids decrease, and " + first_decrease_ + "; sort the rows by increasing id"
               : "";
  }

 private:
  std::uint64_t previous_id_ = 0;
  std::uint64_t increases_ = 0;
  std::uint64_t decreases_ = 0;
  std::string first_decrease_;
};

}  // namespace ledger
