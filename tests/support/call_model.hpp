/// @file
/// The promises of docs/calls.md, as checks of a recorded history.
///
/// A history contains only what services, entities and operators can observe. The checks use no
/// code or constant of the runner.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace support::call_model {

/// A span, or the time since the start of the run.
using millis = std::chrono::milliseconds;
inline constexpr millis never = std::chrono::hours(1000);

enum class response : std::uint8_t { replies, refuses, hangs, crashes };

/// A call, and the behavior of its destination.
struct call_plan {
  millis latency = {};  ///< of a reply or a crash; below the timeout
  millis limit = never;
  response fault = response::replies;
  millis faulty_for = never;  ///< later attempts get a reply
  bool lists_unanswered = true;
  bool is_in_burst = false;  ///< it may wait behind other first attempts
};

struct attempt_record {
  std::size_t process = 0;
  response result = response::replies;
  millis began = {};
  millis ends = {};  ///< if its process lives that long
};

enum class drop_result : std::uint8_t {
  none,
  unknown,
  confirmed,
  confirmed_without_outcome,
  confirmed_for_outcome  // the call had ended, and its outcome was still stored
};

struct call_record {
  call_plan plan;
  millis began = never;
  std::vector<attempt_record> attempts = {};
  drop_result drop = drop_result::none;
  millis dropped_at = never;  ///< of the confirmation
  millis suspected_at = never;
  millis held_at = never;
  millis outcome_at = never;  ///< of the last run of an outcome's handler
  std::size_t outcome_process = 0;

  // From the events of the entity, at the end of the run.
  bool is_stored = false;
  std::int64_t answered = 0;
  std::int64_t unanswered = 0;

  [[nodiscard]] millis deadline() const { return began + plan.limit; }
};

struct process_record {
  millis stop_began = never;
  millis stop_ended = never;
  millis crashed_at = never;
  bool has_failed_to_stop = false;
};

struct period {
  millis from;
  millis to;
};

struct history {
  std::uint32_t slots = 0;
  millis timeout = {};
  std::vector<call_record> calls = {};  ///< by id
  std::vector<process_record> processes = {};
  std::vector<period> outages = {};   ///< of the storage
  std::vector<millis> kills = {};     ///< crashes that no performer has caused
  std::vector<millis> removals = {};  ///< of a living node from the cluster
  /// The commits of each healthy call that ran alone, by its id.
  std::map<std::size_t, std::uint64_t> commits = {};
};

struct judgement {
  std::map<std::string, std::string> violations;  ///< each broken rule, with one example
  std::map<std::string, bool> reached;            ///< the states that put the rules to the test
};

/// The run must have lasted until all calls could end.
[[nodiscard]] judgement judge(const history& run);

}  // namespace support::call_model
