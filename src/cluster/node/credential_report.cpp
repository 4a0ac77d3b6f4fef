#include "cluster/node/credential_report.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "casty/config/settings.hpp"
#include "config/foreign_syntax.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

namespace {

observe::finding expiry_finding(const net::certificate_expiry& due, const std::string& file) {
  const bool is_own = due.role == net::certificate_role::node;
  std::string text = "The certificate ";
  if (!is_own) {
    text += due.role == net::certificate_role::authority ? "of the authority "
                                                         : "of the intermediate authority ";
    text += due.subject + " of ";
  }
  text += file;
  text += due.has_expired() ? " has expired, so new connections fail."
                            : " expires in " + due.time_left() + '.';
  text += is_own ? " Renew it" : " Replace the authority";
  return {due.has_expired() ? "certificate_expired" : "certificate_expires",
          text + "; the node reads changed files without a restart."};
}

}  // namespace

// A secret from a file or from the code does not count, because a random one may look like a
// variable.
credential_report::credential_report(const cluster_options& options)
    : certificate_file_(options.tls ? options.tls->certificate : "") {
  const configuration* const config = options.config.get();
  if (config == nullptr || net::is_loopback(options.host)) {
    return;
  }
  const auto check = [this](const char* key, const std::optional<std::string>& configured,
                            const std::string& used) {
    if (configured == used && detail::has_variable(used)) {
      keys_with_variables_.emplace_back(key);
    }
  };
  const cluster_settings& file = config->cluster;
  check("secret", file.secret, options.secret);
  check("previous_secret", file.previous_secret, options.previous_secret);
  check("client_secret", file.client_secret, options.client_secret);
  check("previous_client_secret", file.previous_client_secret, options.previous_client_secret);
}

void credential_report::update(const net::certificate_status& status) {
  status_.change([&](net::certificate_status& kept) { kept = status; });
}

void credential_report::add_metrics(detail::metric_list& to) {
  const net::certificate_status status = status_.get();
  for (const auto& [role, name] : {std::pair(net::certificate_role::node, "node"),
                                   std::pair(net::certificate_role::intermediate, "intermediate"),
                                   std::pair(net::certificate_role::authority, "authority")}) {
    std::int64_t seconds_left = INT64_MAX;
    bool is_due = false;
    for (const net::certificate_expiry& each : status.chain) {
      if (each.role == role) {
        seconds_left = std::min(seconds_left, each.seconds_left);
        is_due = is_due || each.is_due();
      }
    }
    if (seconds_left != INT64_MAX) {
      const metric_labels labels{{"certificate", name}};
      to.add({"certificate_expiry_seconds", "Time until a certificate in use expires."}, labels,
             seconds_left);
      to.add({"certificate_renewal_due", "1 if a certificate expires soon, or has expired."},
             labels, is_due);
    }
  }
}

void credential_report::add_findings(std::vector<observe::finding>& to) {
  const net::certificate_status status = status_.get();
  for (const net::certificate_expiry& each : status.chain) {
    if (each.is_due()) {
      to.push_back(expiry_finding(each, certificate_file_));
    }
  }
  if (!status.reload_failure.empty()) {
    to.push_back({"certificate_files",
                  "A changed TLS file cannot be used, so its old content stays: " +
                      status.reload_failure + ". Correct it before this node restarts."});
  }
  if (!status.refusal.empty()) {
    to.push_back({"certificate_files", "Peers will refuse the certificate " + certificate_file_ +
                                           ", so new connections fail: " + status.refusal + '.'});
  }
  for (const std::string& key : keys_with_variables_) {
    to.push_back({"guessable_secret",
                  "The key " + key +
                      " of [cluster] seems to contain a variable. casty uses that text as it is, "
                      "so others can guess it. Change to a random secret in a file."});
  }
}

}  // namespace casty::cluster
