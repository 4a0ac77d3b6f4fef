#include "archive/type_drop.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "archive/dormant_data.hpp"
#include "cluster/state/list_text.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::archive {

namespace {

using storage_verb = cluster::storage_order::verb;

// After a rolling update, the news of its last step arrives within this time.
constexpr duration dormancy_timeout = duration::seconds(5);

bool is_in_use(const part_client& client, const std::string& type) {
  return client.places().contains(type) && !client.unused().listed.contains(type);
}

cluster::node_reasons failures_in(const cluster::storage_reports& reports) {
  cluster::node_reasons failures;
  for (const auto& [address, report] : reports) {
    if (!report.failure.empty()) {
      failures[address] = report.failure;
    }
  }
  return failures;
}

class type_drop {
 public:
  type_drop(part_client& client, const cluster::transfer_order& order)
      : client_(&client),
        order_(&order),
        name_("'" + order.type + "'"),
        data_(client, order.type) {}

  // Changes nothing.
  task<archive_summary> plan() {
    require_unused();
    refuse_for(data_.state().possible_hosts, " may still be in use: ");
    const cluster::storage_reports reports = co_await data_.order(storage_verb::inspect);
    cluster::node_reasons absent = failures_in(reports);
    absent.merge(data_.absent_hosts(reports));
    refuse_for(absent, " cannot be dropped on all nodes: ");

    std::vector<std::string> hosts;
    for (const auto& [address, report] : reports) {
      refuse_plain_events(address, report);
      if (!report.stores.empty()) {
        hosts.push_back(address);
      }
    }
    reject_if(
        hosts.empty() && !client_->places().contains(order_->type),
        "neither the cluster nor its files have a type " + name_ + "; see: casty cluster shards");
    co_return summary_for(hosts, reports, absent);
  }

  task<void> carry_out() {
    co_await end_replication();
    co_await order_all(storage_verb::erase);
    co_await order_all(storage_verb::reset);
    co_await client_->survey();
    require_unused();
    const cluster::node_services& services = client_->services();
    services.copies.keep_outside(order_->type, {.version = services.journals.self().newest_epoch});

    cluster_parts running(*client_);
    auto describing = running.describe(
        [this](const std::string& type) { return !client_->places().at(type).hosts.empty(); });
    co_await describing;
    co_await data_.record_drop(&running);
  }

 private:
  void require_unused() const {
    if (is_in_use(*client_, order_->type)) {
      const std::vector<std::string>& hosts = client_->places().at(order_->type).hosts;
      throw error(errc::conflict, name_ + " is in use" +
                                      (hosts.empty() ? "" : " on " + cluster::list_text(hosts)) +
                                      "; first remove it from the program of each member");
    }
    if (dormant_data(*client_, order_->type).state().last_epoch != data_.state().last_epoch) {
      throw error(errc::conflict, name_ + " has been in use since the command began");
    }
  }

  [[nodiscard]] cluster::node_reasons without_excluded(cluster::node_reasons reasons) const {
    std::erase_if(reasons, [this](const auto& each) {
      return std::ranges::any_of(order_->excluded, [&](const std::string& excluded) {
        return net::is_same_address(each.first, excluded);
      });
    });
    return reasons;
  }

  void refuse_for(const cluster::node_reasons& reasons, const char* problem) const {
    if (const cluster::node_reasons left = without_excluded(reasons); !left.empty()) {
      std::string text = name_ + problem + cluster::reasons_text(left) +
                         "; nothing was changed; start or repair these nodes, or, if their data is "
                         "gone or you delete it yourself, add";
      for (const auto& each : left) {
        text += " --without " + each.first;
      }
      throw error(errc::unavailable, text);
    }
  }

  // Events outside of streams do not name their type, and only the removed code had their prefix.
  void refuse_plain_events(const std::string& address,
                           const cluster::storage_report& report) const {
    const std::string manual = R"(; see "Removing a type" in docs/types.md)";
    reject_if(report.has_database,
              name_ + " has its data in a database; delete it with drop_type.sql, and then " +
                  "repeat this command" + manual);
    reject_if(report.has_plain_file,
              name_ + " has events without replicas in a file of " + address +
                  ", beside other data; leave them behind with an export and an import" + manual);
  }

  [[nodiscard]] archive_summary summary_for(const std::vector<std::string>& hosts,
                                            const cluster::storage_reports& reports,
                                            const cluster::node_reasons& absent) const {
    const auto is_empty = [&](const std::string& host) {
      return !reports.at(host).has_copies && reports.at(host).records == 0;
    };
    const auto with_size = [&](const std::string& host) {
      return host + " (" + std::to_string(reports.at(host).records) + " records written)";
    };
    archive_summary summary;
    if (hosts.empty()) {
      summary.notes.push_back("No member has data of " + name_ + " in its storage. If the type " +
                              "had files or a database of its own, delete them yourself: exports " +
                              "do not mention a dropped type.");
    } else if (order_->only_plans && std::ranges::all_of(hosts, is_empty)) {
      summary.notes.push_back("The copies of " + name_ + " on " + cluster::list_text(hosts) +
                              " are already empty.");
    } else if (order_->only_plans) {
      summary.notes.push_back("All entities of " + name_ + " lose their events, snapshots, " +
                              "reminders, open calls and open deliveries for good, on " +
                              cluster::list_text(hosts, with_size) + '.');
      summary.notes.emplace_back(
          "A type or an object of distributed data that the program starts only on demand looks "
          "unused, too. Make sure that the program no longer has it.");
    }
    for (const auto& each : absent) {
      summary.notes.push_back("Any copies on " + each.first +
                              " stay. Delete that file, or repeat the drop with that node, before "
                              "you host the type again.");
    }
    return summary;
  }

  // Without the in-sync sets, a later owner compares the lists of the stores, as in a new cluster.
  // So this step loses no data, and lets the owner find the mark of the next one.
  task<void> end_replication() {
    for (detail::retry_schedule retries = client_->new_retries();;) {
      co_await client_->survey();
      require_unused();
      const cluster::unused_type current = dormant_data(*client_, order_->type).state();
      if (client_->services().sessions.view()->self == 0) {
        throw error(errc::unavailable, "this node is not a member of a cluster");
      }
      if (!current.copies) {
        co_return;
      }
      if (!retries.has_failed()) {
        std::vector<cluster::recovered_shard> shards(current.copies->rows.size());
        for (std::uint32_t shard = 0; shard < shards.size(); ++shard) {
          shards[shard] = {shard, current.copies->rows[shard].version};
        }
        client_->services().copies.recover(order_->type, std::move(shards));
      }
      auto waiting =
          client_->prepare_retry(retries, unavailable_part("the cluster has not agreed on it"));
      co_await waiting;
    }
  }

  // A host that has left since the plan must fail the step, too.
  task<void> order_all(storage_verb action) {
    order_->importing.on_progress(
        {action == storage_verb::erase ? "erasing the copies" : "resetting the stores"});
    const cluster::storage_reports reports = co_await data_.order(action);
    cluster::node_reasons failures = failures_in(reports);
    failures.merge(data_.absent_hosts(reports));
    if (const cluster::node_reasons left = without_excluded(failures); !left.empty()) {
      throw error(errc::unavailable, cluster::reasons_text(left));
    }
  }

  part_client* client_;
  const cluster::transfer_order* order_;
  std::string name_;  // in quotes
  dormant_data data_;
};

}  // namespace

task<archive_summary> drop_type(part_client* client, cluster::transfer_order order) {
  const auto may_be_used = [&] {
    return is_in_use(*client, order.type) ||
           !dormant_data(*client, order.type).state().possible_hosts.empty();
  };
  co_await client->survey();
  for (const duration end = client->now() + dormancy_timeout;
       may_be_used() && client->now() < end;) {
    auto pausing = client->pause(duration::milliseconds(100));
    co_await pausing;
    co_await client->survey();
  }
  type_drop drop(*client, order);
  archive_summary summary = co_await drop.plan();
  if (!order.only_plans) {
    try {
      co_await drop.carry_out();
    } catch (const error& failed) {
      throw error(failed.code(), std::string(detail::detail_of(failed)) +
                                     "; some data may be deleted already, so repeat the command");
    }
  }
  co_return summary;
}

}  // namespace casty::archive
