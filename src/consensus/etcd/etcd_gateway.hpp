/// @file
/// Transactions of etcd, through its HTTP/JSON gateway. Chooses an endpoint, and logs in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/config/agreed_log_settings.hpp"
#include "consensus/etcd/http_client.hpp"

namespace casty::consensus {

/// Executes all of its steps in their order, or none.
struct etcd_transaction {
  struct condition {
    std::string key;
    std::optional<std::string> value;  // nothing: the key does not exist
  };
  struct step {
    enum class kind : std::uint8_t { read, put, remove };
    kind type;
    std::string key;
    std::string argument = {};  // the value of a put; otherwise the end of a range, or empty
  };

  std::vector<condition> conditions = {};
  std::vector<step> steps = {};
};

struct etcd_result {
  using pairs = std::vector<std::pair<std::string, std::string>>;

  bool has_succeeded = false;
  std::uint64_t connection = 0;    // counts the connections of the gateway
  std::vector<pairs> ranges = {};  // keys and values that each step has read
};

/// @thread  One at a time.
class etcd_gateway {
 public:
  /// @throws  `casty::error` with bad_argument.
  explicit etcd_gateway(const agreed_log_settings& settings);

  [[nodiscard]] std::size_t endpoints() const noexcept { return endpoints_.size(); }
  /// After an error, the next call uses the next endpoint.
  ///
  /// @throws  `casty::error` with unavailable, whose text has the endpoint and no password.
  [[nodiscard]] etcd_result execute(const etcd_transaction& transaction, duration timeout);

 private:
  [[nodiscard]] etcd_result send(const std::string& request, duration timeout);
  void log_in();

  std::vector<http_endpoint> endpoints_;
  http_tls_files files_;
  std::string user_;
  std::string password_;

  std::size_t current_ = 0;
  std::unique_ptr<http_client> client_;
  std::uint64_t connections_ = 0;
  std::string token_;
};

}  // namespace casty::consensus
