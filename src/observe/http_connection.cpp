#include "observe/http_connection.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <utility>

#include <boost/asio/write.hpp>

#include "observe/http_syntax.hpp"
#include "os/sockets.hpp"

namespace casty::observe {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast::http;
using boost::system::error_code;
using stage = connection_host::stage;

// A load balancer that reuses a connection just as it closes replies with 502. So the balancer must
// close first, and Google's keeps a connection for 600 s.
constexpr std::int64_t idle_ticks_max = 620 * ticks_a_second;
constexpr std::int64_t heartbeat_ticks = 15 * ticks_a_second;
constexpr std::uint32_t head_bytes_max = 8192;
constexpr std::size_t read_bytes = 8192;

http_refusal refusal_of_syntax(const error_code& failed, const http_server_options& options) {
  if (failed == beast::error::header_limit) {
    return {431, "too_large", "the headers may have at most 8 KiB"};
  }
  if (failed == beast::error::body_limit) {
    return {413, "too_large",
            "the body may have at most " + std::to_string(options.body_bytes_max >> 20U) + " MiB"};
  }
  return {400, "bad_request", "the request is not valid HTTP: " + failed.message()};
}

// The response is lost unless it fits into the buffer of the socket.
void refuse_at_once(const connection_host& host, tcp_socket& socket, const http_refusal& refusal,
                    bool omits_body) {
  host.service->on_response(refusal.status);
  const std::string text = response_text(host.service->explain(refusal), {.omits_body = omits_body},
                                         host.options, host.date);
  error_code ignored;
  socket.write_some(asio::buffer(text), ignored);
}

// By default, the kernel queues megabytes of outdated events for a slow reader, and retransmits for
// a quarter of an hour to a caller whose machine has vanished.
void tune_for_stream(tcp_socket& socket) {
  constexpr int unsent_bytes_max = 16'384;
  constexpr std::chrono::seconds unacknowledged_time_max{30};
  os::limit_unsent_bytes(socket.native_handle(), unsent_bytes_max);
  os::limit_retransmissions(socket.native_handle(), unacknowledged_time_max);
}

}  // namespace

http_connection::http_connection(std::shared_ptr<connection_host> host, http_responder responder,
                                 tcp_socket socket)
    : host_(std::move(host)),
      responder_(std::move(responder)),
      socket_(std::move(socket)),
      memory_(host_->budget),
      since_(host_->tick) {}

void http_connection::enter(phase next) noexcept {
  phase_ = next;
  if (!host_->options.serves_probes) {
    since_ = host_->tick;
  }
}

std::int64_t http_connection::silent_ticks() const noexcept {
  const bool is_silent = phase_ == phase::idle || phase_ == phase::reading ||
                         phase_ == phase::closing ||
                         (phase_ == phase::writing && !host_->options.serves_probes);
  return is_silent ? host_->tick - since_ : -1;
}

// A request may be on its way to an idle connection, so a server that drains waits a second.
std::int64_t http_connection::ticks_allowed() const noexcept {
  const std::int64_t timeout = host_->options.timeout_seconds * ticks_a_second;
  if (host_->options.serves_probes || phase_ == phase::reading || phase_ == phase::writing) {
    return timeout;
  }
  if (phase_ == phase::serving) {
    return INT64_MAX;  // the service has its own deadline
  }
  if (host_->state == stage::draining) {
    return ticks_a_second;
  }
  return phase_ == phase::idle ? idle_ticks_max : timeout;
}

void http_connection::check_time() {
  const std::int64_t waited = host_->tick - since_;
  if (phase_ == phase::awaiting_event) {
    if (waited >= heartbeat_ticks) {
      write_event(":\n\n");
    }
  } else if (waited > ticks_allowed()) {
    if (phase_ == phase::reading) {
      const std::string seconds = std::to_string(host_->options.timeout_seconds);
      refuse_at_once(*host_, socket_,
                     {408, "too_slow", "a request must arrive within " + seconds + " s"},
                     is_head());
    }
    close();
  }
}

bool http_connection::is_abandoned() {
  if (phase_ != phase::serving) {
    return false;
  }
  error_code failed;
  std::array<char, 1> next = {};
  socket_.receive(asio::buffer(next), tcp_socket::message_peek, failed);
  return failed && failed != asio::error::would_block;
}

// A write that was under way cannot continue on the closed socket, so its event can be released.
void http_connection::close() {
  if (std::exchange(phase_, phase::closed) != phase::closed) {
    error_code ignored;
    ignored = socket_.close(ignored);
    memory_.release();
    stream_ = {};
    host_->forget(responder_.connection);
  }
}

bool http_connection::is_head() const {
  return parser_ && parser_->get().method() == beast::verb::head;
}

template <class Buffers>
void http_connection::write(const Buffers& buffers, void (http_connection::*next)()) {
  asio::async_write(socket_, buffers,
                    [self = shared_from_this(), next](const error_code& failed, std::size_t) {
                      self->run([&] { failed ? self->close() : ((*self).*next)(); });
                    });
}

void http_connection::begin_request() {
  enter(phase::idle);
  head_bytes_ = 0;
  parser_.emplace();
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(host_->options.body_bytes_max);
  parse();
}

void http_connection::read_more() {
  socket_.async_read_some(input_.prepare(read_bytes),
                          [self = shared_from_this()](const error_code& failed, std::size_t bytes) {
                            self->input_.commit(bytes);
                            self->run([&] { failed ? self->close() : self->parse(); });
                          });
}

// Some clients send an empty line after a body (RFC 9112, 2.2). True if a request has begun.
bool http_connection::skip_empty_lines() {
  const std::string_view text(static_cast<const char*>(input_.data().data()), input_.size());
  input_.consume(std::min(text.find_first_not_of("\r\n"), text.size()));
  return input_.size() != 0;
}

// NOLINTBEGIN(bugprone-unchecked-optional-access): the parser exists from `begin_request` until the
// response begins

// The parser leaves an incomplete header or size of a chunk in the buffer.
void http_connection::parse() {
  if (phase_ == phase::idle) {
    if (!skip_empty_lines()) {
      return read_more();
    }
    enter(phase::reading);
  }
  for (error_code failed; !parser_->is_done();) {
    const bool had_head = parser_->is_header_done();
    const std::size_t used = input_.size() == 0 ? 0 : parser_->put(input_.data(), failed);
    input_.consume(used);
    head_bytes_ += had_head ? 0 : used;
    const bool needs_more = failed == beast::error::need_more || (used == 0 && !failed);
    if (head_bytes_ > head_bytes_max || (needs_more && input_.size() > head_bytes_max)) {
      return refuse(refusal_of_syntax(beast::error::header_limit, host_->options));
    }
    if (needs_more) {
      return read_more();
    }
    if (failed) {
      return refuse(refusal_of_syntax(failed, host_->options));
    }
    if (!parser_->is_header_done()) {
      continue;
    }
    if (!had_head && !admit_head()) {
      return;
    }
    if (!memory_.resize(parser_->content_length().value_or(parser_->get().body().capacity()))) {
      return refuse({503, "overloaded", "the " + host_->options.name + " holds 64 MiB of bodies"});
    }
    if (!had_head && head_.has_body && parser_->get().version() >= 11 &&
        boost::beast::iequals(parser_->get()[beast::field::expect], "100-continue")) {
      output_ = "HTTP/1.1 100 Continue\r\n\r\n";
      return write(asio::buffer(output_), &http_connection::parse);
    }
  }
  serve();
}

// False if it has responded.
bool http_connection::admit_head() {
  host_->quiet_at = host_->tick + ticks_a_second;
  head_.has_body = !parser_->is_done();
  if (const auto refusal = read_head(parser_->get(), host_->options, head_)) {
    refuse(*refusal);
    return false;
  }
  if (const auto response = host_->service->admit(responder_.connection, head_)) {
    respond(*response);
    return false;
  }
  return true;
}

// A caller that closes its connection now does not cancel the request.
void http_connection::serve() {
  enter(phase::serving);
  const std::string body = std::move(parser_->get().body());
  memory_.release();
  const http_result result = host_->service->serve(head_, body, responder_);
  if (const auto* const response = std::get_if<http_response>(&result)) {
    respond(*response);
  } else if (std::holds_alternative<streamed_response>(result)) {
    begin_stream();
  }
}

void http_connection::take(const http_response& response) {
  phase_ == phase::serving ? respond(response) : end_stream();
}

// The end of such a request is not known, so no further one can follow.
void http_connection::refuse(const http_refusal& refusal) {
  keeps_alive_ = false;
  memory_.release();
  write_response(host_->service->explain(refusal));
}

void http_connection::respond(const http_response& response) {
  // The rest of a body that was not read would be taken for the next request.
  keeps_alive_ = parser_->is_done() && parser_->keep_alive() && parser_->get().version() >= 11 &&
                 host_->state == stage::serving && !host_->options.serves_probes;
  if (memory_.resize(is_head() ? 0 : response.body.size())) {
    return write_response(response);
  }
  // Clients and proxies retry a 503 by themselves, which would apply the request again.
  const bool may_be_applied = phase_ == phase::serving && head_.method != "GET";
  if (response.body.size() > http_budget::bytes_max) {  // no retry can succeed
    return write_response(host_->service->explain(
        {500, "too_large", "a reply may have at most 64 MiB; request less data", may_be_applied}));
  }
  write_response(host_->service->explain(
      {may_be_applied ? 504U : 503U, "overloaded",
       "the " + host_->options.name + " has no room for the reply", may_be_applied}));
}

// Some clients buffer a body without chunks, but HTTP/1.0 does not have them. Without
// `no-transform`, a proxy that compresses would hold the events back in its buffer.
void http_connection::begin_stream() {
  using ending = response_framing::ending;
  const http_response head{.content_type = "text/event-stream",
                           .cache_control = "no-store, no-transform",
                           .headers = "Vary: Accept\r\nX-Accel-Buffering: no\r\n"};
  host_->service->on_response(head.status);
  stream_ = {.is_chunked = parser_->get().version() >= 11,
             .is_ending = host_->state == stage::draining};
  output_ = response_text(head, {stream_.is_chunked ? ending::last_chunk : ending::close},
                          host_->options, host_->date);
  if (is_head()) {
    enter(phase::writing);
    write(asio::buffer(output_), &http_connection::end_output);
  } else {
    tune_for_stream(socket_);
    write_event("retry: 1000\n\n");
  }
  parser_.reset();
  await_close();
}

// NOLINTEND(bugprone-unchecked-optional-access)

void http_connection::write_response(const http_response& response) {
  enter(phase::writing);
  host_->service->on_response(response.status);
  output_ = response_text(response, {.keeps_alive = keeps_alive_, .omits_body = is_head()},
                          host_->options, host_->date);
  parser_.reset();
  write(asio::buffer(output_), &http_connection::end_response);
}

void http_connection::end_response() {
  std::string().swap(output_);
  memory_.release();
  if (keeps_alive_) {
    return begin_request();
  }
  end_output();
  await_close();
}

// Skipping an event that does not fit would leave the caller with an outdated value. So the stream
// ends, and the caller gets the current value when it reconnects.
void http_connection::push(stream_event event) {
  if ((phase_ != phase::awaiting_event && phase_ != phase::writing_event) || stream_.is_ending) {
    return;
  }
  stream_.newest = nullptr;
  stream_.newest = host_->budget.count(std::move(event));
  stream_.is_ending = stream_.newest == nullptr;
  if (phase_ == phase::awaiting_event) {
    continue_stream();
  }
}

void http_connection::end_stream() {
  stream_.is_ending = true;
  if (phase_ == phase::awaiting_event) {
    continue_stream();
  }
}

// Writes `output_`, and then `text` without a copy. An empty text ends the stream.
void http_connection::write_event(std::string_view text) {
  enter(phase::writing_event);
  const std::string_view line_end = stream_.is_chunked ? "\r\n" : "";
  if (stream_.is_chunked) {
    std::array<char, 2 * sizeof(std::size_t)> digits = {};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), text.size(), 16);
    output_.append(digits.data(), end.ptr).append(line_end);
  }
  const std::array<asio::const_buffer, 3> parts = {asio::buffer(output_), asio::buffer(text),
                                                   asio::buffer(line_end)};
  write(parts, text.empty() ? &http_connection::end_output : &http_connection::continue_stream);
}

void http_connection::continue_stream() {
  output_.clear();
  stream_.writing = std::exchange(stream_.newest, nullptr);
  if (stream_.writing != nullptr) {
    write_event(*stream_.writing);
  } else if (stream_.is_ending) {
    write_event("");
  } else {
    enter(phase::awaiting_event);
  }
}

void http_connection::end_output() {
  error_code ignored;
  ignored = socket_.shutdown(tcp_socket::shutdown_send, ignored);
  enter(phase::closing);
}

// Closing with unread input would reset the connection, and the caller might lose the response.
// During a stream, this read notices that the caller has gone.
void http_connection::await_close() {
  input_.clear();
  socket_.async_read_some(input_.prepare(read_bytes),
                          [self = shared_from_this()](const error_code& failed, std::size_t) {
                            self->run([&] { failed ? self->close() : self->await_close(); });
                          });
}

void refuse_connection(const connection_host& host, tcp_socket socket) {
  refuse_at_once(host, socket,
                 {503, "overloaded", "the " + host.options.name + " is out of connections"}, false);
  error_code ignored;
  ignored = socket.shutdown(tcp_socket::shutdown_send, ignored);
  std::array<char, head_bytes_max> input = {};
  socket.read_some(asio::buffer(input), ignored);
}

}  // namespace casty::observe
