#include "net/transport/tls_context.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <ctime>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "casty/core/error.hpp"
#include "core/error_detail.hpp"
#include "net/transport/tls_refusal.hpp"
#include "net/transport/tls_trial.hpp"
#include "net/transport/tls_trust.hpp"

namespace casty::net {

namespace {

using context_ptr = std::unique_ptr<SSL_CTX, ended_by<SSL_CTX_free>>;
using memory_ptr = std::unique_ptr<BIO, ended_by<BIO_free>>;
using certificate_ptr = std::unique_ptr<X509, ended_by<X509_free>>;
using time_ptr = std::unique_ptr<ASN1_TIME, ended_by<ASN1_TIME_free>>;
using verification_ptr = std::unique_ptr<X509_STORE_CTX, ended_by<X509_STORE_CTX_free>>;

// The most characters that are shown of the subject in a peer's certificate.
constexpr std::size_t subject_max = 200;
// OpenSSL decodes all certificates of a stranger before it verifies one.
constexpr long chain_bytes_max = 16U << 10;
// No finite fields: with ffdhe8192, a stranger would block the thread with each hello.
#if OPENSSL_VERSION_PREREQ(3, 5)
constexpr std::array key_exchange_groups{"*X25519MLKEM768", "*X25519", "P-256", "P-384", "P-521"};
#else
constexpr std::array key_exchange_groups{"X25519", "P-256", "P-384", "P-521"};
#endif

// The subject as in RFC 2253, which escapes everything that is not plain text.
std::string subject_of(const X509* certificate, const char* if_unnamed = "the peer") {
  const memory_ptr text(BIO_new(BIO_s_mem()));
  if (certificate == nullptr || text == nullptr ||
      X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253) < 0) {
    return if_unnamed;
  }
  char* begin = nullptr;
  const long size = BIO_get_mem_data(text.get(), &begin);
  const std::string name(begin, size > 0 ? static_cast<std::size_t>(size) : 0);
  return name.empty() ? if_unnamed : "'" + name.substr(0, subject_max) + "'";
}

std::string reason_of(int failed) {
  const std::string text = X509_verify_cert_error_string(failed);
  switch (failed) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return text + "; it was not signed by the CA of this node";
    case X509_V_ERR_UNABLE_TO_GET_CRL:
    case X509_V_ERR_CRL_SIGNATURE_FAILURE:
      return text + "; the file crl of this node needs a list from each CA";
    default:
      return text;
  }
}

std::string refusal_of(X509_STORE_CTX* store) {
  const X509* peer = X509_STORE_CTX_get0_cert(store);
  const X509* failed = X509_STORE_CTX_get_current_cert(store);
  return tls_refusal::of_certificate + subject_of(peer) +
         " is refused: " + reason_of(X509_STORE_CTX_get_error(store)) +
         (failed == peer || failed == nullptr ? ""
                                              : " (the certificate of " + subject_of(failed) + ")");
}

// A list of revoked certificates is also in force after its end, and on a node whose clock is
// behind. Refusing all peers would be worse.
int apply_lists(int is_good, X509_STORE_CTX* store) noexcept {
  const int failure = X509_STORE_CTX_get_error(store);
  if (is_good == 0 &&
      (failure == X509_V_ERR_CRL_HAS_EXPIRED || failure == X509_V_ERR_CRL_NOT_YET_VALID)) {
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
  }
  return refuse_revoked(is_good, store);
}

// The handshake of an open connection has checked the dates. OpenSSL continues with its other
// checks after a callback has overridden an error.
int ignore_all_dates(int is_good, X509_STORE_CTX* store) noexcept {
  const int failure = X509_STORE_CTX_get_error(store);
  if (is_good == 0 &&
      (failure == X509_V_ERR_CERT_HAS_EXPIRED || failure == X509_V_ERR_CERT_NOT_YET_VALID)) {
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
  }
  return apply_lists(is_good, store);
}

// OpenSSL selects a list by the name of its issuer, and by a key identifier that a list may lack.
// Two authorities can have the same name, so this selects among their lists by the signature.
STACK_OF(X509_CRL)* lists_of_issuer(const X509_STORE_CTX* store, const X509_NAME* name) noexcept {
  STACK_OF(X509_CRL)* const lists = X509_STORE_CTX_get1_crls(store, name);
  const X509* const issuer =
      sk_X509_value(X509_STORE_CTX_get0_chain(store), X509_STORE_CTX_get_error_depth(store) + 1);
  if (issuer == nullptr || sk_X509_CRL_num(lists) < 2) {
    return lists;
  }
  ERR_set_mark();
  for (int at = sk_X509_CRL_num(lists) - 1; at >= 0; --at) {
    if (X509_CRL_verify(sk_X509_CRL_value(lists, at), X509_get0_pubkey(issuer)) != 1) {
      X509_CRL_free(sk_X509_CRL_delete(lists, at));
    }
  }
  ERR_pop_to_mark();
  return lists;
}

// Keeps the reason, because OpenSSL reports later only that the verification has failed.
int keep_reason(int was_good, X509_STORE_CTX* store) noexcept {
  const int is_good = apply_lists(was_good, store);
  if (is_good == 0) {
    const auto* session = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    *static_cast<std::string*>(SSL_get_app_data(session)) = refusal_of(store);
  }
  return is_good;
}

// Removes a field and the length before it, and returns as much of the field as there is.
std::string_view take_field(std::string_view& bytes, int length_bytes) noexcept {
  std::size_t length = 0;
  for (; length_bytes != 0 && !bytes.empty(); --length_bytes, bytes.remove_prefix(1)) {
    length = length << 8U | static_cast<unsigned char>(bytes.front());
  }
  const std::string_view field = bytes.substr(0, length);
  bytes.remove_prefix(field.size());
  return field;
}

// RFC 8446, section 4.4.2. TLS 1.2 has neither the request context nor the extensions.
int count_certificates(std::string_view message, int version) noexcept {
  const bool is_tls_1_2 = version == TLS1_2_VERSION;
  message.remove_prefix(1);  // its type
  std::string_view body = take_field(message, 3);
  take_field(body, is_tls_1_2 ? 0 : 1);
  int count = 0;
  for (std::string_view list = take_field(body, 3); !list.empty(); ++count) {
    take_field(list, 3);
    take_field(list, is_tls_1_2 ? 0 : 2);
  }
  return count;
}

// Returns the reason if a certificate message would be slow to decode, otherwise null. One key that
// defines its own elliptic curve can take 0.2 s. Compressed points on named curves are slow, too.
const char* objection_to_keys(std::string_view message, int version) noexcept {
  constexpr std::string_view field_type_oid = "\x2a\x86\x48\xce\x3d\x01";  // 1.2.840.10045.1
  constexpr int certificates_max = 8;
  if (message.find(field_type_oid) != std::string_view::npos) {
    return "a certificate of the peer is refused: its key does not use a named curve";
  }
  return count_certificates(message, version) > certificates_max
             ? "the peer sends too many certificates"
             : nullptr;
}

// This is the only callback that runs before OpenSSL decodes certificates, and it cannot fail. So
// it erases the message in OpenSSL's buffer, which makes the message invalid.
void refuse_slow_keys(int is_sent, int /*version*/, int content_type, const void* bytes,
                      std::size_t size, SSL* session, void* /*argument*/) noexcept {
  const std::string_view message(static_cast<const char*>(bytes), size);
  if (is_sent != 0 || content_type != SSL3_RT_HANDSHAKE ||
      !message.starts_with(char{SSL3_MT_CERTIFICATE})) {
    return;
  }
  if (const char* const objection = objection_to_keys(message, SSL_version(session))) {
    std::memset(const_cast<void*>(bytes), 0, size);
    *static_cast<std::string*>(SSL_get_app_data(session)) = objection;
  }
}

// OpenSSL refuses a whole list if it lacks one of the groups, such as X25519 in FIPS mode.
bool set_available_groups(SSL_CTX* context) {
  std::string available;
  for (const char* const group : key_exchange_groups) {
    if (SSL_CTX_set1_groups_list(context, group) == 1) {
      available += (available.empty() ? "" : ":") + std::string(group);
    }
  }
  if (available.empty()) {
    return false;
  }
  ERR_clear_error();
  return SSL_CTX_set1_groups_list(context, available.c_str()) == 1;
}

context_ptr context_with(const tls_contents& contents) {
  ERR_clear_error();
  context_ptr made(SSL_CTX_new(TLS_method()));
  SSL_CTX* to = made.get();
  if (to == nullptr || SSL_CTX_set_min_proto_version(to, TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_cipher_list(to, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1 ||
      !set_available_groups(to) || !add_contents(*to, contents)) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS context: " + openssl_error());
  }
  // Each connection authenticates its peer. A resumed session could outlive a certificate.
  SSL_CTX_set_session_cache_mode(to, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(to, 0);
  SSL_CTX_set_options(to, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // Only the certificates in the file are sent, because the peer has the CA.
  SSL_CTX_set_mode(to, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_verify(to, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, keep_reason);
  SSL_CTX_set_max_cert_list(to, chain_bytes_max);
  SSL_CTX_set_msg_callback(to, refuse_slow_keys);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
  SSL_CTX_set_options(to, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION);  // it would hide the curves
#endif
  X509_STORE* const store = SSL_CTX_get_cert_store(to);
  trust_each_certificate(*store);
  if (!contents.revocations.lists.empty()) {  // then the issuer of each peer needs a list
    X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
    X509_STORE_set_lookup_crls(store, lists_of_issuer);
  }
  return made;
}

// 0 for a malformed time. Peers refuse such a certificate like an expired one.
std::int64_t seconds_between(const ASN1_TIME* from, const ASN1_TIME* to) noexcept {
  int days = 0;
  int seconds = 0;
  return ASN1_TIME_diff(&days, &seconds, from, to) == 1 ? days * certificate_expiry::day + seconds
                                                        : 0;
}

}  // namespace

std::string openssl_error() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) {
    return std::generic_category().message(ERR_GET_REASON(code));
  }
  const char* text = ERR_reason_error_string(code);
  return text != nullptr ? text : "error " + std::to_string(code);
}

void expect_host(SSL& session, const std::string& host) {
  SSL_set_hostflags(&session, host_flags);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(&session), host.c_str()) == 1) {
    return;
  }
  if (X509_VERIFY_PARAM_set1_host(SSL_get0_param(&session), host.c_str(), 0) != 1) {
    throw error(errc::bad_argument, "'" + host + "' is not a valid host: " + openssl_error());
  }
}

// This name is not a host, so no release takes its holder for a member.
bool is_of_client(X509& certificate) noexcept {
  return X509_check_email(&certificate, "client@casty.invalid", 0, host_flags) == 1;
}

tls_context::tls_context(tls_options files, tls_hooks hooks)
    : files_(std::move(files)), hooks_(std::move(hooks)) {
  reload();
}

void tls_context::reload() { take(read_texts(files_)); }

void tls_context::take(const tls_texts& texts) {
  tried_ = texts.stamps;
  tls_contents next = contents_;
  std::optional<error> failure;
  const auto attempt = [&](const auto& read) {
    try {
      read();
    } catch (const error& unusable) {
      if (read_ == nullptr) {
        throw;
      }
      failure = failure.value_or(unusable);
    }
  };
  attempt([&] { decode_authorities(texts, next); });
  attempt([&] { decode_revocations(texts, next); });
  attempt([&] { replace_key_pair(texts, next); });
  use(std::move(next));
  if (failure) {
    throw error(*failure);
  }
  reload_failure_.clear();
  loaded_ = tried_;
  warned_at_ = 0;
}

// If peers refuse both certificates, the file decides. They may have other authorities than this
// node, which nothing here can show.
void tls_context::replace_key_pair(const tls_texts& texts, tls_contents& next) const {
  tls_contents renewed = next;
  decode_key_pair(texts, renewed);
  if (next.key_pair != nullptr) {
    const std::string refusal = own_refusal_in(*context_with(renewed));
    if (!refusal.empty() && own_refusal_in(*context_with(next)).empty()) {
      throw error(errc::unavailable, files_.certificate_file + ": " + refusal);
    }
  }
  next = std::move(renewed);
}

std::string tls_context::own_refusal_in(SSL_CTX& context) const {
  return refusal_by_peers(context, files_, wall_clock_seconds());
}

void tls_context::use(tls_contents next) {
  context_ptr made = context_with(next);
  std::multiset<std::string> revoked = revoked_serial_numbers(next);
  own_refusal_ = own_refusal_in(*made);
  has_new_revocation_ = !std::ranges::includes(revoked_, revoked);
  revoked_ = std::move(revoked);
  contents_ = std::move(next);
  read_ = std::move(made);
  for (verified_connection* each : std::vector(open_.begin(), open_.end())) {
    each->verify_again();
  }
}

void tls_context::look_for_changes(bool repeats_failure) {
  const auto changed = std::make_shared<std::optional<tls_texts>>();
  const auto look = [changed, files = files_, tried = tried_,
                     must_read = repeats_failure && tried_ != loaded_] {
    if (must_read || stamps_of(files) != tried) {
      *changed = read_texts(files);
    }
  };
  const auto done = [this, changed] {
    if (const std::optional<tls_texts>& texts = *changed) {
      take_changed(*texts);
    }
  };
  if (hooks_.run_aside) {
    hooks_.run_aside(look, done);
  } else {
    look();
    done();
  }
}

void tls_context::take_changed(const tls_texts& texts) {
  const bool is_first_attempt = texts.stamps != tried_;
  try {
    take(texts);
    if (hooks_.reloaded) {
      hooks_.reloaded();
    }
  } catch (const error& unusable) {
    reload_failure_ = detail::detail_of(unusable);
    if (hooks_.report && is_first_attempt) {
      hooks_.report(unusable.what());
    }
  }
}

std::int64_t tls_context::wall_clock_seconds() const {
  return hooks_.wall_clock_seconds ? hooks_.wall_clock_seconds() : std::time(nullptr);
}

// The chain ends at the authority that has signed this node. Other ones in `ca` may be old.
std::vector<certificate_expiry> tls_context::own_chain(std::int64_t now) const {
  const time_ptr today(ASN1_TIME_set(nullptr, now));
  const verification_ptr chain(X509_STORE_CTX_new());
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(read_.get(), &intermediates);
  if (today == nullptr || chain == nullptr ||
      X509_STORE_CTX_init(chain.get(), SSL_CTX_get_cert_store(read_.get()),
                          SSL_CTX_get0_certificate(read_.get()), intermediates) != 1) {
    return {};
  }
  X509_STORE_CTX_set_time(chain.get(), 0, now);
  X509_STORE_CTX_set_verify_cb(chain.get(), ignore_all_dates);  // a failure may cut the chain
  (void)X509_verify_cert(chain.get());
  STACK_OF(X509)* const certificates = X509_STORE_CTX_get0_chain(chain.get());
  std::vector<certificate_expiry> found;
  for (int at = 0; at < sk_X509_num(certificates); ++at) {
    X509* const each = sk_X509_value(certificates, at);
    const ASN1_TIME* const end = X509_get0_notAfter(each);
    const bool is_trusted = at >= X509_STORE_CTX_get_num_untrusted(chain.get());
    found.push_back({at == 0      ? certificate_role::node
                     : is_trusted ? certificate_role::authority
                                  : certificate_role::intermediate,
                     subject_of(each, ""), seconds_between(today.get(), end),
                     seconds_between(X509_get0_notBefore(each), end)});
  }
  ERR_clear_error();
  return found;
}

void tls_context::check_expiry() {
  if (!hooks_.warn && !hooks_.checked) {
    return;
  }
  const std::int64_t now = wall_clock_seconds();
  certificate_status status{own_chain(now), reload_failure_};
  const bool has_expired = std::ranges::any_of(status.chain, &certificate_expiry::has_expired);
  if (!own_refusal_.empty() && !has_expired) {  // it may have become valid
    own_refusal_ = own_refusal_in(*read_);
    status.refusal = own_refusal_;
  }
  if (hooks_.checked) {
    hooks_.checked(status);
  }
  if (std::exchange(warned_refusal_, status.refusal) != status.refusal && !status.refusal.empty() &&
      hooks_.warn) {
    hooks_.warn("peers will refuse " + files_.certificate_file + ": " + status.refusal);
  }
  if (!hooks_.warn || (now - warned_at_ < certificate_expiry::day && has_expired == had_expired_)) {
    return;
  }
  had_expired_ = has_expired;
  for (const certificate_expiry& each : status.chain) {
    if (each.is_due()) {
      warned_at_ = now;
      hooks_.warn((each.role == certificate_role::node ? "" : "the authority of ") +
                  files_.certificate_file +
                  (each.has_expired() ? ": the certificate has expired, and other nodes refuse it"
                                      : " expires in " + each.time_left()));
    }
  }
}

// A renewal must not end a connection that its peer cannot open again. But a revocation names the
// current certificate of a peer, while the connection may stem from an earlier, expired one.
std::optional<std::string> tls_context::objection_to(const SSL& session) {
  const certificate_ptr peer(SSL_get1_peer_certificate(&session));
  const verification_ptr store(X509_STORE_CTX_new());
  if (store == nullptr ||
      X509_STORE_CTX_init(store.get(), SSL_CTX_get_cert_store(read_.get()), peer.get(),
                          SSL_get_peer_cert_chain(&session)) != 1 ||
      X509_STORE_CTX_set_default(store.get(),
                                 SSL_is_server(&session) == 1 ? "ssl_client" : "ssl_server") != 1) {
    return "OpenSSL cannot verify the certificate of a peer: " + openssl_error();
  }
  X509_STORE_CTX_set_time(store.get(), 0, wall_clock_seconds());
  X509_STORE_CTX_set_verify_cb(store.get(), has_new_revocation_ ? apply_lists : ignore_all_dates);
  if (X509_verify_cert(store.get()) == 1) {
    return std::nullopt;
  }
  std::string refusal = refusal_of(store.get());
  ERR_clear_error();
  if (hooks_.warn) {
    hooks_.warn("a connection was closed: " + refusal);
  }
  return refusal;
}

tls_session tls_context::new_session(std::string& refusal) {
  look_for_changes(false);
  tls_session made(SSL_new(read_.get()));
  if (made == nullptr || SSL_set_app_data(made.get(), &refusal) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS session: " + openssl_error());
  }
  if (hooks_.wall_clock_seconds) {
    X509_VERIFY_PARAM_set_time(SSL_get0_param(made.get()), hooks_.wall_clock_seconds());
  }
  return made;
}

}  // namespace casty::net
