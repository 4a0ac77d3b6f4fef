#include "net/transport/tcp_stream.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "os/sockets.hpp"

namespace casty::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using steady = std::chrono::steady_clock;

// How long data may stay unacknowledged, from the first retransmission. With a heartbeat every
// second, a peer that receives nothing any more is noticed within 4 s, even if its own data still
// arrives.
constexpr std::chrono::seconds retransmission_time_max{2};
constexpr std::size_t read_bytes_max = 64U << 10;
constexpr std::size_t read_bytes_min = 512;
// The time to handle the bytes of one read. Other streams wait meanwhile.
constexpr std::chrono::microseconds handling_time_max{20};
// The same for a peer without a lasting backlog. A batch that is read in parts causes a write for
// each part.
constexpr std::chrono::microseconds batch_time_max{500};
// A read of this size probably has several messages.
constexpr std::size_t batch_bytes_min = 400;
// A stream with a backlog pauses after each slice in which other peers were active. It keeps two
// thirds of the time; tests/remote/node_attacks.cpp measures the effect on the others.
constexpr std::chrono::milliseconds backlog_slice{2};
constexpr std::chrono::milliseconds backlog_pause{1};

// The state of a stream, which exists until the last callback has run. After the end of the stream,
// `events` is null.
class tcp_state final : public deferred_task, public std::enable_shared_from_this<tcp_state> {
 public:
  tcp_state(stream_group& streams, tcp::socket made, std::string host)
      : group(streams),
        socket(std::move(made)),
        source(std::move(host)),
        pause_(streams.loop.context()) {}

  // Called after all bytes were written.
  void run() override {
    if (events != nullptr) {
      events->drained();
    }
  }
  void read();
  void close(std::string_view reason);

  stream_group& group;
  tcp::socket socket;
  std::string source;
  stream_events* events = nullptr;
  bool has_received = false;
  bool is_authenticated = false;

 private:
  struct next_read final : deferred_task {
    explicit next_read(tcp_state& owner) noexcept : state(owner) {}
    void run() override { state.read(); }
    tcp_state& state;
  };
  // A series of reads that have all filled their buffer.
  struct backlog {
    steady::time_point began_at;
    std::uint64_t short_reads;  // of the group, at that time
  };

  bool deliver(std::size_t count);
  void resize_reads(std::size_t count, steady::duration spent);
  [[nodiscard]] bool must_pause(bool is_full, steady::time_point now);

  std::vector<std::byte> buffer_ = std::vector<std::byte>(read_bytes_min);  // grows when it is full
  std::size_t read_bytes_ = read_bytes_max;  // the limit of the next read
  steady::duration full_reads_time_ = {};    // to handle the reads since the last short one
  next_read next_read_{*this};
  std::optional<backlog> backlog_;
  asio::steady_timer pause_;
};

void tcp_state::close(std::string_view reason) {
  error_code ignored;
  socket.close(ignored);
  if (events != nullptr) {
    std::exchange(events, nullptr)->closed(reason);
  }
}

void tcp_state::read() {
  if (events == nullptr) {
    return;
  }
  auto on_read = [this, self = shared_from_this()](const error_code& failed, std::size_t count) {
    if (failed) {
      close(failed.message());
      return;
    }
    has_received = true;
    if (is_authenticated) {
      deliver(count);
    } else {
      group.strangers.run(source, [self, count] { return self->deliver(count); });
    }
  };
  socket.async_read_some(asio::buffer(buffer_, read_bytes_), std::move(on_read));
}

// Returns false if the stream has ended since the read.
bool tcp_state::deliver(std::size_t count) {
  if (events == nullptr) {
    return false;
  }
  const steady::time_point begin = steady::now();
  events->received(byte_view(buffer_).first(count));
  const steady::time_point end = steady::now();
  const bool is_full = count == std::min(buffer_.size(), read_bytes_);
  full_reads_time_ = is_full ? full_reads_time_ + (end - begin) : steady::duration();
  resize_reads(count, end - begin);
  if (is_authenticated && !is_full && count >= batch_bytes_min) {
    group.loop.expect_batches();
  }
  if (must_pause(is_full, end)) {
    pause_.expires_at(end + backlog_pause);
    pause_.async_wait([self = shared_from_this()](const error_code&) { self->read(); });
  } else {
    // Asio tries each read at once. That system call must not delay the reply to this read.
    group.loop.defer_until_poll({shared_from_this(), &next_read_});
  }
  return true;
}

// A peer that sends many small messages gets small buffers, so that it does not delay other peers.
void tcp_state::resize_reads(std::size_t count, steady::duration spent) {
  const std::chrono::microseconds limit =
      is_authenticated && full_reads_time_ <= batch_time_max ? batch_time_max : handling_time_max;
  if (spent > limit) {
    read_bytes_ = std::max(read_bytes_ / 2, read_bytes_min);
  } else if (spent < limit / 2) {
    read_bytes_ = std::min(read_bytes_ * 2, read_bytes_max);
  }
  if (count == buffer_.size()) {
    buffer_.resize(std::min(count * 2, read_bytes_max));
  }
}

// Small buffers do not limit the work that their messages cause later on this thread, in actors.
// A single short read of another stream is probably a heartbeat, and causes no pause.
bool tcp_state::must_pause(bool is_full, steady::time_point now) {
  if (!is_full) {
    group.short_reads += is_authenticated ? 1U : 0U;
    backlog_.reset();
    return false;
  }
  if (!backlog_) {
    backlog_ = {now, group.short_reads};
  }
  if (now - backlog_->began_at < backlog_slice) {
    return false;
  }
  return group.short_reads - std::exchange(backlog_, std::nullopt)->short_reads > 1;
}

class tcp_stream final : public stream {
 public:
  explicit tcp_stream(std::shared_ptr<tcp_state> state) : state_(std::move(state)) {
    error_code ignored;
    state_->socket.non_blocking(true, ignored);
    state_->socket.set_option(tcp::no_delay(true), ignored);
    os::limit_retransmissions(state_->socket.native_handle(), retransmission_time_max);
  }
  ~tcp_stream() override {
    state_->events = nullptr;
    error_code ignored;
    state_->socket.close(ignored);
  }

  void start(stream_events& events) override {
    state_->events = &events;
    state_->read();
  }
  [[nodiscard]] std::string source() const override { return state_->source; }
  [[nodiscard]] bool has_received() const override { return state_->has_received; }
  void set_authenticated() override { state_->is_authenticated = true; }
  // Writes at once if the socket has capacity for all bytes.
  void write(byte_view bytes) override {
    error_code failed_now;
    const std::size_t gone =
        state_->socket.write_some(asio::buffer(bytes.data(), bytes.size()), failed_now);
    if (gone == bytes.size()) {
      state_->group.loop.defer(state_);
      return;
    }
    bytes = bytes.subspan(gone);
    asio::async_write(state_->socket, asio::buffer(bytes.data(), bytes.size()),
                      [state = state_](const error_code& failed, std::size_t) {
                        if (state->events == nullptr) {
                          return;
                        }
                        if (failed) {
                          state->close(failed.message());
                        } else {
                          state->events->drained();
                        }
                      });
  }

 private:
  std::shared_ptr<tcp_state> state_;
};

}  // namespace

std::unique_ptr<stream> make_tcp_stream(stream_group& group, tcp::socket socket,
                                        std::string source) {
  return std::make_unique<tcp_stream>(
      std::make_shared<tcp_state>(group, std::move(socket), std::move(source)));
}

}  // namespace casty::net
