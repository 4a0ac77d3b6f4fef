/// @file
/// Shows the progress of a long job on stderr.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ledger {

/// The progress at one moment.
struct progress_state {
  std::uint64_t lines = 0;
  std::uint64_t done = 0;                   // in the unit of `total`
  std::optional<std::uint64_t> total = {};  // empty if unknown
  double seconds = 0;                       // since the start of the job
};

/// Formats the progress as one line: percentage, lines, rate and remaining time, if they are known.
/// @param bar  Adds a progress bar.
[[nodiscard]] std::string progress_text(const progress_state& state, bool bar);

/// On a terminal, draws a bar that is updated in place. Otherwise prints a line about once a
/// second, and after each quarter of a large job.
class progress {
 public:
  /// @param verb   Describes the job, such as "settling".
  /// @param total  The final value of `done`.
  progress(std::string_view verb, std::optional<std::uint64_t> total);

  /// Call it often. It prints only when necessary.
  void update(std::uint64_t lines, std::uint64_t done);
  /// Prints the final progress. Later output, such as warnings, begins on a new line.
  void finish(std::uint64_t lines, std::uint64_t done);

  /// Seconds since the start.
  [[nodiscard]] double seconds() const;

 private:
  void print(const progress_state& state, bool last) const;

  std::string verb_;
  std::optional<std::uint64_t> total_;
  bool terminal_;
  std::chrono::steady_clock::time_point start_;
  double next_seconds_;
  std::uint64_t quarters_ = 0;
};

/// Prints a line to stderr: "ledger: text".
void say(std::string_view text);

}  // namespace ledger
