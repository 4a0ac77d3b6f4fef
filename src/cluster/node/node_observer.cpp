#include "cluster/node/node_observer.hpp"

#include <chrono>
#include <future>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

#include "observe/station.hpp"

namespace casty::cluster {

namespace {

constexpr std::chrono::seconds report_timeout{1};
constexpr std::chrono::seconds request_timeout{4};  // the program casty waits for 5 s
constexpr std::string_view silent_network = "The network thread of this node does not reply.";

void add_traffic(detail::metric_list& to, const remote::node::traffic_counts& traffic) {
  constexpr detail::metric_info bytes{"remote_bytes_total", "Messages of actors between nodes."};
  to.add(bytes, {{"direction", "sent"}}, traffic.sent_bytes);
  to.add(bytes, {{"direction", "received"}}, traffic.received_bytes);
  to.add({"remote_queued_bytes", "Messages that other nodes have not acknowledged yet."}, {},
         traffic.queued_bytes);
  to.add({"remote_refusals_total", "Connections that this node has refused or given up."}, {},
         traffic.refusals);
}

}  // namespace

// Observers of the program may keep it after the node has ended.
class node_observer::source final : public observe::node_source {
 public:
  explicit source(const parts& observed) : parts_(observed) {}

  void close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }

  [[nodiscard]] bool has_cluster() override {
    const std::lock_guard lock(mutex_);
    return !is_closed_ && parts_.has_cluster;
  }

  [[nodiscard]] std::shared_ptr<const observe::node_report> report() override {
    const auto make = [](const parts& node) {
      observe::node_report made;
      if (node.has_cluster) {
        made = node.membership.administration().report(node.transport.boot_time());
      }
      add_traffic(made.metrics, node.node.traffic());
      return made;
    };
    const observe::finding silent{"silent_network", std::string(silent_network)};
    return std::make_shared<const observe::node_report>(
        on_network(make, report_timeout).value_or(observe::node_report{{silent}, silent, {}}));
  }

  void add_metrics(detail::metric_list& to) override { to.append(report()->metrics); }

  [[nodiscard]] std::string reply(std::string_view request) override {
    return required(
        [line = std::string(request)](const parts& node) { return node.membership.reply(line); });
  }

  [[nodiscard]] std::optional<observe::entity_place> place_of(const std::string& type,
                                                              std::uint32_t shard) override {
    return required([type, shard](const parts& node) {
      return node.membership.administration().place_of(type, shard);
    });
  }

  [[nodiscard]] std::string data() override {
    return required([](const parts& node) {
      return node.membership.administration().data().latest(node.transport.boot_time());
    });
  }

 private:
  template <class Work>
  using result_of = std::invoke_result_t<Work, const parts&>;

  // Work that begins after the timeout is left out: its caller has reported a failure.
  template <class Work>
  std::optional<result_of<Work>> on_network(const Work& work, std::chrono::seconds timeout) {
    const auto task = std::make_shared<std::packaged_task<result_of<Work>(const parts&)>>(work);
    std::future<result_of<Work>> result = task->get_future();
    {
      const std::lock_guard lock(mutex_);
      if (is_closed_) {
        return std::nullopt;
      }
      parts_.transport.post([waiting = std::weak_ptr(task), node = parts_] {
        if (const auto awaited = waiting.lock()) {
          (*awaited)(node);
        }
      });
    }
    if (result.wait_for(timeout) != std::future_status::ready) {
      return std::nullopt;
    }
    return std::optional<result_of<Work>>(std::in_place, result.get());
  }

  template <class Work>
  result_of<Work> required(const Work& work) {
    std::optional<result_of<Work>> result = on_network(work, request_timeout);
    if (!result) {
      throw observe::query_failure{503, std::string(silent_network)};
    }
    return std::move(*result);
  }

  const parts parts_;
  std::mutex mutex_;
  bool is_closed_ = false;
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
