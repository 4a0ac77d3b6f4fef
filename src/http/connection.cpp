#include "http/connection.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/asio/write.hpp>
#include <boost/beast/http/status.hpp>

namespace casty::http {

namespace {

namespace beast = boost::beast::http;
using boost::system::error_code;

constexpr std::int64_t transfer_ticks_max = 10 * ticks_a_second;
constexpr std::int64_t idle_ticks_max = 60 * ticks_a_second;
constexpr std::size_t read_bytes = 8192;

std::string text_of(const response& given, bool keeps_alive, bool has_body) {
  std::string text = "HTTP/1.1 " + std::to_string(given.status) + ' ';
  text += std::string(beast::obsolete_reason(beast::int_to_status(given.status)));
  if (given.status != 204) {
    text += given.status >= 400 ? "\r\nContent-Type: application/problem+json"
                                : "\r\nContent-Type: application/json";
    text += "\r\nContent-Length: " + std::to_string(given.body.size());
  }
  text += given.status == 401 ? "\r\nWWW-Authenticate: Bearer" : "";
  text += given.status == 405 ? "\r\nAllow: " + std::string(given.allowed_method) : "";
  text += given.status == 503 ? "\r\nRetry-After: 1" : "";
  text += keeps_alive ? "" : "\r\nConnection: close";
  text += "\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n\r\n";
  return has_body ? text + given.body : text;
}

request_head head_of(const beast::request_header<>& header) {
  request_head head{std::string(header.method_string()),
                    observe::with_relative_target(
                        {std::string(header.target()), std::string(header[beast::field::host]),
                         std::string(header[beast::field::authorization])}),
                    std::string(header[beast::field::content_type]),
                    {}};
  for (auto [key, end] = header.equal_range("Idempotency-Key"); key != end; ++key) {
    head.keys.emplace_back(key->value());
  }
  return head;
}

problem problem_of_syntax(const error_code& failed) {
  if (failed == beast::error::header_limit) {
    return {431, "too_large", "the headers may have at most 8 KiB"};
  }
  return failed == beast::error::body_limit
             ? problem{413, "too_large", "the body may have at most 1 MiB"}
             : problem{400, "bad_request", "the request is not valid HTTP: " + failed.message()};
}

}  // namespace

connection::connection(connection_host& host, std::uint64_t number, tcp_socket socket)
    : host_(host), number_(number), socket_(std::move(socket)) {}

void connection::enter(phase next) noexcept {
  phase_ = next;
  since_ = host_.tick;
}

std::int64_t connection::waited() const noexcept {
  return phase_ == phase::asking ? 0 : host_.tick - since_;
}

// A request may be on its way to an idle connection, so a gateway that drains waits a second.
void connection::check_time() {
  const bool is_unused = phase_ == phase::idle || phase_ == phase::closing;
  if (waited() > (host_.is_draining && is_unused ? ticks_a_second
                  : phase_ == phase::idle        ? idle_ticks_max
                                                 : transfer_ticks_max)) {
    if (error_code ignored; phase_ == phase::reading) {
      const response late = response_of({408, "too_slow", "a request must arrive within 10 s"});
      host_.count(late.status);
      socket_.write_some(boost::asio::buffer(text_of(late, false, true)), ignored);
    }
    close();
  }
}

bool connection::is_abandoned() {
  if (phase_ != phase::asking) {
    return false;
  }
  error_code failed;
  std::array<char, 1> next = {};
  socket_.receive(boost::asio::buffer(next), tcp_socket::message_peek, failed);
  return failed && failed != boost::asio::error::would_block;
}

void connection::close() {
  if (std::exchange(phase_, phase::closed) != phase::closed) {
    error_code ignored;
    ignored = socket_.close(ignored);
    (void)hold(0);
    host_.forget(number_);
  }
}

bool connection::hold(std::size_t bytes) noexcept {
  const std::size_t counted = bytes <= small_body_bytes ? 0 : bytes;
  if (host_.held_bytes - held_bytes_ + counted > held_bytes_max) {
    return false;
  }
  host_.held_bytes += counted - std::exchange(held_bytes_, counted);
  return true;
}

void connection::begin_request() {
  enter(phase::idle);
  request_.reset();
  head_bytes_ = 0;
  parser_.emplace();
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(body_bytes_max);
  parse();
}

void connection::read_more() {
  socket_.async_read_some(input_.prepare(read_bytes),
                          [self = shared_from_this()](const error_code& failed, std::size_t bytes) {
                            self->input_.commit(bytes);
                            failed || self->phase_ == phase::closed ? self->close() : self->parse();
                          });
}

// NOLINTBEGIN(bugprone-unchecked-optional-access): the parser exists from `begin_request` until
// `respond`, and the request from `admit_head` on

// The parser leaves an incomplete header or size of a chunk in the buffer.
void connection::parse() {
  if (phase_ == phase::idle && input_.size() != 0) {
    enter(phase::reading);
  }
  for (error_code failed; !parser_->is_done();) {
    const std::size_t used = input_.size() == 0 ? 0 : parser_->put(input_.data(), failed);
    input_.consume(used);
    head_bytes_ += request_ ? 0 : used;
    const bool needs_more = failed == beast::error::need_more || (used == 0 && !failed);
    if (head_bytes_ > head_bytes_max || (needs_more && input_.size() > head_bytes_max)) {
      return respond(response_of(problem_of_syntax(beast::error::header_limit)));
    }
    if (needs_more) {
      return read_more();
    }
    if (failed) {
      return respond(response_of(problem_of_syntax(failed)));
    }
    if (!hold(std::max<std::size_t>(parser_->content_length().value_or(0),
                                    parser_->get().body().capacity()))) {
      return respond(response_of(busy_problem("the gateway holds 64 MiB of bodies")));
    }
    if (!request_ && parser_->is_header_done() && !admit_head()) {
      return;
    }
  }
  ask();
}

// False if it has begun to write.
bool connection::admit_head() {
  auto admitted = host_.requests->admit(head_of(parser_->get()));
  if (const response* const given = std::get_if<response>(&admitted)) {
    respond(*given);
    return false;
  }
  request_ = std::get<admitted_request>(std::move(admitted));
  if (parser_->is_done() || parser_->get().version() < 11 ||
      !boost::beast::iequals(parser_->get()[beast::field::expect], "100-continue")) {
    return true;
  }
  output_ = "HTTP/1.1 100 Continue\r\n\r\n";
  write(&connection::parse);
  return false;
}

// A caller that closes its connection now does not cancel the ask.
void connection::ask() {
  enter(phase::asking);
  const std::string body = std::move(parser_->get().body());
  if (const std::optional<response> refusal =
          host_.requests->send(*request_, body, {host_.outcomes, number_})) {
    respond(*refusal);
  }
}

void connection::take(const ask_outcome& outcome) {
  const response given = host_.requests->respond(*request_, outcome);
  if (hold(given.body.size())) {
    return respond(given);
  }
  problem refusal = busy_problem("the gateway has no room for the reply");
  refusal.may_be_applied = true;
  respond(response_of(refusal));
}

// The rest of a body that was not read would be taken for the next request.
void connection::respond(const response& given) {
  enter(phase::writing);
  host_.count(given.status);
  keeps_alive_ = parser_->is_done() && parser_->keep_alive() && parser_->get().version() >= 11 &&
                 !host_.is_draining;
  output_ = text_of(given, keeps_alive_, parser_->get().method() != beast::verb::head);
  parser_.reset();
  (void)hold(std::min(held_bytes_, given.body.size()));
  write(&connection::end_response);
}

// NOLINTEND(bugprone-unchecked-optional-access)

void connection::write(void (connection::*next)()) {
  boost::asio::async_write(
      socket_, boost::asio::buffer(output_),
      [self = shared_from_this(), next](const error_code& failed, std::size_t) {
        failed || self->phase_ == phase::closed ? self->close() : ((*self).*next)();
      });
}

void connection::end_response() {
  std::string().swap(output_);
  (void)hold(0);
  if (keeps_alive_) {
    return begin_request();
  }
  error_code ignored;
  ignored = socket_.shutdown(tcp_socket::shutdown_send, ignored);
  enter(phase::closing);
  await_close();
}

// Closing with unread input would reset the connection, and the caller might lose the response.
void connection::await_close() {
  input_.clear();
  socket_.async_read_some(input_.prepare(read_bytes),
                          [self = shared_from_this()](const error_code& failed, std::size_t) {
                            failed ? self->close() : self->await_close();
                          });
}

// The response fits into the buffer of a new socket.
void refuse_connection(tcp_socket socket) {
  error_code ignored;
  const response refusal = response_of(busy_problem("the gateway is out of connections"));
  socket.write_some(boost::asio::buffer(text_of(refusal, false, true)), ignored);
  ignored = socket.shutdown(tcp_socket::shutdown_send, ignored);
  std::array<char, head_bytes_max> input = {};
  socket.read_some(boost::asio::buffer(input), ignored);
}

}  // namespace casty::http
