#include "net/transport/tls_files.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include <openssl/err.h>
#include <openssl/x509.h>

#include "casty/core/error.hpp"
#include "net/transport/tls_context.hpp"

namespace casty::net {

namespace {

// Keys with a password are refused. By default, OpenSSL would ask for the password at the terminal.
int no_password(char* /*to*/, int /*size*/, int /*is_written*/, void* /*argument*/) { return -1; }

void require_of_file(bool is_done, const std::string& file, const std::string& text) {
  if (!is_done) {
    throw error(errc::unavailable, file + ": " + text + ": " + openssl_error());
  }
}

std::vector<const X509_OBJECT*> objects_in(const X509_STORE* store) {
  const STACK_OF(X509_OBJECT)* const objects =
      store == nullptr ? nullptr : X509_STORE_get0_objects(store);
  std::vector<const X509_OBJECT*> found;
  const int count = std::max(sk_X509_OBJECT_num(objects), 0);
  found.reserve(static_cast<std::size_t>(count));
  for (int at = 0; at < count; ++at) {
    found.push_back(sk_X509_OBJECT_value(objects, at));
  }
  return found;
}

bool add_objects(X509_STORE* to, const X509_STORE* from) {
  bool has_all = true;
  for (const X509_OBJECT* const each : objects_in(from)) {
    X509_CRL* const list = X509_OBJECT_get0_X509_CRL(each);
    const int added = list != nullptr ? X509_STORE_add_crl(to, list)
                                      : X509_STORE_add_cert(to, X509_OBJECT_get0_X509(each));
    has_all = has_all && added == 1;
  }
  return has_all;
}

}  // namespace

std::shared_ptr<X509_STORE> read_authorities(const tls_options& files) {
  ERR_clear_error();
  std::shared_ptr<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  require_of_file(store != nullptr && X509_STORE_load_file(store.get(), files.ca_file.c_str()) == 1,
                  files.ca_file, "cannot read a certificate of a CA");
  return store;
}

std::shared_ptr<X509_STORE> read_revocations(const tls_options& files) {
  if (files.crl_file.empty()) {
    return nullptr;
  }
  ERR_clear_error();
  std::shared_ptr<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  X509_LOOKUP* const lookup =
      store == nullptr ? nullptr : X509_STORE_add_lookup(store.get(), X509_LOOKUP_file());
  require_of_file(lookup != nullptr &&
                      X509_load_crl_file(lookup, files.crl_file.c_str(), X509_FILETYPE_PEM) > 0,
                  files.crl_file, "cannot read a list of revoked certificates");
  return store;
}

std::shared_ptr<SSL_CTX> read_key_pair(const tls_options& files) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> holder(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const to = holder.get();
  if (to == nullptr) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS context: " + openssl_error());
  }
  SSL_CTX_set_default_passwd_cb(to, no_password);
  require_of_file(SSL_CTX_use_certificate_chain_file(to, files.certificate_file.c_str()) == 1,
                  files.certificate_file, "cannot read a certificate");
  require_of_file(SSL_CTX_use_PrivateKey_file(to, files.key_file.c_str(), SSL_FILETYPE_PEM) == 1,
                  files.key_file, "cannot read the key of the certificate");
  require_of_file(SSL_CTX_check_private_key(to) == 1, files.key_file,
                  "the key belongs to another certificate");
  return holder;
}

bool add_contents(SSL_CTX& to, const tls_contents& contents) {
  X509_STORE* const store = SSL_CTX_get_cert_store(&to);
  SSL_CTX* const own = contents.key_pair.get();
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(own, static_cast<void*>(&intermediates));
  return add_objects(store, contents.authorities.get()) &&
         add_objects(store, contents.revocations.get()) &&
         SSL_CTX_use_cert_and_key(&to, SSL_CTX_get0_certificate(own), SSL_CTX_get0_privatekey(own),
                                  intermediates, 1) == 1;
}

std::multiset<std::string> revoked_serial_numbers(const tls_contents& contents) {
  std::multiset<std::string> numbers;
  for (const X509_OBJECT* const list : objects_in(contents.revocations.get())) {
    const STACK_OF(X509_REVOKED)* const entries =
        X509_CRL_get_REVOKED(X509_OBJECT_get0_X509_CRL(list));
    for (int at = 0; at < sk_X509_REVOKED_num(entries); ++at) {
      const ASN1_INTEGER* const number =
          X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, at));
      numbers.emplace(reinterpret_cast<const char*>(ASN1_STRING_get0_data(number)),
                      static_cast<std::size_t>(ASN1_STRING_length(number)));
    }
  }
  return numbers;
}

}  // namespace casty::net
