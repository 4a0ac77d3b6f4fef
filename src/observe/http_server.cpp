#include "observe/http_server.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "casty/core/error.hpp"
#include "observe/http_connection.hpp"
#include "observe/http_syntax.hpp"
#include "os/new_socket.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

std::int64_t ticks_in(duration span) { return span.count() / (1'000'000'000 / ticks_a_second); }

}  // namespace

/// Takes work from any thread to the thread of a server, until that server stops.
class http_mailbox : public std::enable_shared_from_this<http_mailbox> {
 public:
  http_mailbox(asio::io_context& io, http_listener& listener) : io_(io), listener_(&listener) {}

  template <class Work>
  void post(Work work) {
    const std::lock_guard lock(mutex_);
    if (listener_ != nullptr) {
      asio::post(io_, [self = shared_from_this(), work = std::move(work)] {
        if (self->listener_ != nullptr) {
          work(*self->listener_);
        }
      });
    }
  }

  /// True if the stream had no waiting event, so that a call of `take_event` must be posted.
  [[nodiscard]] bool replace_event(std::uint64_t connection, stream_event event) {
    const std::lock_guard lock(mutex_);
    return listener_ != nullptr && events_.insert_or_assign(connection, std::move(event)).second;
  }
  [[nodiscard]] stream_event take_event(std::uint64_t connection) {
    const std::lock_guard lock(mutex_);
    stream_event event = std::move(events_.at(connection));
    events_.erase(connection);
    return event;
  }

  void close() {
    const std::lock_guard lock(mutex_);
    listener_ = nullptr;
    events_.clear();
  }

 private:
  std::mutex mutex_;
  asio::io_context& io_;
  http_listener* listener_;  // only the server's thread writes it, and so reads it without the lock
  std::map<std::uint64_t, stream_event> events_;
};

/// Its operations and connections keep it alive.
class http_listener final : public connection_host,
                            public std::enable_shared_from_this<http_listener> {
 public:
  http_listener(asio::io_context& io, const clock& time, const http_server_options& given)
      : io_(io), clock_(time), acceptor_(io), protocol_(tcp::v4()) {
    options = given;
    const tcp::endpoint local(asio::ip::make_address(given.host), given.port);
    protocol_ = local.protocol();
    os::listen_at(acceptor_, local);
    port_ = acceptor_.local_endpoint().port();
  }

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
  [[nodiscard]] http_responder responder_of(std::uint64_t connection) const {
    return {mailbox_, connection};
  }

  void accept() {
    acceptor_.async_wait(tcp::acceptor::wait_read,
                         [this, self = shared_from_this()](error_code failed) {
                           is_accepting_ = false;
                           if (state == stage::stopped) {
                             return;
                           }
                           keep_ticking();
                           tcp_socket made = failed ? tcp_socket(io_) : take_caller(failed);
                           // Otherwise no descriptor may be left, and the next tick tries again.
                           if (!failed || os::has_no_caller(failed)) {
                             accept();
                           }
                           if (!failed) {
                             serve(std::move(made));
                           }
                         });
    is_accepting_ = true;
  }

  template <class Step>
  void visit(std::uint64_t number, const Step& step) {
    if (const auto found = connections_.find(number); found != connections_.end()) {
      const std::shared_ptr<http_connection> held = found->second;
      held->run([&] { step(*held); });
    }
  }

  void drain(duration linger_max, std::shared_ptr<void> hold) {
    hold_ = std::move(hold);
    if (state == stage::serving) {
      state = stage::lingering;
      drains_at_ = tick + ticks_in(linger_max);
    }
    keep_ticking();
    advance();
  }

  [[nodiscard]] std::future<void> stop(duration timeout) {
    state = std::max(state, stage::lingering);
    drains_at_ = tick;
    stops_at_ = tick + ticks_in(timeout);
    keep_ticking();
    advance();
    return stopped_.get_future();
  }

 private:
  template <class Step>
  void visit_all(const Step& step) {
    for (auto next = connections_.begin(); next != connections_.end();) {
      const std::shared_ptr<http_connection> held = (next++)->second;
      held->run([&] { step(*held); });
    }
  }

  // Silent callers must not keep others out, so the one that has waited longest has to go.
  [[nodiscard]] bool make_room() {
    const auto silence = [](const auto& each) { return each.second->silent_ticks(); };
    const auto longest = std::ranges::max_element(connections_, {}, silence);
    if (longest == connections_.end() ||
        silence(*longest) < (options.serves_probes ? 0 : ticks_a_second / 2)) {
      return false;
    }
    std::shared_ptr(longest->second)->close();
    return true;
  }

  [[nodiscard]] tcp_socket take_caller(error_code& failed) {
    tcp_socket made(io_);
    os::assign_new(made, protocol_, os::accept_caller(acceptor_.native_handle()), failed);
    return made;
  }

  void serve(tcp_socket socket) {
    error_code ignored;
    ignored = socket.non_blocking(true, ignored);
    ignored = socket.set_option(tcp::no_delay(true), ignored);
    if (connections_.size() >= options.connections_max && !make_room()) {
      service->on_full();
      return refuse_connection(*this, std::move(socket));
    }
    const std::uint64_t number = ++last_number_;
    connections_.emplace(number, std::make_shared<http_connection>(
                                     shared_from_this(), responder_of(number), std::move(socket)));
    visit(number, [&](http_connection& added) {
      service->on_open(number);
      added.begin_request();
    });
  }

  void forget(std::uint64_t number) override {
    connections_.erase(number);
    service->on_close(number);
    if (state == stage::draining && connections_.empty()) {
      asio::post(io_, [self = shared_from_this()] { self->advance(); });
    }
  }

  void keep_ticking() {
    if (is_ticking_) {
      return;
    }
    timer_.expires_after(std::chrono::milliseconds(1000 / ticks_a_second));
    timer_.async_wait([self = shared_from_this()](const error_code&) { self->on_tick(); });
    is_ticking_ = true;
    date = http_date(clock_.wall_time());
  }

  // An idle server lets its thread sleep.
  void on_tick() {
    is_ticking_ = false;
    ++tick;
    const bool is_idle =
        state == stage::serving && is_accepting_ && connections_.empty() && tick >= quiet_at;
    if (is_idle || state == stage::stopped) {
      return;
    }
    keep_ticking();
    advance();
    if (!is_accepting_ && acceptor_.is_open()) {
      accept();
    }
    visit_all([this](http_connection& each) {
      // A caller may only have ended its input, so its reply is given up only for others.
      const bool is_crowded =
          !options.serves_probes && 2 * connections_.size() > options.connections_max;
      is_crowded&& each.is_abandoned() ? each.close() : each.check_time();
    });
  }

  // Enters the stages that are due.
  void advance() {
    if (state == stage::lingering && tick >= std::min(drains_at_, quiet_at)) {
      close_port();
      state = stage::draining;
      visit_all([](http_connection& each) { each.end_stream(); });
    }
    if (state != stage::draining || (!connections_.empty() && tick < stops_at_)) {
      return;
    }
    hold_ = nullptr;
    if (stops_at_ != INT64_MAX) {
      state = stage::stopped;
      visit_all([](http_connection& each) { each.close(); });
      mailbox_->close();
      service = nullptr;
      timer_.cancel();
      stopped_.set_value();
    }
  }

  // Callers whose connections the kernel has accepted already are served, too.
  void close_port() {
    error_code failed;
    for (int left = tcp::socket::max_listen_connections; !failed && service && left > 0; --left) {
      if (tcp_socket waiting = take_caller(failed); !failed) {
        serve(std::move(waiting));
      } else if (failed == asio::error::connection_aborted) {
        failed.clear();
      }
    }
    failed = acceptor_.close(failed);
  }

  asio::io_context& io_;
  const clock& clock_;
  asio::basic_socket_acceptor<tcp, asio::io_context::executor_type> acceptor_;
  tcp protocol_;
  std::uint16_t port_ = 0;
  asio::steady_timer timer_{io_};
  std::shared_ptr<http_mailbox> mailbox_ = std::make_shared<http_mailbox>(io_, *this);
  std::map<std::uint64_t, std::shared_ptr<http_connection>> connections_;
  std::uint64_t last_number_ = 0;
  bool is_accepting_ = false;
  bool is_ticking_ = false;
  std::int64_t drains_at_ = INT64_MAX;
  std::int64_t stops_at_ = INT64_MAX;
  std::shared_ptr<void> hold_;
  std::promise<void> stopped_;
};

void http_responder::respond(http_response response) const {
  mailbox->post([number = connection, response = std::move(response)](http_listener& listener) {
    listener.visit(number, [&response](http_connection& found) { found.take(response); });
  });
}

void http_responder::push(stream_event event) const {
  if (mailbox->replace_event(connection, std::move(event))) {
    mailbox->post([self = *this](http_listener& listener) {
      const stream_event newest = self.mailbox->take_event(self.connection);
      listener.visit(self.connection, [&newest](http_connection& found) { found.push(newest); });
    });
  }
}

void http_responder::post(std::function<void()> work) const {
  mailbox->post([work = std::move(work)](http_listener& /*listener*/) { work(); });
}

http_server::http_server(io_threads& threads, const clock& time, const http_server_options& options)
    : threads_(threads) {
  try {
    listener_ = std::make_shared<http_listener>(threads.sockets(), time, options);
  } catch (const boost::system::system_error& failed) {
    throw error(errc::unavailable, "the " + options.name + " cannot listen at port " +
                                       std::to_string(options.port) + " of " + options.host + ": " +
                                       failed.code().message());
  }
}

// NOLINTNEXTLINE(bugprone-exception-escape): the service must not be called any more
http_server::~http_server() { stop(duration::seconds(0)); }

void http_server::start(std::shared_ptr<http_service> service) {
  threads_.run_and_wait([&] {
    listener_->service = std::move(service);
    listener_->accept();
  });
}

void http_server::stop(duration timeout) {
  if (!std::exchange(is_stopped_, true)) {
    std::future<void> stopped;
    threads_.run_and_wait([&] { stopped = listener_->stop(timeout); });
    stopped.get();
  }
}

std::uint16_t http_server::port() const noexcept { return listener_->port(); }

http_responder http_server::poster() const { return listener_->responder_of(0); }

http_budget& http_server::budget() noexcept { return listener_->budget; }

void http_server::respond(std::uint64_t connection, const http_response& response) {
  listener_->visit(connection, [&response](http_connection& found) { found.take(response); });
}

void http_server::close(std::uint64_t connection) {
  listener_->visit(connection, [](http_connection& found) { found.close(); });
}

void http_server::drain(duration linger_max, std::shared_ptr<void> hold) {
  listener_->drain(linger_max, std::move(hold));
}

}  // namespace casty::observe
