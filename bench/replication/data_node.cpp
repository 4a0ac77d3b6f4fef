// A node with distributed data, or its client. host_node.hpp has the arguments. Its commands:
//
//   open          opens the data; the other commands need it
//   status        the leader, the owners of shards, and the fewest in-sync copies of a shard
//   load PLAN     runs a `load_plan`, whose prefix is the operation: increment, put, get or lock;
//                 or expiringN, which puts keys with that prefix for 1 s; or topic, which publishes
//   subscribe     subscribes an actor to the topic, once, and prints how many messages it has
//   read PREFIX   the value of the counter, or the size of the map
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>

#include "casty/ddata.hpp"
#include "replication/host_node.hpp"
#include "replication/load.hpp"

namespace {

/// A client has one worker. The load begins there, and the callbacks of its futures run there.
class data_load {
 public:
  data_load(const casty::distributed_data& data, const bench::load_plan& plan)
      : meter_(plan),
        counter_(data.counter("increment")),
        map_(data.map<std::string, std::uint64_t>("put")),
        topic_(data.topic<std::uint64_t>("topic")),
        lock_(data.lock("lock")) {}

  void begin(casty::reply_to<bool> done) {
    done_ = std::move(done);
    for (std::size_t slot = 0; slot < meter_.plan().in_flight; ++slot) {
      fill(slot);
    }
  }
  [[nodiscard]] std::string report() { return meter_.report(); }

 private:
  void fill(std::size_t slot) {
    if (!meter_.needs_more()) {
      return;
    }
    const std::size_t key = meter_.begin_write(slot);
    const auto ended = [this, slot](const auto& reply) { end(slot, reply.has_value()); };
    switch (meter_.plan().prefix.front()) {
      case 'i':
        counter_.increment().then(ended);
        break;
      case 'p':
        map_.put(bench::key_name("put", key), 12'345'678).then(ended);
        break;
      case 't':
        topic_.publish(12'345'678).then(ended);
        break;
      case 'e':
        map_.put(bench::key_name(meter_.plan().prefix, key), 12'345'678,
                 casty::duration::seconds(1))
            .then(ended);
        break;
      case 'g':
        map_.get(bench::key_name("put", key)).then([this, slot](const auto& reply) {
          end(slot, reply.value_or(std::nullopt).has_value());
        });
        break;
      default:
        lock_.hold().then([this, slot](casty::result<casty::held_lock> held) {
          const bool is_newer = held && held->token() > std::exchange(token_, held->token());
          held = casty::errc::no_reply;  // releases the lock
          end(slot, is_newer);
        });
    }
  }

  void end(std::size_t slot, bool is_acknowledged) {
    meter_.end_write(slot, is_acknowledged);
    fill(slot);
    if (!meter_.has_open_writes()) {
      std::exchange(done_, casty::ignored).tell(true);
    }
  }

  bench::load_meter meter_;
  casty::distributed_counter counter_;
  casty::distributed_map<std::string, std::uint64_t> map_;
  casty::distributed_topic<std::uint64_t> topic_;
  casty::distributed_lock lock_;
  std::uint64_t token_ = 0;
  casty::reply_to<bool> done_ = casty::ignored;
};

struct BeginLoad {
  data_load* load;
  casty::reply_to<bool> reply_to;
};

class data_node {
 public:
  explicit data_node(bench::host_node& host) : host_(host) {}

  std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    if (verb == "open") {
      const casty::sharding_options chosen = host_.sharding();
      data_ = host_.system().distributed(
          {"data", host_.open_journal(), chosen.num_shards, chosen.replication, chosen.role});
      return "{}";
    }
    if (verb == "status") {
      return host_.status("data");
    }
    if (verb == "subscribe" && data_) {
      (void)data_->topic<std::uint64_t>("topic").subscribe(subscriber_).get();
      return R"({"count":)" + std::to_string(received_->load()) + "}";
    }
    if (verb == "load" && data_) {
      data_load load(*data_, bench::read_plan(words));
      (void)host_.system().ask<BeginLoad>(loader_, &load).within(casty::duration::max()).get();
      return load.report();
    }
    if (std::string name; verb == "read" && data_ && words >> name) {
      const casty::structure_options patient{.timeout = bench::silence_max};
      return R"({"count":)" +
             (name == "increment"
                  ? std::to_string(data_->counter(name, patient).get().get())
                  : std::to_string(
                        data_->map<std::string, std::uint64_t>(name, patient).size().get())) +
             "}";
    }
    throw std::runtime_error("'" + command + "' is not a command, or open is missing");
  }

 private:
  bench::host_node& host_;
  std::optional<casty::distributed_data> data_;
  std::shared_ptr<std::atomic<std::uint64_t>> received_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  casty::actor_ref<std::uint64_t> subscriber_ = host_.system().spawn(
      casty::behaviors::receive<std::uint64_t>([count = received_](std::uint64_t /*message*/) {
        ++*count;
        return casty::behaviors::same;
      }));
  casty::actor_ref<BeginLoad> loader_ =
      host_.system().spawn(casty::behaviors::receive<BeginLoad>([](const BeginLoad& begin) {
        begin.load->begin(begin.reply_to);
        return casty::behaviors::same;
      }));
};

}  // namespace

int main(int argument_count, char** arguments) {
  return bench::serve_commands<data_node>({arguments + 1, arguments + argument_count});
}
