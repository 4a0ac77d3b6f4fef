// A node for stored_services.py, with a hosted type and distributed data in its `storage`. It also
// compiles with the last release. Stored data contains its names and types, so they never change.
//
//   meter_node [default_data | moved_field | moved_enumerator]
//
// It reads casty.toml. `default_data` opens distributed data without options, so only the edition
// stores it. With `moved_...`, two names of the event have changed places. The node prints one line
// for each line of its input.
//
//   measure ID KEY OTHER_ID  stores readings, once for the key; prints the sum
//   sum ID                   prints the sum of the readings
//   count AMOUNT             adds to a distributed counter; prints its value
//   local FILE               measures in a SQLite journal without replicas; prints the sum
//   slow                     each applied event needs a long computation from now on
//   applied                  prints the ids whose events were applied since the last `applied`
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <mutex>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"

namespace meters {

enum class unit : std::uint8_t { watts, litres };
enum class moved_unit : std::uint8_t { litres, watts };

struct Reading {
  std::string meter;
  std::int64_t amount;
  std::int64_t tariff;
  meters::unit unit;
};
struct MovedField {
  std::string meter;
  std::int64_t tariff;
  std::int64_t amount;
  meters::unit unit;
};
struct MovedEnumerator {
  std::string meter;
  std::int64_t amount;
  std::int64_t tariff;
  moved_unit unit;
};

struct Meter;
struct Measure {
  std::string meter;
  casty::entity_ref<Meter> other;  // the edition adds it to the hash of the request
  casty::reply_to<std::int64_t> reply_to;
};
struct MeasureLocally {
  casty::reply_to<std::int64_t> reply_to;
};
struct GetSum {
  casty::reply_to<std::int64_t> reply_to;
};
struct Meter : casty::protocol<Measure, MeasureLocally, GetSum> {};

}  // namespace meters

template <>
struct casty::schema<meters::MovedField> {
  static constexpr std::string_view name = "meters::Reading";
};
template <>
struct casty::schema<meters::MovedEnumerator> {
  static constexpr std::string_view name = "meters::Reading";
};

namespace meters {

namespace {

constexpr casty::entity_type<Meter> all_meters("meters");
constexpr casty::duration timeout = casty::duration::seconds(100);
constexpr casty::duration century = casty::duration::seconds(36'500 * 86'400LL);
constexpr std::int64_t readings_count = 110;  // enough for a default snapshot

class program {
 public:
  explicit program(const std::string& variant)
      : node_(casty::load_config()),
        meters_(node_.host(all_meters,
                           variant == "moved_field"        ? meter<MovedField>()
                           : variant == "moved_enumerator" ? meter<MovedEnumerator>()
                                                           : meter<Reading>(),
                           {.num_shards = 1, .keep_keys_for = century, .walk_share = 1})),
        data_(variant == "default_data"
                  ? node_.distributed()
                  : node_.distributed({.name = "data", .journal = node_.storage()})) {
    node_.started();
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string argument;
    std::string key;
    std::string other;
    std::istringstream(line) >> command >> argument >> key >> other;
    if (command == "measure") {
      const auto once = meters_[argument].once_for(key, timeout);
      return std::to_string(node_.ask<Measure>(once, argument, meters_[other]).get());
    }
    if (command == "sum") {
      return std::to_string(node_.ask<GetSum>(meters_[argument]).within(timeout).get());
    }
    if (command == "count") {
      const auto counter = data_.counter("counter", {.timeout = timeout});
      return std::to_string(counter.increment(std::stoi(argument)).get());
    }
    if (command == "slow") {
      is_slow_ = true;
      return "done";
    }
    return command == "local" ? measure_in_file(argument) : take_applied();
  }

 private:
  template <class Event>
  casty::entity_behavior<Meter> meter() {
    using context = casty::entity_context<Meter, Event>;
    const auto apply = [this](std::int64_t& sum, const Event& event) {
      note_applied(event.meter);
      sum += event.amount;
    };
    const auto measure = [](context& ctx, const std::string& id) {
      Event event{};
      event.meter = id;
      event.amount = 1;
      event.tariff = 7;
      for (std::int64_t count = 0; count < readings_count; ++count) {
        ctx.persist(event);
      }
      return readings_count;
    };
    const auto commands = casty::on_command<Meter>(
        [measure](context& ctx, std::int64_t sum, const Measure& m) {
          return sum + measure(ctx, m.meter);
        },
        [measure](context& ctx, std::int64_t sum, const MeasureLocally& /*m*/) {
          return sum + measure(ctx, "local");
        },
        [](std::int64_t sum, const GetSum& /*m*/) { return sum; });
    return casty::behaviors::entity(std::int64_t{0}, casty::on_event<Event>(apply), commands);
  }

  std::string measure_in_file(const std::string& path) {
    casty::actor_system system(casty::load_config());
    const auto local =
        system.spawn(meter<Reading>().stored_in(casty::sqlite_journal(path), "local"));
    return std::to_string(system.ask<MeasureLocally>(local).within(timeout).get());
  }

  void note_applied(const std::string& id) {
    if (is_slow_) {
      (void)std::hash<std::string>()(std::string(slow_bytes, 'x'));
    }
    const std::lock_guard lock(mutex_);
    if (applied_.empty() || applied_.back() != id) {
      applied_.push_back(id);
    }
  }

  std::string take_applied() {
    const std::lock_guard lock(mutex_);
    std::string line;
    for (const std::string& each : std::exchange(applied_, {})) {
      line += each + ' ';
    }
    return line;
  }

  static constexpr std::size_t slow_bytes = std::size_t{16} << 20U;
  std::atomic<bool> is_slow_ = false;
  std::mutex mutex_;
  std::vector<std::string> applied_;
  casty::clustered_actor_system node_;
  casty::sharded_ref<Meter> meters_;
  casty::distributed_data data_;
};

}  // namespace

}  // namespace meters

int main(int count, char** words) try {
  meters::program service(count > 1 ? words[1] : "");
  for (std::string line; std::getline(std::cin, line);) {
    try {
      std::cout << service.run(line) << '\n' << std::flush;
    } catch (const casty::error& failed) {
      std::cout << "failed: " << failed.what() << '\n' << std::flush;
    }
  }
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
