/// @file
/// A simulated service whose handlers cost time and have bugs, under load that does not wait.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"

namespace support::backlogs {

namespace simulation = casty::simulation;
using casty::duration;
using casty::errc;

enum class bug : std::uint8_t { none, throws, kills, oversized };

/// The work of a handler for one message.
struct Job {
  std::int64_t work_ms = 0;
  bool occupies = false;  ///< its thread; otherwise it awaits
  bool persists = false;
  bug has = bug::none;
  std::int64_t id = 0;      ///< it grows
  std::int64_t sender = 0;  ///< the jobs of one sender keep their order; 0: none is promised
};
struct Call {
  Job job;
  casty::reply_to<bool> reply_to;
};
/// A tell, a reminder or a delivery.
struct Told {
  Job job;
};
/// Stores `count` jobs with rising ids: deliveries to the entity `to`, or else reminders.
struct Plan {
  Job job = {};
  std::int64_t count = 1;
  std::string to = {};
  std::int64_t delay_ms = 0;
  bool repeats = false;
};
struct Store {
  Plan plan;
  casty::reply_to<bool> reply_to;
};
/// The ids of the persisted jobs.
struct Read {
  casty::reply_to<std::vector<std::int64_t>> reply_to;
};
struct Desk : casty::protocol<Call, Told, Store, Read> {};

struct load {
  double per_second;
  duration lasts;
  Job job = {.work_ms = 20};
  std::uint64_t entities = 1;  ///< their ids are "0", "1", and so on
  duration timeout = duration::seconds(5);
  bool is_once = false;
  unsigned retries = 0;  ///< after a timeout
  std::function<void(Job&)> change = {};
};

struct request {
  Job job;
  std::string entity;
  duration began;
  std::optional<duration> ended = {};
  errc failure = {};

  [[nodiscard]] bool has_reply() const noexcept { return ended && failure == errc{}; }
};

struct tally {
  std::deque<request> requests;

  [[nodiscard]] double replies_per_second(duration from, duration to) const;
  /// Of the requests that began in this time and have no bug. 0 without any.
  [[nodiscard]] double share_of_replies(duration from, duration to = duration::max()) const;
};

enum class storage : std::uint8_t { replicas, database, pinned };

/// All that the handlers of a run have seen.
struct observations {
  recorded_log log;
  std::map<std::int64_t, unsigned> runs;   ///< of the handler, by job
  std::map<std::string, unsigned> owners;  ///< the node that has last started each entity
  unsigned deaths = 0;
  std::int64_t handlers_max = 0;  ///< that have awaited at the same time on one node
  bool has_bugs = true;           ///< the test clears it, as a repair
  /// Of the leave that is in progress. After 20 s, a blocked handler no longer keeps its shard.
  std::optional<duration> leave_began_at;

 protected:
  struct handler_run {
    unsigned node = 0;
    unsigned start = 0;
    duration until;
  };

  std::map<unsigned, casty::sharded_ref<Desk>> desks_;
  std::deque<load> loads_;
  std::deque<tally> tallies_;
  std::map<std::string, handler_run> last_runs_;
  std::map<std::pair<std::string, std::int64_t>, std::int64_t> last_ids_;
  std::map<unsigned, std::int64_t> handlers_;
  std::int64_t last_id_ = 0;
  bool has_overlap_ = false;
  bool has_disorder_ = false;
};

/// While it is set, a `service` hosts its type with no option, and each job occupies its thread.
inline bool uses_host = false;

/// The last node is a client.
class service : public observations {
 public:
  /// A scenario turns on the limits that it tests.
  casty::sharding_options options = {
      .num_shards = 6, .skips_late = false, .wait_max = casty::duration(), .running_max = 0};
  storage kept_in = storage::replicas;
  unsigned members = 3;  ///< those after the third are down at first
  unsigned workers = 2;
  unsigned commands_per_write = 1;
  std::optional<unsigned> caller = 0;         ///< none: the client
  std::optional<std::uint32_t> requests_max;  ///< of the client
  std::string configuration;                  ///< TOML

  /// Also checks that no entity runs twice, and that jobs keep their order.
  simulation::report run(std::uint64_t seed,
                         const std::function<void(simulation::cluster&)>& scenario);

  [[nodiscard]] casty::clustered_actor_system& system() const;
  [[nodiscard]] casty::entity_ref<Desk> desk(const std::string& id) const;
  /// Gives a job the next ids.
  [[nodiscard]] Job numbered(Job job, std::int64_t count = 1);
  [[nodiscard]] std::int64_t last_id() const noexcept { return last_id_; }
  const tally& offer(const load& offered);
  /// Returns the id of the first job.
  ///
  /// @throws  What the ask throws.
  std::int64_t store(const std::string& id, Plan plan);
  [[nodiscard]] std::vector<std::int64_t> read(const std::string& id) const;
  /// The node of an entity, which starts for that.
  [[nodiscard]] unsigned owner_of(const std::string& id);
  /// How many of these jobs have run.
  [[nodiscard]] std::int64_t count_run(std::int64_t first, std::int64_t count) const;
  /// The sum over all running members.
  [[nodiscard]] double metric(std::string_view name) const;
  [[nodiscard]] double metric(std::string_view name, unsigned node) const;
  /// Of all members, as lines "kind: text".
  [[nodiscard]] std::string findings() const;
  /// Lets time pass, and starts each member that is down every 20 s.
  void supervise(duration span);
  /// Sends an order of `casty entity`, and returns its page.
  [[nodiscard]] std::string order(const std::string& id, const std::string& action,
                                  const std::string& item = {}) const;

 private:
  friend class desk_handlers;

  void start_member(simulation::node& node);
  void send(const load& offered, request& sent, unsigned retries);

  simulation::cluster* cluster_ = nullptr;
};

/// Lets the client ask a hosted type, for as long as the result exists.
[[nodiscard]] std::shared_ptr<void> use_hosted_form(service& s);

}  // namespace support::backlogs
