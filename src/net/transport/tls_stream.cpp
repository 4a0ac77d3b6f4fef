#include "net/transport/tls_stream.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "casty/core/error.hpp"
#include "net/transport/tls_refusal.hpp"

namespace casty::net {

namespace {

using certificate_ptr = std::unique_ptr<X509, ended_by<X509_free>>;

// The most bytes that are encrypted at a time.
constexpr std::size_t tls_write_bytes = 64U << 10;
// The greatest size of a TLS record.
constexpr std::size_t record_bytes = 16U << 10;
// How long a refused peer has to receive the alert with the reason. Closing at once could discard
// it.
constexpr duration linger = duration::milliseconds(250);

// Explains why the handshake or a record has failed, from the error that OpenSSL has left.
std::string explain() {
  const unsigned long code = ERR_peek_error();
  const std::string text = openssl_error();
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) {
    return text;
  }
  switch (const int reason = ERR_GET_REASON(code); reason) {
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_UNKNOWN_PROTOCOL:
      return tls_refusal::peer_lacks_tls + text;
    case SSL_R_SSLV3_ALERT_BAD_RECORD_MAC:  // the next connection may succeed
    case SSL_R_TLSV1_ALERT_INTERNAL_ERROR:
      return "TLS: " + text;
    default:
      // Reasons from this offset on are alerts, with which the peer reports an error.
      return reason >= SSL_AD_REASON_OFFSET ? tls_refusal::by_peer + text : "TLS: " + text;
  }
}

/// The state of a stream, which exists until the last event has been handled.
class tls_state final : public stream_events,
                        private verified_connection,
                        public std::enable_shared_from_this<tls_state> {
 public:
  tls_state(transport& transport, std::unique_ptr<stream> stream, tls_context& context)
      : transport_(transport),
        transport_below_(std::move(stream)),
        context_(context),
        session_(context.new_session(refusal_)) {
    inbound_ = BIO_new(BIO_s_mem());
    out_ = BIO_new(BIO_s_mem());
    SSL_set_bio(session_.get(), inbound_, out_);  // takes ownership of both
    if (inbound_ == nullptr || out_ == nullptr) {
      throw error(errc::unavailable, "no memory for TLS: " + openssl_error());
    }
  }

  void expect_caller() { SSL_set_accept_state(session_.get()); }
  void expect(const std::string& host);

  void start(stream_events& above);
  void write(byte_view bytes);
  void end() noexcept;
  [[nodiscard]] bool is_named(const std::string& host) const;
  [[nodiscard]] stream* below() const noexcept { return transport_below_.get(); }

 private:
  void received(byte_view bytes) override;
  void drained() override;
  void closed(std::string_view reason) override;
  void verify_again() override;

  void continue_handshake();
  void read();
  void push();
  void encrypt();
  void send();
  void fail(const std::string& reason);
  void tell(const std::string& reason);
  [[nodiscard]] bool is_usable() const noexcept {
    return events_above_ != nullptr && failed_.empty();
  }

  transport& transport_;
  std::unique_ptr<stream> transport_below_;
  tls_context& context_;  // not used after the end of the stream
  std::string refusal_;   // why the peer's certificate is refused; written by the session
  tls_session session_;
  BIO* inbound_ = nullptr;
  BIO* out_ = nullptr;
  stream_events* events_above_ = nullptr;
  byte_view waiting_;               // is still to be encrypted
  std::vector<std::byte> writing_;  // is encrypted, and being written
  bool is_writing_ = false;
  bool is_open_ = false;              // the handshake is done
  bool must_report_drained_ = false;  // to `events_above_`
  std::string failed_;                // the reason; nothing more is read or encrypted
  std::unique_ptr<operation> delayed_close_;
};

void tls_state::expect(const std::string& host) {
  SSL_set_connect_state(session_.get());
  expect_host(*session_, host);
}

void tls_state::start(stream_events& above) {
  events_above_ = &above;
  transport_below_->start(*this);
  continue_handshake();
  push();
}

void tls_state::write(byte_view bytes) {
  waiting_ = bytes;
  must_report_drained_ = true;
  push();
}

// `host` is an IP address or a DNS name.
bool tls_state::is_named(const std::string& host) const {
  const certificate_ptr shown(SSL_get1_peer_certificate(session_.get()));
  if (shown == nullptr) {
    return false;
  }
  if (host.empty()) {
    return is_of_client(*shown);
  }
  constexpr int no_ip = -2;
  const int of_ip = X509_check_ip_asc(shown.get(), host.c_str(), 0);
  if (of_ip != no_ip) {
    return of_ip == 1;
  }
  return X509_check_host(shown.get(), host.data(), host.size(), host_flags, nullptr) == 1;
}

void tls_state::verify_again() {
  if (!is_usable()) {
    return;
  }
  if (const std::optional<std::string> objection = context_.objection_to(*session_)) {
    fail(*objection);
  }
}

void tls_state::end() noexcept {
  context_.remove(*this);
  events_above_ = nullptr;
  delayed_close_.reset();
  transport_below_.reset();
}

void tls_state::received(byte_view bytes) {
  const auto kept = shared_from_this();
  if (!is_usable()) {
    return;
  }
  std::size_t taken = 0;
  if (BIO_write_ex(inbound_, bytes.data(), bytes.size(), &taken) != 1 || taken != bytes.size()) {
    fail("no memory for TLS");
    return;
  }
  if (!is_open_) {
    continue_handshake();
  }
  if (is_open_) {
    read();
  }
  push();
}

void tls_state::drained() {
  const auto kept = shared_from_this();
  is_writing_ = false;
  push();
  if (!is_writing_ && is_usable() && waiting_.empty() &&
      std::exchange(must_report_drained_, false)) {
    events_above_->drained();
  }
}

void tls_state::closed(std::string_view reason) {
  const auto kept = shared_from_this();
  if (!failed_.empty()) {
    tell(failed_);
  } else {
    tell((is_open_ ? "" : "the connection ended during the TLS handshake: ") + std::string(reason));
  }
}

void tls_state::continue_handshake() {
  ERR_clear_error();
  const int done = SSL_do_handshake(session_.get());
  if (done == 1) {
    is_open_ = true;
    context_.add(*this);
    if (!context_.is_current(*session_)) {  // the files have changed during the handshake
      verify_again();
    }
  } else if (SSL_get_error(session_.get(), done) != SSL_ERROR_WANT_READ) {
    const std::string reason = refusal_.empty() ? explain() : refusal_;
    if (reason.starts_with(tls_refusal::peer_lacks_tls) && BIO_number_written(out_) == 0) {
      // OpenSSL sends no alert here. The caller could not distinguish that from a node that dies.
      constexpr std::array<unsigned char, 7> alert = {
          SSL3_RT_ALERT, 3, 3, 0, 2, SSL3_AL_FATAL, SSL_AD_PROTOCOL_VERSION};
      BIO_write(out_, alert.data(), alert.size());
    }
    fail(reason);
  }
}

void tls_state::read() {
  std::array<std::byte, record_bytes> bytes;
  while (is_usable()) {
    ERR_clear_error();
    std::size_t count = 0;
    const int done = SSL_read_ex(session_.get(), bytes.data(), bytes.size(), &count);
    if (done == 1) {
      events_above_->received(byte_view(bytes).first(count));
      continue;
    }
    switch (SSL_get_error(session_.get(), done)) {
      case SSL_ERROR_WANT_READ:
        // Each request for a new key adds a reply, also if the peer does not read them.
        if (BIO_ctrl_pending(out_) > tls_write_bytes) {
          fail("the peer requests new keys, and does not read them");
        }
        return;
      case SSL_ERROR_ZERO_RETURN:
        fail("the peer has ended the TLS connection");
        return;
      default:
        fail(explain());
    }
  }
}

// Sends the output of the handshake, alerts, and the bytes from `write`.
void tls_state::push() {
  if (is_writing_) {
    return;
  }
  if (is_open_ && failed_.empty() && !waiting_.empty()) {
    encrypt();
  }
  send();
}

void tls_state::encrypt() {
  ERR_clear_error();
  std::size_t count = 0;
  if (SSL_write_ex(session_.get(), waiting_.data(), std::min(waiting_.size(), tls_write_bytes),
                   &count) != 1) {
    fail(explain());
    return;
  }
  waiting_ = waiting_.subspan(count);
}

void tls_state::send() {
  const std::size_t size = BIO_ctrl_pending(out_);
  if (is_writing_ || transport_below_ == nullptr || size == 0) {
    return;
  }
  writing_.resize(size);
  std::size_t count = 0;
  BIO_read_ex(out_, writing_.data(), size, &count);
  is_writing_ = true;
  transport_below_->write(byte_view(writing_).first(count));
}

// `closed` is called later, because the layer above may be the caller. If there is an alert to
// send, the stream stays open until `linger` has passed, or until the peer has closed it.
void tls_state::fail(const std::string& reason) {
  failed_ = reason;
  waiting_ = {};
  send();
  delayed_close_ = transport_.after(is_writing_ ? linger : duration::seconds(0), [this] {
    const auto kept = shared_from_this();
    tell(failed_);
  });
}

void tls_state::tell(const std::string& reason) {
  delayed_close_.reset();
  transport_below_.reset();
  if (stream_events* above = std::exchange(events_above_, nullptr); above != nullptr) {
    above->closed(reason);
  }
}

class tls_stream final : public stream {
 public:
  explicit tls_stream(std::shared_ptr<tls_state> state) : state_(std::move(state)) {}
  ~tls_stream() override { state_->end(); }

  void start(stream_events& events) override { state_->start(events); }
  void write(byte_view bytes) override { state_->write(bytes); }
  [[nodiscard]] bool is_named(const std::string& host) const override {
    return state_->is_named(host);
  }
  [[nodiscard]] std::string source() const override {
    return state_->below() == nullptr ? std::string() : state_->below()->source();
  }
  [[nodiscard]] bool has_received() const override {
    return state_->below() != nullptr && state_->below()->has_received();
  }
  void set_authenticated() override {
    if (state_->below() != nullptr) {
      state_->below()->set_authenticated();
    }
  }

 private:
  std::shared_ptr<tls_state> state_;
};

}  // namespace

std::unique_ptr<stream> tls_stream_to(const std::string& host, transport& transport,
                                      std::unique_ptr<stream> stream, tls_context& context) {
  const auto made = std::make_shared<tls_state>(transport, std::move(stream), context);
  made->expect(host);
  return std::make_unique<tls_stream>(made);
}

std::unique_ptr<stream> tls_stream_of_caller(transport& transport, std::unique_ptr<stream> stream,
                                             tls_context& context) {
  const auto made = std::make_shared<tls_state>(transport, std::move(stream), context);
  made->expect_caller();
  return std::make_unique<tls_stream>(made);
}

}  // namespace casty::net
