/// @file
/// The two rules of trust in which casty differs from the defaults of OpenSSL.
#pragma once

#include <openssl/x509_vfy.h>

namespace casty::net {

/// Makes each certificate of the store a trusted one, also if it has not signed itself.
void trust_each_certificate(X509_STORE& store) noexcept;

/// A step for each callback of a verification. It fails a certificate that any list in the store
/// revokes.
///
/// OpenSSL cannot do that. It chooses one list for each issuer, and ignores deltas and lists with
/// another scope. For the whole chain, it would demand a list of each issuer, even of one that the
/// store lacks.
[[nodiscard]] int refuse_revoked(int is_good, X509_STORE_CTX* verification) noexcept;

}  // namespace casty::net
