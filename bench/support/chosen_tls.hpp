/// @file
/// The certificates with which the nodes of a benchmark use TLS.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>

#include "casty/cluster/options.hpp"

namespace bench {

/// Those in the folder `$CASTY_BENCH_TLS`, or none.
[[nodiscard]] inline std::optional<casty::tls_files> chosen_tls() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* const named = std::getenv("CASTY_BENCH_TLS");
  const std::string folder = named == nullptr ? "" : named;
  if (folder.empty()) {
    return std::nullopt;
  }
  return casty::tls_files{folder + "/ca.pem", folder + "/bench.pem", folder + "/bench.key"};
}

}  // namespace bench
