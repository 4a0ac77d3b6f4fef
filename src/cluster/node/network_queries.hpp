/// @file
/// Lets the threads of an observer read the state that belongs to the network's thread.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "observe/node_source.hpp"
#include "remote/node.hpp"

namespace casty::cluster {

inline constexpr std::string_view silent_network =
    "The network thread of this node does not reply.";

/// Observers of the program may keep it after the node has ended.
///
/// @tparam Parts  References, among them `transport` and `node`. They are valid until `close`, and
///                for as long as the network runs.
/// @thread        Any.
template <class Parts>
class network_queries {
 public:
  template <class Work>
  using result_of = std::invoke_result_t<Work, const Parts&>;

  explicit network_queries(const Parts& observed) : parts_(observed) {}

  void close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }

  /// Checks a condition on the caller's thread. False after `close`.
  template <class Condition>
  [[nodiscard]] bool holds(const Condition& condition) {
    const std::lock_guard lock(mutex_);
    return !is_closed_ && condition(parts_);
  }

  /// Work that begins after the timeout is left out: its caller has reported a failure.
  template <class Work>
  [[nodiscard]] std::optional<result_of<Work>> run(const Work& work, std::chrono::seconds timeout) {
    const auto task = std::make_shared<std::packaged_task<result_of<Work>(const Parts&)>>(work);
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

  /// The result of `make`, with the traffic of the node.
  [[nodiscard]] observe::node_report report(observe::node_report (*make)(const Parts&)) {
    const auto with_traffic = [make](const Parts& observed) {
      observe::node_report made = make(observed);
      add_traffic(made.metrics, observed.node.traffic());
      return made;
    };
    const observe::finding silent{"silent_network", std::string(silent_network)};
    return run(with_traffic, report_timeout).value_or(observe::node_report{{silent}, silent, {}});
  }

 private:
  static constexpr std::chrono::seconds report_timeout{1};

  static void add_traffic(detail::metric_list& to, const remote::node::traffic_counts& traffic) {
    constexpr detail::metric_info bytes{"remote_bytes_total",
                                        "Bytes of the messages of actors between nodes."};
    to.add(bytes, {{"direction", "sent"}}, traffic.sent_bytes);
    to.add(bytes, {{"direction", "received"}}, traffic.received_bytes);
    to.add({"remote_queued_bytes",
            "Bytes of the messages that other nodes have not acknowledged yet."},
           {}, traffic.queued_bytes);
    to.add({"remote_refusals_total", "Connections that this node has refused or given up."}, {},
           traffic.refusals);
  }

  const Parts parts_;
  std::mutex mutex_;
  bool is_closed_ = false;
};

}  // namespace casty::cluster
