#include "net/transport/tcp.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>
#include <vector>

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <openssl/rand.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "casty/core/error.hpp"
#include "net/transport/event_loop.hpp"
#include "net/transport/host_and_port.hpp"
#include "net/transport/ip_address.hpp"
#include "net/transport/new_socket.hpp"
#include "net/transport/stranger_throttle.hpp"
#include "net/transport/tcp_connect.hpp"

namespace casty::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// How long data may stay unacknowledged, from the first retransmission. With a heartbeat every
// second, a peer that receives nothing any more is noticed within 4 s, even if its own data still
// arrives.
constexpr int user_timeout_ms = 2000;
constexpr std::size_t read_bytes_max = 64U << 10;
constexpr std::size_t read_bytes_min = 512;
// The time to handle the bytes of one read. Other streams wait meanwhile.
constexpr std::chrono::microseconds handling_time_max{20};
// The pause after an incoming connection could not be accepted for lack of file descriptors.
constexpr std::chrono::milliseconds accept_again_after{100};
constexpr std::chrono::minutes report_interval{1};

// The state of a stream, which exists until the last callback has run. After the end of the stream,
// `events` is null.
struct tcp_state final : deferred_task {
  tcp_state(event_loop& runs, stranger_throttle& strangers, tcp::socket made)
      : loop(runs), throttle(&strangers), socket(std::move(made)) {
    error_code failed;
    const tcp::endpoint peer = socket.remote_endpoint(failed);
    source = failed ? std::string() : source_of(peer.address());
  }

  // Called after all bytes were written.
  void run() override {
    if (events != nullptr) {
      events->drained();
    }
  }

  event_loop& loop;
  stranger_throttle* throttle;  // null if the peer is authenticated
  tcp::socket socket;
  std::string source;
  stream_events* events = nullptr;
  std::vector<std::byte> read = std::vector<std::byte>(read_bytes_min);  // grows when it is full
  std::size_t read_bytes = read_bytes_max;                               // of the next read
  bool has_received = false;
};

void close(tcp_state& state, std::string_view reason) {
  error_code ignored;
  state.socket.close(ignored);
  if (stream_events* events = std::exchange(state.events, nullptr); events != nullptr) {
    events->closed(reason);
  }
}

// A peer that sends many small messages gets short reads, so that it does not delay other peers.
void deliver(tcp_state& state, std::size_t count) {
  const auto begin = std::chrono::steady_clock::now();
  state.events->received(byte_view(state.read).first(count));
  const auto spent = std::chrono::steady_clock::now() - begin;
  if (spent > handling_time_max) {
    state.read_bytes = std::max(state.read_bytes / 2, read_bytes_min);
  } else if (spent < handling_time_max / 2) {
    state.read_bytes = std::min(state.read_bytes * 2, read_bytes_max);
  }
  if (count == state.read.size()) {
    state.read.resize(std::min(count * 2, read_bytes_max));
  }
}

void read_next(const std::shared_ptr<tcp_state>& state);

// Asio tries each read at once. That system call must not delay the reply to this read.
void finish_read(const std::shared_ptr<tcp_state>& state, std::size_t count) {
  if (state->events != nullptr) {
    deliver(*state, count);
    state->loop.defer_until_poll([state] { read_next(state); });
  }
}

void read_next(const std::shared_ptr<tcp_state>& state) {
  if (state->events == nullptr) {
    return;
  }
  auto on_read = [state](const error_code& failed, std::size_t count) {
    if (failed) {
      close(*state, failed.message());
      return;
    }
    state->has_received = true;
    if (state->throttle == nullptr) {
      finish_read(state, count);
    } else {
      state->throttle->run(state->source, [state, count] { finish_read(state, count); });
    }
  };
  state->socket.async_read_some(asio::buffer(state->read, state->read_bytes), std::move(on_read));
}

class tcp_stream final : public stream {
 public:
  tcp_stream(event_loop& loop, stranger_throttle& throttle, tcp::socket made)
      : state_(std::make_shared<tcp_state>(loop, throttle, std::move(made))) {
    error_code ignored;
    state_->socket.non_blocking(true, ignored);
    state_->socket.set_option(tcp::no_delay(true), ignored);
    state_->socket.set_option(
        asio::detail::socket_option::integer<IPPROTO_TCP, TCP_USER_TIMEOUT>(user_timeout_ms),
        ignored);
  }
  ~tcp_stream() override {
    state_->events = nullptr;
    error_code ignored;
    state_->socket.close(ignored);
  }

  void start(stream_events& events) override {
    state_->events = &events;
    read_next(state_);
  }
  [[nodiscard]] std::string source() const override { return state_->source; }
  [[nodiscard]] bool has_received() const override { return state_->has_received; }
  void set_authenticated() override { state_->throttle = nullptr; }
  // Writes at once if the socket has capacity for all bytes.
  void write(byte_view bytes) override {
    error_code failed_now;
    const std::size_t gone =
        state_->socket.write_some(asio::buffer(bytes.data(), bytes.size()), failed_now);
    if (gone == bytes.size()) {
      state_->loop.defer(state_);
      return;
    }
    bytes = bytes.subspan(gone);
    asio::async_write(state_->socket, asio::buffer(bytes.data(), bytes.size()),
                      [state = state_](const error_code& failed, std::size_t) {
                        if (state->events == nullptr) {
                          return;
                        }
                        if (failed) {
                          close(*state, failed.message());
                        } else {
                          state->events->drained();
                        }
                      });
  }

 private:
  std::shared_ptr<tcp_state> state_;
};

struct pending_timer {
  explicit pending_timer(asio::io_context& context) : timer(context) {}
  asio::steady_timer timer;
  std::function<void()> then;
};

class timer_operation final : public operation {
 public:
  timer_operation(asio::io_context& context, duration span, std::function<void()> then)
      : state_(std::make_shared<pending_timer>(context)) {
    state_->then = std::move(then);
    state_->timer.expires_after(std::chrono::nanoseconds(span.count()));
    state_->timer.async_wait([state = state_](const error_code& failed) {
      if (!failed && state->then) {
        std::exchange(state->then, nullptr)();
      }
    });
  }
  ~timer_operation() override {
    state_->then = nullptr;
    state_->timer.cancel();
  }

 private:
  std::shared_ptr<pending_timer> state_;
};

std::string reason_of(const error_code& failed) {
  if (failed == asio::error::connection_refused) {
    return std::string(connection_refused);
  }
  if (failed == asio::error::no_descriptors) {
    return "this process has no file descriptor left; the limit is `ulimit -n`";
  }
  return failed.message();
}

// First looks up the host, then connects to one of its addresses.
class connect_operation final : public operation {
 public:
  using stream_or_reason = std::function<void(std::unique_ptr<stream>, std::string_view reason)>;

  connect_operation(event_loop& loop, stranger_throttle& throttle, name_resolver& names,
                    const std::string& address, stream_or_reason done)
      : loop_(loop), throttle_(throttle), done_(std::move(done)) {
    step_ = names.resolve(
        address, [this](const std::vector<std::string>& addresses, std::string_view reason) {
          if (addresses.empty()) {
            std::exchange(done_, nullptr)(nullptr, reason);
          } else {
            connect(addresses);
          }
        });
  }

 private:
  void connect(const std::vector<std::string>& addresses) {
    step_ = connect_to_any(
        loop_.context(), addresses, [this](tcp::socket socket, const error_code& failed) {
          auto made =
              failed ? nullptr : std::make_unique<tcp_stream>(loop_, throttle_, std::move(socket));
          std::exchange(done_, nullptr)(std::move(made), failed ? reason_of(failed) : "");
        });
  }

  event_loop& loop_;
  stranger_throttle& throttle_;
  stream_or_reason done_;
  std::unique_ptr<operation> step_;
};

struct listener {
  listener(event_loop& runs, stranger_throttle& strangers, tcp::acceptor bound)
      : loop(runs),
        throttle(strangers),
        protocol(bound.local_endpoint().protocol()),
        socket(std::move(bound)),
        again(loop.context()) {}

  void report(const error_code& failed) {
    const auto now = std::chrono::steady_clock::now();
    if (refused && now >= report_at) {
      report_at = now + report_interval;
      refused(reason_of(failed));
    }
  }

  event_loop& loop;
  stranger_throttle& throttle;
  tcp protocol;
  tcp::acceptor socket;
  asio::steady_timer again;
  std::function<void(std::unique_ptr<stream>)> called;
  std::function<void(std::string_view reason)> refused;
  std::chrono::steady_clock::time_point report_at = {};
};

void accept_next(const std::shared_ptr<listener>& state) {
  state->socket.async_wait(tcp::acceptor::wait_read, [state](error_code failed) {
    if (!state->called) {
      return;
    }
    tcp::socket made(state->loop.context());
    if (!failed) {
      const int caller =
          ::accept4(state->socket.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      assign_new(made, state->protocol, caller, failed);
    }
    if (!failed) {
      state->called(std::make_unique<tcp_stream>(state->loop, state->throttle, std::move(made)));
    } else if (failed != asio::error::would_block && failed != asio::error::connection_aborted) {
      state->report(failed);
      state->again.expires_after(accept_again_after);
      state->again.async_wait([state](const error_code& ended) {
        if (!ended && state->called) {
          accept_next(state);
        }
      });
      return;
    }
    if (state->called) {
      accept_next(state);
    }
  });
}

class listen_operation final : public operation {
 public:
  explicit listen_operation(std::shared_ptr<listener> state) : state_(std::move(state)) {}
  ~listen_operation() override {
    state_->called = nullptr;
    error_code ignored;
    state_->socket.close(ignored);
    state_->again.cancel();
  }

 private:
  std::shared_ptr<listener> state_;
};

}  // namespace

struct tcp_transport::parts {
  parts(tcp_transport& transport, std::map<std::string, std::string> replacements, tcp_hooks given)
      : bound(loop.context()),
        address_map(std::move(replacements)),
        hooks(std::move(given)),
        names(transport, hooks.look_up),
        throttle(transport) {}

  event_loop loop;
  tcp::acceptor bound;  // open until `listen` is called
  std::string listens_at;
  std::map<std::string, std::string> address_map;
  tcp_hooks hooks;
  name_resolver names;
  stranger_throttle throttle;
};

tcp_transport::tcp_transport(std::map<std::string, std::string> address_map, tcp_hooks hooks)
    : parts_(std::make_unique<parts>(*this, std::move(address_map), std::move(hooks))) {}

tcp_transport::~tcp_transport() = default;

void tcp_transport::bind(const std::string& address) {
  const host_and_port parts = parts_of(address);
  tcp::acceptor made(parts_->loop.context());
  try {
    tcp::resolver names(parts_->loop.context());
    const tcp::endpoint local =
        *names.resolve(parts.host, parts.port, tcp::resolver::passive).begin();
    error_code failed;
    open_socket(made, local.protocol(), failed);
    if (failed) {
      throw boost::system::system_error(failed);
    }
    made.non_blocking(true);  // a caller may be gone before it is accepted
    made.set_option(tcp::acceptor::reuse_address(true));
    made.bind(local);
    made.listen();
    parts_->listens_at = text_of(made.local_endpoint());
  } catch (const boost::system::system_error& failed) {
    throw error(errc::unavailable, address + ": " + failed.code().message());
  }
  parts_->bound = std::move(made);
}

std::unique_ptr<operation> tcp_transport::listen(
    const std::string& address, std::function<void(std::unique_ptr<stream>)> called) {
  if (!parts_->bound.is_open() || address != parts_->listens_at) {
    bind(address);
  }
  auto state = std::make_shared<listener>(parts_->loop, parts_->throttle, std::move(parts_->bound));
  state->called = std::move(called);
  state->refused = parts_->hooks.report;
  accept_next(state);
  return std::make_unique<listen_operation>(std::move(state));
}

std::unique_ptr<operation> tcp_transport::connect(
    const std::string& address,
    std::function<void(std::unique_ptr<stream>, std::string_view reason)> done) {
  const auto mapped = parts_->address_map.find(address);
  const std::string& target = mapped == parts_->address_map.end() ? address : mapped->second;
  return std::make_unique<connect_operation>(parts_->loop, parts_->throttle, parts_->names, target,
                                             std::move(done));
}

std::unique_ptr<operation> tcp_transport::resolve(const std::string& address,
                                                  resolved_addresses done) {
  return parts_->names.resolve(address, std::move(done));
}

std::unique_ptr<operation> tcp_transport::after(duration span, std::function<void()> then) {
  return std::make_unique<timer_operation>(parts_->loop.context(), span, std::move(then));
}

void tcp_transport::post(std::function<void()> task) { parts_->loop.post(std::move(task)); }

duration tcp_transport::now() const {
  return duration::nanoseconds(
      std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count());
}

duration tcp_transport::boot_time() const {
#ifdef CLOCK_BOOTTIME
  timespec time = {};
  if (clock_gettime(CLOCK_BOOTTIME, &time) == 0) {
    return duration::seconds(time.tv_sec) + duration::nanoseconds(time.tv_nsec);
  }
#endif
  return now();
}

// The clocks that count suspensions have no coarse variant. So this reads one again whenever the
// coarse clock has moved, which the kernel does every 1 to 10 ms.
duration tcp_transport::recent_boot_time() const {
#ifdef CLOCK_MONOTONIC_COARSE
  struct reading {
    std::int64_t coarse = 0;
    duration boot_time = {};
  };
  __attribute__((tls_model("initial-exec"))) static constinit thread_local reading last;
  timespec coarse = {};
  if (clock_gettime(CLOCK_MONOTONIC_COARSE, &coarse) == 0) {
    // One number: comparing both fields at once would wait for their stores.
    const std::int64_t now = coarse.tv_sec * std::int64_t{1'000'000'000} + coarse.tv_nsec;
    if (now != last.coarse) {
      last = {now, boot_time()};
    }
    return last.boot_time;
  }
#endif
  return boot_time();
}

std::uint64_t tcp_transport::random() {
  std::uint64_t made = 0;
  if (RAND_bytes(reinterpret_cast<unsigned char*>(&made), sizeof(made)) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot generate random numbers");
  }
  return made;
}

event_loop& tcp_transport::loop() noexcept { return parts_->loop; }

const std::string& tcp_transport::listens_at() const noexcept { return parts_->listens_at; }

void tcp_transport::run() { parts_->loop.run(); }

void tcp_transport::stop() noexcept { parts_->loop.stop(); }

void tcp_transport::run_for(duration span) { parts_->loop.run_for(span); }

io_driver* tcp_transport::source() noexcept { return &parts_->loop; }

}  // namespace casty::net
