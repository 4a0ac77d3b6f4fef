#include "cluster/node/credential_report.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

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

credential_report::credential_report(const cluster_options& options)
    : certificate_file_(options.tls ? options.tls->certificate : "") {}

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
}

}  // namespace casty::cluster
