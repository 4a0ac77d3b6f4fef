#include "net/transport/tls_files.hpp"

#include <algorithm>
#include <cstddef>
#include <system_error>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "casty/core/error.hpp"
#include "net/transport/tls_context.hpp"

namespace casty::net {

namespace {

// The lists of a large company have some megabytes.
constexpr std::size_t pem_bytes_max = std::size_t{256} << 20U;

// Keys with a password are refused. By default, OpenSSL would ask for the password at the terminal.
int no_password(char* /*to*/, int /*size*/, int /*is_written*/, void* /*argument*/) { return -1; }

tls_file read_pem_file(const std::string& path) {
  return path.empty() ? tls_file()
                      : tls_file{path, detail::content_of_file(path, pem_bytes_max + 1)};
}

[[noreturn]] void refuse_file(const tls_file& file, const std::string& text,
                              const std::string& reason) {
  throw error(errc::unavailable, file.path + ": " + text + ": " + reason);
}

void require_of_file(bool is_done, const tls_file& file, const std::string& text) {
  if (!is_done) {
    refuse_file(file, text, openssl_error());
  }
}

std::unique_ptr<BIO, ended_by<BIO_free>> reader_of(const tls_file& file, const std::string& text) {
  const auto& [bytes, error_number] = file.content;
  if (error_number != 0 || bytes.size() > pem_bytes_max) {
    refuse_file(file, text,
                error_number != 0 ? std::generic_category().message(error_number)
                                  : "it has more than 256 MiB");
  }
  ERR_clear_error();
  std::unique_ptr<BIO, ended_by<BIO_free>> reader(
      BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  require_of_file(reader != nullptr, file, text);
  return reader;
}

// Its entries may belong to other authorities than its issuer: RFC 5280, section 5.2.5.
bool is_indirect(const X509_CRL* list) {
  const std::unique_ptr<ISSUING_DIST_POINT, ended_by<ISSUING_DIST_POINT_free>> scope(
      static_cast<ISSUING_DIST_POINT*>(
          X509_CRL_get_ext_d2i(list, NID_issuing_distribution_point, nullptr, nullptr)));
  return scope != nullptr && scope->indirectCRL != 0;
}

void free_entries(STACK_OF(X509_INFO) * entries) noexcept {
  sk_X509_INFO_pop_free(entries, X509_INFO_free);
}

pem_objects objects_in(const tls_file& file, const std::string& text) {
  const std::unique_ptr<STACK_OF(X509_INFO), ended_by<free_entries>> entries(
      PEM_X509_INFO_read_bio(reader_of(file, text).get(), nullptr, no_password, nullptr));
  require_of_file(entries != nullptr, file, text);
  pem_objects found;
  for (int at = 0; at < sk_X509_INFO_num(entries.get()); ++at) {
    X509_INFO* const each = sk_X509_INFO_value(entries.get(), at);
    if (each->x509 != nullptr) {
      found.certificates.emplace_back(std::exchange(each->x509, nullptr), X509_free);
    }
    if (each->crl != nullptr) {
      found.lists.emplace_back(std::exchange(each->crl, nullptr), X509_CRL_free);
    }
  }
  if (std::ranges::any_of(found.lists, [](const auto& each) { return is_indirect(each.get()); })) {
    refuse_file(file, "cannot use an indirect list of revoked certificates",
                "use a list that the authority of these certificates has signed itself");
  }
  return found;
}

void require_some(bool has_any, const tls_file& file, const std::string& text) {
  if (!has_any) {
    refuse_file(file, text, "the file has none in PEM format");
  }
}

std::vector<X509_CRL*> all_lists_of(const tls_contents& contents) {
  std::vector<X509_CRL*> lists;
  for (const pem_objects* const part :
       {&contents.authorities, &contents.revocations, &contents.own_chain}) {
    for (const std::shared_ptr<X509_CRL>& each : part->lists) {
      lists.push_back(each.get());
    }
  }
  return lists;
}

}  // namespace

tls_stamps stamps_of(const tls_options& files) noexcept {
  return {os::stamp_of(files.ca_file), os::stamp_of(files.certificate_file),
          os::stamp_of(files.key_file), os::stamp_of(files.crl_file)};
}

// The stamps are taken first, so that a file that changes meanwhile is read again.
tls_texts read_texts(const tls_options& files) {
  return {stamps_of(files), read_pem_file(files.ca_file), read_pem_file(files.certificate_file),
          read_pem_file(files.key_file), read_pem_file(files.crl_file)};
}

void decode_authorities(const tls_texts& texts, tls_contents& to) {
  const std::string text = "cannot read a certificate of a CA";
  pem_objects found = objects_in(texts.ca, text);
  require_some(!found.certificates.empty(), texts.ca, text);
  to.authorities = std::move(found);
}

void decode_revocations(const tls_texts& texts, tls_contents& to) {
  if (!texts.crl.path.empty()) {
    const std::string text = "cannot read a list of revoked certificates";
    pem_objects found = objects_in(texts.crl, text);
    require_some(!found.lists.empty(), texts.crl, text);
    to.revocations = std::move(found);
  }
}

void decode_key_pair(const tls_texts& texts, tls_contents& to) {
  const std::string text = "cannot read a certificate";
  pem_objects chain = objects_in(texts.certificate, text);
  require_some(!chain.certificates.empty(), texts.certificate, text);
  std::shared_ptr<SSL_CTX> holder(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  if (holder == nullptr) {
    throw error(errc::unavailable, "OpenSSL cannot create a TLS context: " + openssl_error());
  }
  for (const std::shared_ptr<X509>& each : chain.certificates) {
    const bool is_added = each == chain.certificates.front()
                              ? SSL_CTX_use_certificate(holder.get(), each.get()) == 1
                              : SSL_CTX_add1_chain_cert(holder.get(), each.get()) == 1;
    require_of_file(is_added, texts.certificate, text);
  }
  const std::string of_key = "cannot read the key of the certificate";
  const std::unique_ptr<EVP_PKEY, ended_by<EVP_PKEY_free>> key(
      PEM_read_bio_PrivateKey(reader_of(texts.key, of_key).get(), nullptr, no_password, nullptr));
  if (key == nullptr) {
    ERR_clear_error();
    refuse_file(texts.key, of_key, "it must be in PEM format, and without a password");
  }
  require_of_file(SSL_CTX_use_PrivateKey(holder.get(), key.get()) == 1, texts.key, of_key);
  require_of_file(SSL_CTX_check_private_key(holder.get()) == 1, texts.key,
                  "the key belongs to another certificate");
  to.own_chain = std::move(chain);
  to.key_pair = std::move(holder);
}

bool add_contents(SSL_CTX& to, const tls_contents& contents) {
  X509_STORE* const store = SSL_CTX_get_cert_store(&to);
  SSL_CTX* const own = contents.key_pair.get();
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(own, static_cast<void*>(&intermediates));
  const auto trust = [store](const std::shared_ptr<X509>& each) {
    return X509_STORE_add_cert(store, each.get()) == 1;
  };
  const auto add_list = [store](X509_CRL* each) { return X509_STORE_add_crl(store, each) == 1; };
  return std::ranges::all_of(contents.authorities.certificates, trust) &&
         std::ranges::all_of(all_lists_of(contents), add_list) &&
         SSL_CTX_use_cert_and_key(&to, SSL_CTX_get0_certificate(own), SSL_CTX_get0_privatekey(own),
                                  intermediates, 1) == 1;
}

std::multiset<std::string> revoked_serial_numbers(const tls_contents& contents) {
  std::multiset<std::string> numbers;
  for (X509_CRL* const list : all_lists_of(contents)) {
    const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list);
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
