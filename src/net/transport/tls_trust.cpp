#include "net/transport/tls_trust.hpp"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace casty::net {

namespace {

// After a change of its key, an authority has two certificates from the same parent.
bool has_same_parent(X509* one, X509* other) noexcept {
  const ASN1_OCTET_STRING* const key = X509_get0_authority_key_id(one);
  const ASN1_OCTET_STRING* const other_key = X509_get0_authority_key_id(other);
  return X509_self_signed(one, 1) != 1 && X509_issuer_name_cmp(one, other) == 0 &&
         (key == nullptr || other_key == nullptr || ASN1_OCTET_STRING_cmp(key, other_key) == 0);
}

// Two authorities can have the same name, so the signature decides.
bool is_signed_by(X509_STORE_CTX* verification, X509_CRL* list, X509* issuer) noexcept {
  bool is_signed = X509_CRL_verify(list, X509_get0_pubkey(issuer)) == 1;
  STACK_OF(X509)* const others = X509_STORE_CTX_get1_certs(verification, X509_CRL_get_issuer(list));
  for (int at = 0; at < sk_X509_num(others) && !is_signed; ++at) {
    X509* const other = sk_X509_value(others, at);
    is_signed =
        has_same_parent(other, issuer) && X509_CRL_verify(list, X509_get0_pubkey(other)) == 1;
  }
  sk_X509_pop_free(others, X509_free);
  return is_signed;
}

// The issuer of a trusted certificate may be unknown. Then the name must do: the operator has put
// the list into the file.
bool revokes(X509_STORE_CTX* verification, X509_CRL* list, const X509* certificate,
             X509* issuer) noexcept {
  X509_REVOKED* entry = nullptr;
  constexpr int is_listed = 1;  // 2 stands for an entry of a delta that ends a hold
  return X509_CRL_get0_by_serial(list, &entry, X509_get0_serialNumber(certificate)) == is_listed &&
         (issuer == nullptr || is_signed_by(verification, list, issuer));
}

bool is_revoked(X509_STORE_CTX* verification, const X509* certificate, X509* issuer) noexcept {
  STACK_OF(X509_CRL)* const lists =
      X509_STORE_CTX_get1_crls(verification, X509_get_issuer_name(certificate));
  bool is_listed = false;
  for (int at = 0; at < sk_X509_CRL_num(lists) && !is_listed; ++at) {
    is_listed = revokes(verification, sk_X509_CRL_value(lists, at), certificate, issuer);
  }
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  return is_listed;
}

// A chain ends at its first trusted certificate, although the store may have the issuers of that
// one, too. Authorities can sign each other, so the number of steps has a limit.
bool is_anchor_revoked(X509_STORE_CTX* verification, X509* anchor, int steps_left) noexcept {
  if (X509_self_signed(anchor, 1) == 1) {
    return is_revoked(verification, anchor, anchor);
  }
  STACK_OF(X509)* const candidates =
      X509_STORE_CTX_get1_certs(verification, X509_get_issuer_name(anchor));
  bool has_issuer = false;
  bool is_listed = false;
  for (int at = 0; at < sk_X509_num(candidates) && !is_listed; ++at) {
    X509* const candidate = sk_X509_value(candidates, at);
    if (X509_verify(anchor, X509_get0_pubkey(candidate)) == 1) {
      has_issuer = true;
      is_listed = is_revoked(verification, anchor, candidate) ||
                  (steps_left != 0 && is_anchor_revoked(verification, candidate, steps_left - 1));
    }
  }
  sk_X509_pop_free(candidates, X509_free);
  return has_issuer ? is_listed : is_revoked(verification, anchor, nullptr);
}

}  // namespace

void trust_each_certificate(X509_STORE& store) noexcept {
  X509_STORE_set_flags(&store, X509_V_FLAG_PARTIAL_CHAIN);
}

// OpenSSL reports the success for each certificate of the chain, after its signature.
int refuse_revoked(int is_good, X509_STORE_CTX* verification) noexcept {
  if (is_good == 0) {
    return 0;
  }
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(verification);
  const int depth = X509_STORE_CTX_get_error_depth(verification);
  X509* const certificate = sk_X509_value(chain, depth);
  ERR_set_mark();
  constexpr int steps_max = 16;
  const bool fails = depth + 1 < sk_X509_num(chain)
                         ? is_revoked(verification, certificate, sk_X509_value(chain, depth + 1))
                         : is_anchor_revoked(verification, certificate, steps_max);
  ERR_pop_to_mark();
  if (fails) {
    X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
  }
  return fails ? 0 : 1;
}

}  // namespace casty::net
