#include "simulation/fabric.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "casty/core/error.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::simulation {

namespace {

// The most bytes per direction that are on their way or unread.
constexpr std::size_t window = std::size_t{256} * 1024;
constexpr std::size_t piece_most = std::size_t{64} * 1024;
// As the TCP transport does: it gives up a peer after TCP_USER_TIMEOUT, and retransmits lost
// packets.
constexpr duration gives_up_after = duration::seconds(2);
constexpr duration sent_again_after = duration::milliseconds(200);
constexpr duration called_again_after = duration::seconds(1);

// When the last of the next `count` bytes on their way was written. `count` is at least 1.
duration written_at(const stream_end& to, std::size_t count) {
  auto last = to.when_written.begin();
  for (std::size_t seen = last->bytes; seen < count; seen += last->bytes) {
    ++last;
  }
  return last->sent_at;
}

void take_coming(stream_end& to, std::size_t count) {
  to.arrived.append(to.in_transit, 0, count);
  to.in_transit.erase(0, count);
  while (count != 0) {
    written& first = to.when_written.front();
    const std::size_t taken = std::min(count, first.bytes);
    count -= taken;
    first.bytes -= taken;
    if (first.bytes == 0) {
      to.when_written.pop_front();
    }
  }
}

class simulated_stream final : public net::stream {
 public:
  simulated_stream(fabric& fabric, fabric::shared_connection connection, int end)
      : fabric_(fabric), connection_(std::move(connection)), end_(end) {}
  ~simulated_stream() override { fabric_.close(connection_, end_); }

  void start(net::stream_events& events) override {
    connection_->ends[end_].events = &events;
    fabric_.start(connection_, end_);
  }
  void write(byte_view bytes) override { fabric_.write(connection_, end_, bytes); }
  [[nodiscard]] std::string source() const override {
    return net::parts_of(connection_->ends[1 - end_].address).host;
  }
  [[nodiscard]] bool has_received() const override { return connection_->ends[end_].has_received; }

 private:
  fabric& fabric_;
  fabric::shared_connection connection_;
  int end_;
};

}  // namespace

void fabric::listen(const std::string& address, process_number process, taker called) {
  if (!listeners_.try_emplace(address, listener{process, std::move(called)}).second) {
    throw error(errc::unavailable, address + ": the address is in use");
  }
}

void fabric::connect(const std::string& from, const std::string& to, process_number process,
                     const std::weak_ptr<caller>& done) {
  world_.at(world_.now() + between(from, to).delay + world_.below(duration::milliseconds(2)),
            [this, made = call{from, to, process, done}] { arrive(made); });
}

void fabric::arrive(const call& made) {
  if (made.done.expired()) {
    return;
  }
  const link& forward = between(made.from, made.to);
  const link& back = between(made.to, made.from);
  if (forward.holds + back.holds != 0) {
    stall([this, made] { arrive(made); });
    return;
  }
  if (forward.cuts + back.cuts != 0 || unplugged_.contains(made.to)) {
    world_.at(world_.now() + called_again_after, [this, made] { arrive(made); });
    return;
  }
  if (const auto found = listeners_.find(made.to); found != listeners_.end()) {
    open(made, found->second);
    return;
  }
  world_.at(
      world_.now(),
      [done = made.done] {
        if (const auto callback = done.lock()) {
          (*callback)(nullptr, net::connection_refused);
        }
      },
      made.process);
}

void fabric::open(const call& request, const listener& to) {
  const auto made = std::make_shared<connection>();
  made->ends[0].address = request.from;
  made->ends[0].process = request.process;
  made->ends[1].address = request.to;
  made->ends[1].process = to.process;
  made->to[0] = &between(request.to, request.from);
  made->to[1] = &between(request.from, request.to);
  made->inbound[0] = &inbound(request.from);
  made->inbound[1] = &inbound(request.to);
  if (open_.size() == open_.capacity()) {
    std::erase_if(open_, [](const auto& each) { return each.expired(); });
  }
  open_.push_back(made);
  ++made_;
  // If a process does not take its end, the destructor closes it. A shared pointer, because
  // functions must be copyable.
  using held = std::unique_ptr<net::stream>;
  const auto taken = std::make_shared<held>(std::make_unique<simulated_stream>(*this, made, 1));
  const auto dialed = std::make_shared<held>(std::make_unique<simulated_stream>(*this, made, 0));
  world_.at(
      world_.now(),
      [this, address = request.to, taken] {
        if (const auto takes = listeners_.find(address); takes != listeners_.end()) {
          const taker called = takes->second.called;
          called(std::move(*taken));
        }
      },
      to.process);
  world_.at(
      world_.now(),
      [done = request.done, dialed] {
        if (const auto callback = done.lock()) {
          (*callback)(std::move(*dialed), "");
        }
      },
      request.process);
}

void fabric::start(const shared_connection& connection, int end) {
  stream_end& local = connection->ends[end];
  if (!local.arrived.empty() && !std::exchange(local.is_reading, true)) {
    world_.at(world_.now(), [this, connection, end] { read(connection, end); }, local.process);
  }
  move(connection, end);
}

void fabric::write(const shared_connection& connection, int end, byte_view bytes) {
  stream_end& local = connection->ends[end];
  if (local.is_closed) {
    return;
  }
  stream_end& remote = connection->ends[1 - end];
  remote.in_transit.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  remote.when_written.push_back({world_.now(), bytes.size()});
  if (local.unacknowledged == 0) {
    local.progress = world_.now();
  }
  local.unacknowledged += bytes.size();
  watch(connection, end);
  move(connection, 1 - end);
  if (local.unacknowledged > window) {
    local.waits_for_permit = true;
    return;
  }
  world_.post(
      [connection, end] {
        if (net::stream_events* events = connection->ends[end].events) {
          events->drained();
        }
      },
      local.process);
}

// The other end still reads the bytes that are on their way, then the end of the stream.
void fabric::close(const shared_connection& connection, int end) {
  connection->ends[end].events = nullptr;
  if (!std::exchange(connection->ends[end].is_closed, true)) {
    connection->ends[end].closed_at = world_.now();
    move(connection, 1 - end);
  }
}

// Moves bytes to the receiver in pieces, in order. The last piece is empty, and ends the stream.
void fabric::move(const shared_connection& connection, int end) {
  stream_end& to = connection->ends[end];
  const bool is_last = connection->ends[1 - end].is_closed && to.in_transit.empty();
  if (to.is_moving || connection->is_reset || connection->is_half_open || to.is_closed ||
      connection->ends[1 - end].is_torn || (to.in_transit.empty() && !is_last) ||
      to.arrived.size() > window) {
    return;
  }
  to.is_moving = true;
  link& direct = *connection->to[end];
  link& link = direct.bytes_per_second != 0 ? direct : *connection->inbound[end];
  // Pieces are smaller on a slow link, so that each connection makes progress.
  const std::size_t most = link.bytes_per_second == 0
                               ? piece_most
                               : std::max<std::size_t>(link.bytes_per_second / 10, 1);
  const std::size_t count = is_last ? 0 : 1 + world_.below(std::min(to.in_transit.size(), most));
  duration time = world_.now();
  if (link.bytes_per_second != 0) {
    const auto takes = static_cast<std::int64_t>(count * 1'000'000'000 / link.bytes_per_second);
    time = link.free_at = std::max(link.free_at, time) + duration::nanoseconds(takes);
  }
  // Bytes that were written while another piece was on its way have covered a part of the way, too.
  const duration begun = is_last ? connection->ends[1 - end].closed_at : written_at(to, count);
  time = std::max(time, begun + direct.delay);
  time = time + world_.below(duration::milliseconds(2));
  if (lost_below_ != 0 && world_.random() < lost_below_) {
    time = time + sent_again_after + world_.below(sent_again_after);
  }
  world_.at(time, [this, connection, end, count] { arrive(connection, end, count); });
}

void fabric::arrive(const shared_connection& connection, int end, std::size_t count) {
  stream_end& to = connection->ends[end];
  if (connection->is_reset || connection->is_half_open || to.is_closed ||
      connection->ends[1 - end].is_torn) {
    return;
  }
  if (!connection->to[end]->is_open()) {
    stall([this, connection, end, count] { arrive(connection, end, count); });
    return;
  }
  to.is_moving = false;
  if (count == 0) {
    tell_closed(connection, end, "it is closed by the other side");
    return;
  }
  world_.trace(std::hash<std::string_view>()(std::string_view(to.in_transit).substr(0, count)));
  take_coming(to, count);
  acknowledge(connection, 1 - end, count);
  if (world_.is_paused(to.process) || to.is_reading || to.events == nullptr) {
    if (to.events != nullptr && !std::exchange(to.is_reading, true)) {
      world_.at(world_.now(), [this, connection, end] { read(connection, end); }, to.process);
    }
  } else {
    read(connection, end);
    world_.wake(to.process);
  }
  move(connection, end);
}

void fabric::read(const shared_connection& connection, int end) {
  stream_end& local = connection->ends[end];
  local.is_reading = false;
  local.has_received = true;
  const std::string bytes = std::exchange(local.arrived, {});
  if (local.events != nullptr && !connection->is_reset) {
    local.events->received(std::as_bytes(std::span(bytes)));
  }
  move(connection, end);
}

// Acknowledges bytes that were written at this end.
void fabric::acknowledge(const shared_connection& connection, int end, std::size_t count) {
  stream_end& local = connection->ends[end];
  if (connection->is_reset || connection->is_half_open || local.is_closed) {
    return;
  }
  if (!connection->to[end]->is_open()) {
    stall([this, connection, end, count] { acknowledge(connection, end, count); });
    return;
  }
  local.unacknowledged -= count;
  local.progress = world_.now();
  if (local.waits_for_permit && local.unacknowledged <= window) {
    local.waits_for_permit = false;
    world_.at(
        world_.now(),
        [connection, end] {
          if (net::stream_events* events = connection->ends[end].events) {
            events->drained();
          }
        },
        local.process);
  }
}

void fabric::watch(const shared_connection& connection, int end) {
  if (std::exchange(connection->ends[end].is_watched, true)) {
    return;
  }
  world_.at(connection->ends[end].progress + gives_up_after, [this, connection, end] {
    stream_end& local = connection->ends[end];
    local.is_watched = false;
    if (local.is_closed || connection->is_reset || local.unacknowledged == 0) {
      return;
    }
    if (connection->to[0]->holds + connection->to[1]->holds != 0) {
      local.progress = world_.now();
    }
    if (world_.now() - local.progress >= gives_up_after) {
      connection->is_half_open = true;
      tell_closed(connection, end, "nothing is acknowledged any more");
    } else {
      watch(connection, end);
    }
  });
}

void fabric::end_process(const std::string& address) {
  for (const shared_connection& each : open_between(address, "")) {
    for (const int end : {0, 1}) {
      if (each->ends[end].address == address) {
        // The kernel closes the connection in order, or resets it if bytes were not read.
        world_.below(2) == 0 ? close(each, end) : tear(each, end);
      }
    }
  }
}

void fabric::tear(const shared_connection& connection, int end) {
  stream_end& local = connection->ends[end];
  if (std::exchange(local.is_closed, true)) {
    return;
  }
  local.events = nullptr;
  local.is_torn = true;
  world_.at(world_.now() + connection->to[1 - end]->delay + world_.below(duration::milliseconds(2)),
            [this, connection, end] { arrive_torn(connection, 1 - end); });
}

void fabric::arrive_torn(const shared_connection& connection, int end) {
  if (connection->is_reset || connection->is_half_open) {
    return;
  }
  if (!connection->to[end]->is_open()) {
    stall([this, connection, end] { arrive_torn(connection, end); });
    return;
  }
  tell_closed(connection, end, "the connection is reset");
}

// Reports the end of the stream after all bytes that have arrived.
void fabric::tell_closed(const shared_connection& connection, int end, const char* reason) {
  world_.at(
      world_.now(),
      [connection, end, reason] {
        if (net::stream_events* events = std::exchange(connection->ends[end].events, nullptr)) {
          events->closed(reason);
        }
      },
      connection->ends[end].process);
}

void fabric::reset(const shared_connection& connection) {
  connection->is_reset = true;
  for (const int end : {0, 1}) {
    world_.post(
        [this, connection, end] { tell_closed(connection, end, "the connection is reset"); });
  }
}

std::vector<fabric::shared_connection> fabric::open_between(const std::string& from,
                                                            const std::string& to) {
  std::vector<shared_connection> found;
  std::erase_if(open_, [](const auto& each) { return each.expired(); });
  for (const auto& each : open_) {
    const shared_connection connection = each.lock();
    const std::string& left = connection->ends[0].address;
    const std::string& right = connection->ends[1].address;
    if ((left == from && (to.empty() || right == to)) ||
        (right == from && (to.empty() || left == to))) {
      found.push_back(connection);
    }
  }
  return found;
}

void fabric::reset(const std::string& from, const std::string& to) {
  for (const shared_connection& each : open_between(from, to)) {
    reset(each);
  }
}

void fabric::reset_all() {
  std::vector<std::weak_ptr<connection>> open_connections;
  open_connections.swap(open_);
  for (const auto& each : open_connections) {
    if (const shared_connection connection = each.lock()) {
      reset(connection);
    }
  }
}

void fabric::leave_half_open(const std::string& from, const std::string& to) {
  for (const shared_connection& each : open_between(from, to)) {
    each->is_half_open = true;
  }
}

void fabric::unplug(const std::string& address) {
  unplugged_.insert(address);
  leave_half_open(address, "");
}

void fabric::mend(const std::string& from, const std::string& to) {
  --between(from, to).cuts;
  retry_stalled();
}

void fabric::release(const std::string& from, const std::string& to) {
  --between(from, to).holds;
  retry_stalled();
}

void fabric::heal() {
  for (auto& [ends, each] : links_) {
    each = {};
  }
  unplugged_.clear();
  retry_stalled();
}

void fabric::retry_stalled() {
  for (std::function<void()>& each : std::exchange(stalled_, {})) {
    world_.at(world_.now() + world_.below(sent_again_after), std::move(each));
  }
}

}  // namespace casty::simulation
