#include "cluster/node/credential_report.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster/system.hpp"

namespace {

using casty::cluster::credential_report;
using casty::net::certificate_role;

std::string findings_in(credential_report& report) {
  std::vector<casty::observe::finding> found;
  report.add_findings(found);
  std::string text;
  for (const casty::observe::finding& each : found) {
    text += each.kind + ": " + each.text;
  }
  return text;
}

TEST_CASE("cluster/credential_report: the intermediate that expires first is reported") {
  credential_report report({.tls = casty::tls_files{"ca.pem", "a.pem", "a.key"}});

  report.update({.chain = {{certificate_role::node, "'CN=a'", 1200, 3600},
                           {certificate_role::intermediate, "'CN=near'", 600, 3600},
                           {certificate_role::intermediate, "'CN=far'", 3000, 3600}}});

  casty::detail::metric_list list;
  report.add_metrics(list);
  const casty::metric_labels labels{{"certificate", "intermediate"}};
  CHECK(list.snapshot().value_of("casty_certificate_expiry_seconds", labels) == 600);
  CHECK(list.snapshot().value_of("casty_certificate_renewal_due", labels) == 1);
  CHECK(findings_in(report).starts_with(
      "certificate_expires: The certificate of the intermediate authority 'CN=near' of a.pem "
      "expires in 10 minutes."));
}

TEST_CASE("cluster/credential_report: the findings end with a successful renewal") {
  credential_report report({.tls = casty::tls_files{"ca.pem", "a.pem", "a.key"}});

  report.update({{{certificate_role::node, "", 0, 3600}}, "a.key: unreadable"});
  CHECK(findings_in(report).starts_with("certificate_expired: The certificate a.pem has expired"));
  CHECK(findings_in(report).ends_with("a.key: unreadable. Correct it before this node restarts."));

  report.update({.chain = {{certificate_role::node, "", 3600, 3600}}});
  CHECK(findings_in(report).empty());
}

}  // namespace
