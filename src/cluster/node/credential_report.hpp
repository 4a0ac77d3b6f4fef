/// @file
/// The metrics and findings about the certificates of a node or a client.
#pragma once

#include <string>
#include <vector>

#include "casty/cluster/options.hpp"
#include "net/transport/certificate_status.hpp"
#include "observe/node_source.hpp"
#include "runtime/services/measures.hpp"

namespace casty::cluster {

/// @thread  Any.
class credential_report final : public observe::finding_source {
 public:
  explicit credential_report(const cluster_options& options);

  void update(const net::certificate_status& status);
  void add_metrics(detail::metric_list& to) override;
  void add_findings(std::vector<observe::finding>& to) override;

 private:
  std::string certificate_file_;
  detail::locked<net::certificate_status> status_;
};

}  // namespace casty::cluster
