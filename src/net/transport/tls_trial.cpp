#include "net/transport/tls_trial.hpp"

#include <memory>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "casty/core/error.hpp"
#include "net/transport/tls_context.hpp"

namespace casty::net {

namespace {

// A handshake has two round trips at most, and each step passes on a whole buffer.
constexpr int trial_steps_max = 16;

tls_session trial_session(SSL_CTX& context, std::string& refusal, std::int64_t now) {
  tls_session made(SSL_new(&context));
  if (made == nullptr || SSL_set_app_data(made.get(), &refusal) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS session: " + openssl_error());
  }
  X509_VERIFY_PARAM_set_time(SSL_get0_param(made.get()), now);
  return made;
}

void connect_in_memory(SSL* caller, SSL* callee) {
  BIO* of_caller = nullptr;
  BIO* of_callee = nullptr;
  if (BIO_new_bio_pair(&of_caller, 0, &of_callee, 0) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS session: " + openssl_error());
  }
  SSL_set_bio(caller, of_caller, of_caller);
  SSL_set_bio(callee, of_callee, of_callee);
}

// Returns the reason of a failure.
std::string run_handshake(SSL* caller, SSL* callee) {
  for (int step = 0; step < trial_steps_max; ++step) {
    SSL* const side = step % 2 == 0 ? caller : callee;
    ERR_clear_error();
    const int state = SSL_get_error(side, SSL_do_handshake(side));
    if (state != SSL_ERROR_NONE && state != SSL_ERROR_WANT_READ && state != SSL_ERROR_WANT_WRITE) {
      return "the handshake fails: " + openssl_error();
    }
    if (SSL_is_init_finished(caller) == 1 && SSL_is_init_finished(callee) == 1) {
      return {};
    }
  }
  return "the handshake does not end";
}

}  // namespace

std::string refusal_by_peers(SSL_CTX& context, const tls_options& own, std::int64_t now) {
  std::string refusal;
  const tls_session caller = trial_session(context, refusal, now);
  const tls_session callee = trial_session(context, refusal, now);
  connect_in_memory(caller.get(), callee.get());
  SSL_set_connect_state(caller.get());
  SSL_set_accept_state(callee.get());
  if (own.is_client) {
    SSL_set_verify(caller.get(), SSL_VERIFY_NONE,
                   [](int /*is_good*/, X509_STORE_CTX* /*store*/) { return 1; });
  } else if (!own.own_host.empty()) {
    expect_host(*caller, own.own_host);
  }
  const std::string failure = run_handshake(caller.get(), callee.get());
  const bool lacks_usage = SSL_get_verify_result(caller.get()) == X509_V_ERR_INVALID_PURPOSE ||
                           SSL_get_verify_result(callee.get()) == X509_V_ERR_INVALID_PURPOSE;
  if (lacks_usage &&
      (X509_get_key_usage(SSL_CTX_get0_certificate(&context)) & KU_DIGITAL_SIGNATURE) == 0) {
    return refusal + "; it needs the key usage digitalSignature";
  }
  if (SSL_get_verify_result(caller.get()) == X509_V_ERR_INVALID_PURPOSE && !own.is_client) {
    return refusal + "; a node needs the usages serverAuth and clientAuth";
  }
  if (SSL_get_verify_result(callee.get()) == X509_V_ERR_INVALID_PURPOSE) {
    return refusal + "; it needs the usage clientAuth";
  }
  if (const long result = SSL_get_verify_result(caller.get());
      result == X509_V_ERR_HOSTNAME_MISMATCH || result == X509_V_ERR_IP_ADDRESS_MISMATCH) {
    return refusal + "; it must contain the host " + own.own_host;
  }
  if (failure.empty() && own.is_client && !is_of_client(*SSL_CTX_get0_certificate(&context))) {
    return "the certificate of a client needs the subjectAltName email:client@casty.invalid";
  }
  return failure.empty() || refusal.empty() ? failure : refusal;
}

}  // namespace casty::net
