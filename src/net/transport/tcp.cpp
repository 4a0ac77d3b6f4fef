#include "net/transport/tcp.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <openssl/rand.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "casty/core/error.hpp"
#include "net/transport/event_loop.hpp"
#include "net/transport/host_and_port.hpp"
#include "net/transport/ip_address.hpp"
#include "net/transport/tcp_connect.hpp"
#include "net/transport/tcp_stream.hpp"
#include "os/boot_time.hpp"
#include "os/new_socket.hpp"

namespace casty::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// The pause after an incoming connection could not be accepted for lack of file descriptors.
constexpr std::chrono::milliseconds accept_again_after{100};
constexpr std::chrono::minutes report_interval{1};
// One host can open 3,000 connections a second, but only a tenth of these while it tries more.
constexpr std::chrono::milliseconds call_window{100};
constexpr unsigned calls_a_window_max = 300;
// A host with more also counts as flooding: its further handshakes would only wait.
constexpr std::size_t waiting_handshakes_max = 64;
constexpr int closed_at_once_max = 16;  // established streams wait meanwhile
// During a flood, callers are handled in batches, instead of waking the thread for each.
constexpr std::chrono::milliseconds flood_batch_interval{1};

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

  connect_operation(stream_group& streams, name_resolver& names, const std::string& address,
                    stream_or_reason done)
      : streams_(streams), done_(std::move(done)) {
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
        streams_.loop.context(), addresses, [this](tcp::socket socket, const error_code& failed) {
          error_code ignored;
          const std::string source = source_of(socket.remote_endpoint(ignored).address());
          auto made = failed ? nullptr : make_tcp_stream(streams_, std::move(socket), source);
          std::exchange(done_, nullptr)(std::move(made), failed ? reason_of(failed) : "");
        });
  }

  stream_group& streams_;
  stream_or_reason done_;
  std::unique_ptr<operation> step_;
};

struct listener {
  listener(stream_group& group, tcp::acceptor bound)
      : streams(group),
        protocol(bound.local_endpoint().protocol()),
        socket(std::move(bound)),
        again(streams.loop.context()) {}

  void report(const error_code& failed) {
    const auto now = std::chrono::steady_clock::now();
    if (refused && now >= report_at) {
      report_at = now + report_interval;
      refused(reason_of(failed));
    }
  }

  // Closing a connection at once is several times cheaper than beginning its handshake. So a flood
  // from one host does not fill the kernel's queue, in which other callers wait, too.
  [[nodiscard]] bool admits(const std::string& host) {
    if (const auto now = std::chrono::steady_clock::now(); now >= window_ends_at) {
      if (now >= window_ends_at + call_window) {
        calls.clear();
      }
      window_ends_at = now + call_window;
      earlier_calls = std::exchange(calls, {});
    }
    const bool has_flooded = earlier_calls[host] > calls_a_window_max ||
                             streams.strangers.waiting_tasks(host) > waiting_handshakes_max;
    return ++calls[host] <= calls_a_window_max / (has_flooded ? 10 : 1);
  }

  // Returns the number of callers that were closed at once.
  int accept(error_code& failed) {
    for (int closed = 0; closed < closed_at_once_max; ++closed) {
      tcp::endpoint peer;
      os::descriptor caller =
          os::accept_caller(socket.native_handle(), peer.data(), peer.capacity());
      if (!caller) {
        failed = os::last_socket_error();
        return closed;
      }
      const std::string source = source_of(peer.address());
      if (admits(source)) {
        tcp::socket made(streams.loop.context());
        os::assign_new(made, protocol, std::move(caller), failed);
        if (!failed) {
          called(make_tcp_stream(streams, std::move(made), source));
        }
        return closed;
      }
    }
    return closed_at_once_max;
  }

  stream_group& streams;
  tcp protocol;
  tcp::acceptor socket;
  asio::steady_timer again;
  std::function<void(std::unique_ptr<stream>)> called;
  std::function<void(std::string_view reason)> refused;
  std::chrono::steady_clock::time_point report_at = {};
  std::map<std::string, unsigned> calls;          // by host, in the current window
  std::map<std::string, unsigned> earlier_calls;  // in the window before
  std::chrono::steady_clock::time_point window_ends_at = {};
};

void accept_next(const std::shared_ptr<listener>& state);

void accept_after(const std::shared_ptr<listener>& state, std::chrono::milliseconds delay) {
  state->again.expires_after(delay);
  state->again.async_wait([state](const error_code& cancelled) {
    if (!cancelled && state->called) {
      accept_next(state);
    }
  });
}

void accept_next(const std::shared_ptr<listener>& state) {
  state->socket.async_wait(tcp::acceptor::wait_read, [state](error_code failed) {
    if (!state->called) {
      return;
    }
    const bool is_flooded = !failed && state->accept(failed) != 0;
    const bool is_empty = failed == asio::error::would_block;
    if (failed && !os::has_no_caller(failed)) {
      state->report(failed);
      accept_after(state, accept_again_after);
    } else if (is_flooded && is_empty) {
      accept_after(state, flood_batch_interval);
    } else if (state->called) {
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
        streams{loop, stranger_throttle(transport)} {}

  event_loop loop;
  tcp::acceptor bound;  // open until `listen` is called
  std::string listens_at;
  std::map<std::string, std::string> address_map;
  tcp_hooks hooks;
  name_resolver names;
  stream_group streams;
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
    os::listen_at(made, local);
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
  auto state = std::make_shared<listener>(parts_->streams, std::move(parts_->bound));
  state->called = std::move(called);
  state->refused = parts_->hooks.report;
  accept_next(state);
  return std::make_unique<listen_operation>(std::move(state));
}

std::unique_ptr<operation> tcp_transport::connect(
    const std::string& address,
    std::function<void(std::unique_ptr<stream>, std::string_view reason)> done) {
  const auto mapped = std::ranges::find_if(
      parts_->address_map, [&](const auto& each) { return is_same_address(each.first, address); });
  const std::string& target = mapped == parts_->address_map.end() ? address : mapped->second;
  return std::make_unique<connect_operation>(parts_->streams, parts_->names, target,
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

duration tcp_transport::boot_time() const { return os::boot_time(); }

duration tcp_transport::recent_boot_time() const { return os::recent_boot_time(); }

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
