/// @file
/// The CA, the certificate and the key that all TLS connections of a node share, read from files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "net/transport/tls.hpp"
#include "net/transport/tls_files.hpp"

namespace casty::net {

template <auto End>
struct ended_by {
  template <class Object>
  void operator()(Object* object) const noexcept {
    End(object);
  }
};
using tls_session = std::unique_ptr<SSL, ended_by<SSL_free>>;

/// Returns the reason why the last call of OpenSSL on this thread has failed, and clears it.
[[nodiscard]] std::string openssl_error();

// Only subjectAltNames are checked.
inline constexpr unsigned host_flags =
    X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
/// The certificate of the peer must contain this IP address or DNS name.
///
/// @throws  `casty::error` with bad_argument.
void expect_host(SSL& session, const std::string& host);
[[nodiscard]] bool is_of_client(X509& certificate) noexcept;

/// An open connection, whose peer is verified again when the files have changed.
class verified_connection {
 public:
  virtual void verify_again() = 0;

 protected:
  ~verified_connection() = default;
};

/// @thread  One at a time.
class tls_context {
 public:
  tls_context(tls_options files, tls_hooks hooks);

  /// Blocks, like the constructor.
  void reload();
  /// Takes changed files into use, with `tls_hooks::run_aside`.
  ///
  /// @param repeats_failure  Also repeats a failed attempt, which may only have lacked a file
  ///                         descriptor.
  void look_for_changes(bool repeats_failure);
  /// Reports the status of the certificates, and warns once a day while a renewal is due.
  void check_expiry();
  /// Makes a session for one side of a connection, and looks for changed files.
  ///
  /// @param refusal  Receives the reason if the certificate of the peer is refused. Must outlive
  ///                 the session.
  [[nodiscard]] tls_session new_session(std::string& refusal);

  void add(verified_connection& open) { open_.insert(&open); }
  void remove(verified_connection& closed) noexcept { open_.erase(&closed); }
  /// False if the files have changed since the session was made.
  [[nodiscard]] bool is_current(const SSL& session) const noexcept {
    return SSL_get_SSL_CTX(&session) == read_.get();
  }
  /// Verifies the peer of a session with the current files. Returns the reason if its certificate
  /// is not valid, and reports it.
  [[nodiscard]] std::optional<std::string> objection_to(const SSL& session);

 private:
  void take(const tls_texts& texts);
  void take_changed(const tls_texts& texts);
  void replace_key_pair(const tls_texts& texts, tls_contents& next) const;
  void use(tls_contents next);
  [[nodiscard]] std::string own_refusal_in(SSL_CTX& context) const;
  [[nodiscard]] std::int64_t wall_clock_seconds() const;
  [[nodiscard]] std::vector<certificate_expiry> own_chain(std::int64_t now) const;

  tls_options files_;
  tls_hooks hooks_;
  tls_stamps tried_ = {};
  tls_stamps loaded_ = {};
  tls_contents contents_;
  std::unique_ptr<SSL_CTX, ended_by<SSL_CTX_free>> read_;  // shared with its sessions
  std::set<verified_connection*> open_;
  std::int64_t warned_at_ = 0;  // that the certificate expires
  bool had_expired_ = false;    // at that time
  std::string reload_failure_;
  std::string own_refusal_;             // of the certificate in use
  std::string warned_refusal_;          // the last one in the log
  std::multiset<std::string> revoked_;  // serial numbers
  bool has_new_revocation_ = false;     // in the last reload
};

}  // namespace casty::net
