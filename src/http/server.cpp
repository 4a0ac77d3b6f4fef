#include "http/server.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/resource.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include "core/reject_if.hpp"
#include "http/connection.hpp"
#include "observe/node_source.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/services/thread_name.hpp"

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

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr std::int64_t drain_ticks_max = 5 * ticks_a_second;
constexpr std::int64_t refusal_log_ticks = 10 * ticks_a_second;
constexpr std::int64_t refusal_finding_ticks = 30 * ticks_a_second;

// The node needs descriptors for its peers and files.
std::size_t connections_allowed(std::uint32_t wanted) {
  reject_if(wanted == 0, "http_options::connections_max is 0");
  rlimit files = {};
  return ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? std::min<rlim_t>(wanted, files.rlim_cur / 4)
                                                 : wanted;
}

struct gateway_meter final : observe::finding_source {
  static constexpr std::size_t statuses = 600;

  void add_metrics(detail::metric_list& to) override {
    to.add({"http_connections", "Open connections of HTTP gateways."}, {}, connections.load());
    for (std::size_t status = 0; status < statuses; ++status) {
      if (const std::uint64_t count = responses.at(status); count != 0) {
        to.add({"http_responses_total", "Responses of HTTP gateways."},
               {{"status", std::to_string(status)}}, count);
      }
    }
  }

  void add_findings(std::vector<observe::finding>& to) override {
    if (finding_ticks_left > 0) {
      to.push_back({"full_gateway", "The gateway at port " + std::to_string(port) +
                                        " has run out of connections. Look for slow entities on "
                                        "all nodes, or raise connections_max and ulimit -n."});
    }
  }

  std::uint16_t port = 0;  // constant once the meter is listed
  std::atomic<std::int64_t> finding_ticks_left = 0;
  std::atomic<std::size_t> connections = 0;
  std::array<std::atomic<std::uint64_t>, statuses> responses = {};
};

}  // namespace

class server::loop final : private connection_host {
 public:
  loop(actor_system& system, dispatcher& dispatching, const http_options& options)
      : log_(system.log()),
        connections_max_(connections_allowed(options.connections_max)),
        acceptor_(io_, tcp::endpoint(asio::ip::make_address(dispatching.address()), options.port)),
        port_(acceptor_.local_endpoint().port()) {
    requests = &dispatching;
    outcomes = std::make_shared<detail::http_outcomes>(
        [this] { asio::post(io_, [this] { take_outcomes(); }); });
    ::fcntl(acceptor_.native_handle(), F_SETFD, FD_CLOEXEC);
    meter_->port = port_;
    enlist(detail::services_of(system)->measures.sources, meter_);
    accept();
    await_tick();
    asio::post(thread_, [this] { run(); });
  }

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

  void drain(termination_hold hold) {
    asio::post(io_, [this, hold = std::move(hold)]() mutable {
      hold_ = std::move(hold);
      begin_drain();
    });
  }

  void stop() {
    asio::post(io_, [this] {
      stops_at_ = tick + drain_ticks_max;
      begin_drain();
    });
    thread_.join();
    outcomes->close();
  }

 private:
  // An exception, as for a lack of memory, leaves its connection to the timeouts.
  void run() {
    detail::name_this_thread("casty-http");
    while (!io_.stopped()) {
      try {
        io_.run();
      } catch (const std::exception& failed) {
        log_.error("the gateway has lost a request", {{"reason", failed.what()}});
      }
    }
  }

  void accept() {
    is_accepting_ = true;
    acceptor_.async_accept(io_, [this](const boost::system::error_code& failed, tcp_socket made) {
      is_accepting_ = false;
      if (!failed) {  // otherwise no descriptor may be left, and the next tick tries again
        accept();
        serve(std::move(made));
      }
    });
  }

  // Silent callers must not keep others out, so the one that has waited longest has to go.
  void serve(tcp_socket socket) {
    boost::system::error_code ignored;
    ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
    ignored = socket.non_blocking(true, ignored);
    ignored = socket.set_option(tcp::no_delay(true), ignored);
    if (connections_.size() >= connections_max_) {
      const auto waited = [](const auto& each) { return each.second->waited(); };
      const auto silent = std::ranges::max_element(connections_, {}, waited);
      if (waited(*silent) < 2) {
        count(503);
        report_refusal();
        return refuse_connection(std::move(socket));
      }
      std::shared_ptr(silent->second)->close();
    }
    const auto added = std::make_shared<connection>(static_cast<connection_host&>(*this),
                                                    ++last_number_, std::move(socket));
    connections_.emplace(last_number_, added);
    meter_->connections = connections_.size();
    added->begin_request();
  }

  void report_refusal() {
    ++refused_;
    meter_->finding_ticks_left = refusal_finding_ticks;
    if (tick >= logs_refusal_at_) {
      logs_refusal_at_ = tick + refusal_log_ticks;
      log_.warning(
          "the gateway is out of connections, and refuses callers; look for slow entities, or "
          "raise connections_max and ulimit -n",
          {{"port", port_}, {"limit", connections_max_}, {"refused", std::exchange(refused_, 0)}});
    }
  }

  void await_tick() {
    timer_.expires_after(std::chrono::milliseconds(1000 / ticks_a_second));
    timer_.async_wait([this](const boost::system::error_code& /*cancelled*/) {
      await_tick();
      if (++tick >= stops_at_) {
        io_.stop();
      }
      if (meter_->finding_ticks_left > 0) {
        --meter_->finding_ticks_left;
      }
      if (!is_accepting_ && !is_draining) {
        accept();
      }
      for (auto next = connections_.begin(); next != connections_.end();) {
        // A caller may only have ended its input, so its reply is given up only for others.
        const std::shared_ptr<connection> each = (next++)->second;
        2 * connections_.size() > connections_max_ && each->is_abandoned() ? each->close()
                                                                           : each->check_time();
      }
    });
  }

  void take_outcomes() {
    for (const ask_outcome& each : outcomes->take()) {
      if (const auto found = connections_.find(each.connection); found != connections_.end()) {
        try {
          found->second->take(each);
        } catch (const std::exception& failed) {
          log_.error("the gateway has lost a reply", {{"reason", failed.what()}});
          std::shared_ptr(found->second)->close();
        }
      }
    }
  }

  // Callers whose connections the kernel has accepted already are served, too.
  void begin_drain() {
    boost::system::error_code failed;
    for (failed = acceptor_.non_blocking(true, failed); !failed && !is_draining;) {
      if (tcp_socket waiting = acceptor_.accept(io_, failed); !failed) {
        serve(std::move(waiting));
      }
    }
    is_draining = true;
    failed = acceptor_.close(failed);
    forget(0);
  }

  void count(unsigned status) override { ++meter_->responses.at(status); }

  void forget(std::uint64_t number) override {
    connections_.erase(number);
    meter_->connections = connections_.size();
    if (is_draining && connections_.empty()) {
      hold_.release();
      stops_at_ == INT64_MAX ? void() : io_.stop();
    }
  }

  logger log_;
  std::size_t connections_max_;
  std::shared_ptr<gateway_meter> meter_ = std::make_shared<gateway_meter>();
  asio::io_context io_{1};
  asio::basic_socket_acceptor<tcp, asio::io_context::executor_type> acceptor_;
  std::uint16_t port_;
  asio::steady_timer timer_{io_};
  std::map<std::uint64_t, std::shared_ptr<connection>> connections_;
  std::uint64_t last_number_ = 0;
  std::uint64_t refused_ = 0;  // connections since the last line in the log
  std::int64_t logs_refusal_at_ = 0;
  bool is_accepting_ = false;
  std::int64_t stops_at_ = INT64_MAX;
  termination_hold hold_;
  asio::thread_pool thread_{1};
};

server::server(actor_system& system, dispatcher& requests, const http_options& options) {
  reject_if(detail::services_of(system)->owned_platform == nullptr,
            "a gateway needs a system with threads");
  try {
    loop_ = std::make_shared<loop>(system, requests, options);
  } catch (const boost::system::system_error& failed) {
    throw error(errc::unavailable, "the gateway cannot listen at port " +
                                       std::to_string(options.port) + " of " + options.host + ": " +
                                       failed.code().message());
  }
  try {
    hook_ = system.before_termination(
        "http gateway", [held = loop_](termination_hold hold) { held->drain(std::move(hold)); });
  } catch (...) {
    loop_->stop();
    throw;
  }
  system.log().info("the gateway serves HTTP", {{"host", options.host}, {"port", port()}});
}

// NOLINTNEXTLINE(bugprone-exception-escape): the loop must not outlive its server
server::~server() { loop_->stop(); }

std::uint16_t server::port() const noexcept { return loop_->port(); }

}  // namespace http

}  // namespace casty
