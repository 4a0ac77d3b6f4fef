/// @file
/// Transactions of etcd, through its HTTP/JSON gateway. Chooses an endpoint, and logs in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/config/agreed_log_settings.hpp"
#include "consensus/etcd/endpoint_list.hpp"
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
  /// Waits for the name servers.
  ///
  /// @throws  `casty::error` with bad_argument.
  etcd_gateway(const agreed_log_settings& settings, net::name_lookup look_up);

  [[nodiscard]] std::size_t servers() const noexcept { return endpoints_.servers(); }
  /// After an error, the next call uses the next server.
  ///
  /// @throws  `casty::error` with unavailable, whose text has the endpoint and no password.
  [[nodiscard]] etcd_result execute(const etcd_transaction& transaction, duration timeout);

 private:
  [[nodiscard]] etcd_result send(const std::string& request, duration timeout);
  [[nodiscard]] http_reply post(const std::string& target, const std::string& request,
                                duration timeout);
  void log_in();

  endpoint_list endpoints_;
  http_client client_;
  std::string user_;
  std::string password_file_;
  std::string password_;  // the last one that etcd has accepted, or the first one

  std::uint64_t connections_ = 0;
  bool has_replied_ = false;  // to the last request
  std::string token_;
};

}  // namespace casty::consensus
