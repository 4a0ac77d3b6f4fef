#include "cluster/node/node_observer.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include "cluster/node/network_queries.hpp"
#include "observe/station.hpp"

namespace casty::cluster {

namespace {

constexpr std::chrono::seconds request_timeout{4};  // the program casty waits for 5 s

}  // namespace

// Observers of the program may keep it after the node has ended.
class node_observer::source final : public observe::node_source {
 public:
  explicit source(const parts& observed) : queries_(observed) {}

  void close() { queries_.close(); }

  [[nodiscard]] bool has_cluster() override {
    return queries_.holds([](const parts& node) { return node.has_cluster.load(); });
  }

  [[nodiscard]] std::shared_ptr<const observe::node_report> report() override {
    return std::make_shared<const observe::node_report>(queries_.report([](const parts& node) {
      observe::node_report made;
      if (node.has_cluster) {
        made = node.membership.administration().report(node.transport.boot_time());
        made.metrics.add(
            {"cluster_client_refusals_total", "Attempts of clients that this leader has refused."},
            {}, node.membership.clients().refusals());
      }
      return made;
    }));
  }

  void announce_page(const std::string& host, std::uint16_t port) override {
    (void)queries_.holds([&](const parts& node) {
      node.transport.post([&membership = node.membership, host, port] {
        membership.administration().announce_page(host, port);
      });
      return true;
    });
  }

  void add_metrics(detail::metric_list& to) override { to.append(report()->metrics); }

  [[nodiscard]] std::string reply(std::string_view request) override {
    return required(
        [line = std::string(request)](const parts& node) { return node.membership.reply(line); });
  }

  [[nodiscard]] std::optional<observe::entity_place> place_of(const std::string& type,
                                                              std::uint32_t shard) override {
    return required([type, shard](const parts& node) {
      return node.membership.administration().place_of(node.transport.boot_time(), type, shard);
    });
  }

  [[nodiscard]] std::string data() override {
    return required([](const parts& node) {
      return node.membership.administration().data().latest(node.transport.boot_time());
    });
  }

 private:
  template <class Work>
  network_queries<parts>::result_of<Work> required(const Work& work) {
    auto result = queries_.run(work, request_timeout);
    if (!result) {
      throw observe::query_failure{503, std::string(silent_network)};
    }
    return std::move(*result);
  }

  network_queries<parts> queries_;
};

node_observer::node_observer(const parts& observed, const std::string& address)
    : station_(observe::station::of_system(observed.system, address)),
      source_(std::make_shared<source>(observed)) {
  station_->views().set_node(source_);
  // Last: without the node, `/ready` would not wait for its cluster.
  try {
    http_ = station_->serve_http({});
  } catch (...) {
    source_->close();
    throw;
  }
}

node_observer::~node_observer() { source_->close(); }

}  // namespace casty::cluster
