#include "ledger/cluster/stored_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <future>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence/sqlite_journal.hpp"

#include "ledger/bytes.hpp"
#include "ledger/cluster/ledger_entities.hpp"
#include "ledger/cluster/loopback.hpp"
#include "ledger/journal/node_files.hpp"
#include "ledger/journal/shard_projections.hpp"

namespace ledger {

namespace {

constexpr std::chrono::seconds log_start_timeout{90};
constexpr casty::duration log_ask_timeout = casty::duration::seconds(1);

casty::cluster_options reading_node_options(unsigned number, unsigned nodes) {
  casty::cluster_options options{.name = "ledger",
                                 .host = loopback_host(),
                                 .port = loopback_port(number),
                                 .workers = 1,
                                 .log = casty::log_level::error};
  for (unsigned each = 1; each <= nodes; ++each) {
    options.seed_nodes.push_back(loopback_address(each));
  }
  return options;
}

struct reading_node {
  reading_node(const casty::cluster_options& options, const std::string& file)
      : journal(casty::sqlite_journal(file)),
        system(options),
        entities(spawn_entities(system,
                                {.journal = journal, .replication = replication_for(options)})) {}

  casty::journal journal;
  casty::clustered_actor_system system;
  ledger_entities entities;
};

class stored_cluster final : public stored_journal {
 public:
  stored_cluster(const std::string& folder, unsigned nodes, signals& stopped)
      : folder_(folder), stopped_(stopped), files_(folder, nodes, false, stopped) {
    for (unsigned number = 1; number <= nodes; ++number) {
      nodes_.emplace_back(reading_node_options(number, nodes), files_.file_of(number));
    }
  }
  // The nodes leave together. Otherwise each one would hand its shards to the next one.
  ~stored_cluster() override {
    std::vector<std::future<bool>> leaving;
    leaving.reserve(nodes_.size());
    for (reading_node& each : nodes_) {
      leaving.push_back(
          std::async(std::launch::async, [&each] { return each.system.terminate(); }));
    }
  }

  [[nodiscard]] input_progress read_progress() override { return ask_log<GetProgress>(); }
  [[nodiscard]] std::string batch_id(std::uint64_t batch) override {
    return ask_log<GetBatchId>(batch);
  }

  // The shards have no common order, so the audit takes all batches as one.
  void add_to(const std::shared_ptr<audit>& result, std::uint64_t last_batch) override {
    const auto add = [&result](const casty::event_position& place, const auto& event) {
      result->add(place, event);
    };
    project(last_batch, {add, add});
    result->add(events::BatchDone{.batch = last_batch});
  }

  [[nodiscard]] std::vector<statement_row> statement_of(const std::string& account) override {
    std::vector<statement_row> rows;
    const auto add = [&](const casty::event_position& place, const auto& event) {
      if (account_in(place.entity) == account) {
        add_row(rows, event);
      }
    };
    project(UINT64_MAX, {add, add});
    return rows;
  }

 private:
  void project(std::uint64_t last_batch, account_event_handlers handlers) {
    reading_node& node = nodes_.front();
    (void)project_shards(node.system, {.shards = node.entities.shards,
                                       .last_batch = last_batch,
                                       .handlers = std::move(handlers),
                                       .while_waiting = [this] { stopped_.check(); }});
  }

  // Asks fail until the cluster has formed, and the log has started.
  template <class Request, class... Fields>
  casty::reply_of<Request> ask_log(const Fields&... fields) {
    reading_node& node = nodes_.front();
    const auto deadline = std::chrono::steady_clock::now() + log_start_timeout;
    while (std::chrono::steady_clock::now() < deadline) {
      stopped_.check();
      auto asked = node.system.ask<Request>(node.entities.log, fields...);
      if (auto reply = std::move(asked).within(log_ask_timeout).wait()) {
        return std::move(*reply);
      }
    }
    throw file_error("cannot read " + folder_ + ": its nodes did not reply within " +
                     std::to_string(log_start_timeout.count()) + " s");
  }

  std::string folder_;
  signals& stopped_;
  node_files files_;
  std::deque<reading_node> nodes_;
};

}  // namespace

std::unique_ptr<stored_journal> open_stored_cluster(const std::string& folder, signals& stopped) {
  return std::make_unique<stored_cluster>(folder, nodes_in(folder), stopped);
}

}  // namespace ledger
