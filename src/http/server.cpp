#include "http/server.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/reject_if.hpp"
#include "observe/node_source.hpp"
#include "observe/station.hpp"
#include "os/process.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/services/thread_name.hpp"
#include "runtime/system/engine.hpp"

namespace casty {

namespace detail {

/// The ends of asks. Those that arrive together share one wake-up of the gateway's thread.
class http_outcomes {
 public:
  explicit http_outcomes(std::function<void()> wake) : wake_(std::move(wake)) {}

  void add(http::ask_outcome outcome) {
    const std::lock_guard lock(mutex_);
    if (wake_ != nullptr) {
      waiting_.push_back(std::move(outcome));
      waiting_.size() == 1 ? wake_() : void();
    }
  }
  [[nodiscard]] std::vector<http::ask_outcome> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(waiting_, {});
  }
  /// Later ones are dropped.
  void close() {
    const std::lock_guard lock(mutex_);
    wake_ = nullptr;
  }

 private:
  std::mutex mutex_;
  std::function<void()> wake_;
  std::vector<http::ask_outcome> waiting_;
};

void http_answer::succeed(byte_view reply) const {
  outcomes->add({connection, {reinterpret_cast<const char*>(reply.data()), reply.size()}});
}

void http_answer::fail() const {
  try {
    throw;
  } catch (const error& failure) {
    outcomes->add({connection, {}, std::make_unique<const error>(failure)});
  } catch (...) {
    outcomes->add({connection, {}, std::make_unique<const error>(errc::no_reply, "not encoded")});
  }
}

}  // namespace detail

namespace http {

namespace {

constexpr duration drain_max = duration::seconds(5);
constexpr duration refusal_log_interval = duration::seconds(10);
constexpr duration refusal_finding_span = duration::seconds(30);

// The node needs descriptors for its peers and files.
std::size_t connections_allowed(std::uint32_t wanted) {
  reject_if(wanted == 0, "http_options::connections_max is 0");
  return std::min<std::size_t>(wanted, os::descriptors_max() / 4);
}

struct gateway_meter final : observe::finding_source {
  static constexpr std::size_t statuses = 600;

  void add_metrics(detail::metric_list& to) override {
    to.add({"http_connections", "Open connections of HTTP gateways."}, {}, connections.load());
    for (std::size_t status = 0; status < statuses; ++status) {
      // Prometheus misses the first errors of a series that does not begin with 0.
      const bool has_alert = status == 500 || status == 503 || status == 504;
      if (const std::uint64_t count = responses.at(status); count != 0 || has_alert) {
        to.add({"http_responses_total", "Responses of HTTP gateways."},
               {{"status", std::to_string(status)}}, count);
      }
    }
  }

  void add_findings(std::vector<observe::finding>& to) override {
    if (system->now().count() < finding_ends_at) {
      to.push_back({"full_gateway", "The gateway at port " + std::to_string(port) +
                                        " has run out of connections. Look for slow entities on "
                                        "all nodes, or raise connections_max and ulimit -n."});
    }
  }

  // Both are constant once the meter is listed.
  const detail::system_services* system = nullptr;
  std::uint16_t port = 0;
  std::atomic<std::int64_t> finding_ends_at = INT64_MIN;
  std::atomic<std::size_t> connections = 0;
  std::array<std::atomic<std::uint64_t>, statuses> responses = {};
};

// The server destroys it when it stops, and runs no posted work afterwards.
class gateway_service final : public observe::http_service {
 public:
  gateway_service(actor_system& system, dispatcher& requests, observe::http_server& listener,
                  std::size_t connections_max)
      : log_(system.log()),
        requests_(requests),
        listener_(listener),
        connections_max_(connections_max),
        outcomes_(std::make_shared<detail::http_outcomes>(
            [this, poster = listener.poster()] { poster.post([this] { take_outcomes(); }); })) {
    meter_->system = detail::services_of(system);
    meter_->port = listener.port();
    enlist(detail::services_of(system)->measures.sources, meter_);
  }
  ~gateway_service() override { outcomes_->close(); }

  std::optional<response> admit(std::uint64_t connection, const request_head& head) override {
    auto admitted = requests_.admit(head);
    if (response* const given = std::get_if<response>(&admitted)) {
      return std::move(*given);
    }
    callers_.at(connection).request = std::get<admitted_request>(std::move(admitted));
    return std::nullopt;
  }

  observe::http_result serve(const request_head& /*head*/, std::string_view body,
                             const observe::http_responder& responder) override {
    caller& asker = callers_.at(responder.connection);
    if (auto refusal = refusal_of_body(asker.request, body)) {
      return std::move(*refusal);
    }
    if (asker.request.is_stream) {
      return open_stream(asker, responder);
    }
    const auto reserve = [&asker](std::size_t bytes) { return asker.message.resize(bytes); };
    if (auto refusal =
            requests_.send(asker.request, body, {outcomes_, responder.connection}, reserve)) {
      asker.message.release();
      return std::move(*refusal);
    }
    asker.is_asking = true;
    return observe::deferred_response();
  }

  response explain(const observe::http_refusal& refusal) const override {
    return response_of({refusal.status, refusal.code, refusal.detail, refusal.may_be_applied});
  }

  void on_open(std::uint64_t connection) override {
    ++meter_->connections;
    callers_.try_emplace(connection, listener_.budget());
  }

  void on_close(std::uint64_t connection) override {
    --meter_->connections;
    if (const auto found = callers_.find(connection); found != callers_.end()) {
      streams_ -= found->second.subscription != nullptr ? 1 : 0;
      found->second.has_left = true;
      if (!found->second.is_asking) {
        callers_.erase(found);
      }
    }
  }

  void on_response(unsigned status) override { ++meter_->responses.at(status); }

  void on_full() override {
    const duration now = meter_->system->now();
    ++refused_;
    meter_->finding_ends_at = (now + refusal_finding_span).count();
    if (now.count() >= logs_refusal_at_) {
      logs_refusal_at_ = (now + refusal_log_interval).count();
      log_.warning(
          "the gateway is out of connections, and refuses callers; look for slow entities, or "
          "raise connections_max and ulimit -n",
          {{"port", meter_->port},
           {"limit", connections_max_},
           {"refused", std::exchange(refused_, 0)}});
    }
  }

 private:
  // It lasts until both its connection and its ask have ended, because the ask keeps the message.
  struct caller {
    explicit caller(observe::http_budget& budget) : message(budget) {}

    admitted_request request = {};
    observe::http_budget::share message;
    std::shared_ptr<void> subscription;  // of a stream
    bool is_asking = false;
    bool has_left = false;
  };

  observe::http_result open_stream(caller& reader, const observe::http_responder& responder) {
    if (streams_ >= connections_max_ / 2) {
      on_full();
      return response_of(busy_problem("streams may use only half of connections_max"));
    }
    auto opened = requests_.open_stream(reader.request, responder);
    if (response* const refusal = std::get_if<response>(&opened)) {
      return std::move(*refusal);
    }
    reader.subscription = std::get<std::shared_ptr<void>>(std::move(opened));
    ++streams_;
    return observe::streamed_response();
  }

  void take_outcomes() {
    for (const ask_outcome& each : outcomes_->take()) {
      const auto found = callers_.find(each.connection);
      if (found == callers_.end() || found->second.has_left) {
        callers_.erase(each.connection);
        continue;
      }
      found->second.is_asking = false;
      found->second.message.release();
      try {
        listener_.respond(each.connection, requests_.respond(found->second.request, each));
      } catch (const std::exception& failed) {
        listener_.close(each.connection);
        log_.error("the gateway has lost a reply", {{"reason", failed.what()}});
      }
    }
  }

  logger log_;
  dispatcher& requests_;
  observe::http_server& listener_;
  std::size_t connections_max_;
  std::shared_ptr<detail::http_outcomes> outcomes_;
  std::shared_ptr<gateway_meter> meter_ = std::make_shared<gateway_meter>();
  std::map<std::uint64_t, caller> callers_;  // by their connections
  std::size_t streams_ = 0;
  std::uint64_t refused_ = 0;  // callers since the last line in the log
  std::int64_t logs_refusal_at_ = INT64_MIN;
};

const clock& real_clock_of(actor_system& system) {
  reject_if(detail::services_of(system)->owned_platform == nullptr,
            "a gateway needs a system with threads");
  return *detail::services_of(system)->platform.clock;
}

// A load balancer that polls /ready keeps sending requests until it has noticed the termination.
// The other half of the time remains for the last of these requests.
duration linger_allowed(detail::system_services& system) {
  const auto observer =
      std::static_pointer_cast<observe::station>(system.measures.observer.get().lock());
  if (observer == nullptr || !observer->views().conditions().is_probed()) {
    return duration::seconds(0);
  }
  const duration left = detail::engine_of(system).hooks->deadline() - system.now();
  return duration::nanoseconds(left.count() / 2);
}

}  // namespace

server::server(actor_system& system, dispatcher& requests, const http_options& options)
    : threads_([log = system.log()](const char* reason) {
        log.error("the gateway has lost a request", {{"reason", reason}});
      }),
      listener_(threads_, real_clock_of(system),
                {.name = "gateway",
                 .host = requests.address(),
                 .port = options.port,
                 .connections_max = connections_allowed(options.connections_max),
                 .body_bytes_max = std::uint64_t{1} << 20U,
                 .timeout_seconds = 10,
                 .content_type = "application/json",
                 .error_content_type = "application/problem+json",
                 .caller_header = options.caller_header}) {
  threads_.run_and_wait([] { detail::name_this_thread("casty-http"); });
  listener_.start(std::make_shared<gateway_service>(system, requests, listener_,
                                                    connections_allowed(options.connections_max)));
  const auto drain = [this, services = detail::services_of(system),
                      poster = listener_.poster()](termination_hold hold) {
    const duration linger_max = linger_allowed(*services);
    poster.post([this, linger_max, held = std::make_shared<termination_hold>(std::move(hold))] {
      listener_.drain(linger_max, held);
    });
  };
  hook_ = system.before_termination("http gateway", drain);
  system.log().info("the gateway serves HTTP", {{"host", options.host}, {"port", port()}});
}

// NOLINTNEXTLINE(bugprone-exception-escape): the service must not outlive the dispatcher
server::~server() { listener_.stop(drain_max); }

std::uint16_t server::port() const noexcept { return listener_.port(); }

}  // namespace http

}  // namespace casty
