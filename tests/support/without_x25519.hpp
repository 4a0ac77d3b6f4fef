/// @file
/// Hides the key exchange X25519 from TLS on this thread, as the FIPS mode of OpenSSL does.
#pragma once

#include <array>
#include <stdexcept>
#include <string_view>

#include <openssl/core.h>
#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/params.h>
#include <openssl/provider.h>

namespace support {

/// Its only provider forwards to the default provider, but lists fewer groups.
class without_x25519 {
 public:
  without_x25519() : previous_(OSSL_LIB_CTX_set0_default(library())) {}
  without_x25519(const without_x25519&) = delete;
  without_x25519& operator=(const without_x25519&) = delete;
  ~without_x25519() { OSSL_LIB_CTX_set0_default(previous_); }

 private:
  struct receiver {
    OSSL_CALLBACK* function;
    void* argument;
  };

  // Never freed, because OpenSSL keeps state of each thread for it.
  static OSSL_LIB_CTX* library() {
    static OSSL_LIB_CTX* const context = [] {
      (void)complete_provider();
      OSSL_LIB_CTX* const made = OSSL_LIB_CTX_new();
      if (OSSL_PROVIDER_add_builtin(made, "fewer_groups", start) != 1 ||
          OSSL_PROVIDER_load(made, "fewer_groups") == nullptr) {
        throw std::runtime_error("OpenSSL cannot load the provider of the test");
      }
      return made;
    }();
    return context;
  }

  static OSSL_PROVIDER* complete_provider() {
    static OSSL_PROVIDER* const provider = OSSL_PROVIDER_load(OSSL_LIB_CTX_new(), "default");
    return provider;
  }

  static const OSSL_ALGORITHM* algorithms(void* /*context*/, int operation, int* no_cache) {
    return OSSL_PROVIDER_query_operation(complete_provider(), operation, no_cache);
  }

  static int pass_other_groups(const OSSL_PARAM* group, void* argument) {
    const char* algorithm = "";
    const OSSL_PARAM* const field = OSSL_PARAM_locate_const(group, OSSL_CAPABILITY_TLS_GROUP_ALG);
    (void)OSSL_PARAM_get_utf8_string_ptr(field, &algorithm);
    const auto& to = *static_cast<const receiver*>(argument);
    return std::string_view(algorithm).starts_with("X25519") ? 1 : to.function(group, to.argument);
  }

  static int capabilities(void* /*context*/, const char* kind, OSSL_CALLBACK* function,
                          void* argument) {
    receiver to{function, argument};
    return OSSL_PROVIDER_get_capabilities(complete_provider(), kind, pass_other_groups, &to);
  }

  static int start(const OSSL_CORE_HANDLE* /*core*/, const OSSL_DISPATCH* /*offered*/,
                   const OSSL_DISPATCH** functions, void** context) {
    static const std::array<OSSL_DISPATCH, 3> table{{
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, reinterpret_cast<void (*)()>(algorithms)},
        {OSSL_FUNC_PROVIDER_GET_CAPABILITIES, reinterpret_cast<void (*)()>(capabilities)},
        {0, nullptr},
    }};
    *functions = table.data();
    *context = OSSL_PROVIDER_get0_provider_ctx(complete_provider());
    return 1;
  }

  OSSL_LIB_CTX* previous_;
};

}  // namespace support
