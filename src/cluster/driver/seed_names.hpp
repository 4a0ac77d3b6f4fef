/// @file
/// Replaces DNS names in `seed_nodes` by the addresses of the nodes behind them.
///
/// A name may stand for several nodes, as the name of a headless service in Kubernetes does. Nodes
/// know each other by their advertised addresses. So only a node that advertises an IP address
/// looks up names, and it uses the addresses of the same IP version. All other names stand for the
/// node that advertises them.
///
/// Members compare addresses as texts. So each address gets the spelling that its node advertises.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace casty::cluster {

struct founder_list {
  std::vector<std::string> addresses = {};
  std::uint32_t founders_min = 0;  // see `formation`
  friend bool operator==(const founder_list&, const founder_list&) = default;
};

class seed_names {
 public:
  /// @param self  The advertised address of this node.
  seed_names(std::string self, std::vector<std::string> seed_nodes, std::uint32_t required_quorum);

  /// The names to look up, again and again until this node has a cluster: a name may resolve to
  /// more addresses later, and to others when nodes have restarted.
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// Takes the result of `transport::resolve`. After a failure, the last addresses stay.
  void resolved(const std::string& name, std::vector<std::string> addresses,
                std::string_view reason);
  /// A node advertises this address, which may be another spelling of a founder.
  ///
  /// @returns  True if `founders` may have changed.
  bool node_met(const std::string& advertised);
  /// True when each name has been looked up.
  [[nodiscard]] bool is_complete() const noexcept { return replies_.size() == names_.size(); }

  /// No cluster forms with this list until it is complete.
  [[nodiscard]] founder_list founders() const;
  /// The names that need `required_quorum`, which is missing. Empty: there is none.
  [[nodiscard]] std::string missing_quorum() const;
  /// The reason why no cluster can form with these names, or two clusters can. Empty: there is no
  /// problem.
  [[nodiscard]] std::string problem() const;
  /// The remedy if `localhost` stands beside a numeric loopback address. Empty: it does not.
  ///
  /// @param is_certain  Only if the seed node has the port of this node. Another node may really
  ///                    advertise the other host.
  [[nodiscard]] std::string loopback_problem(bool is_certain) const;

 private:
  struct reply {
    std::vector<std::string> addresses = {};
    std::string reason = {};  // of the last failure
  };

  [[nodiscard]] std::string as_advertised(const std::string& address) const;
  [[nodiscard]] bool is_replaced(const reply& known) const noexcept;
  [[nodiscard]] std::string problem_of(const std::string& name, const reply& known) const;

  std::string self_;
  std::vector<std::string> seed_nodes_;
  std::uint32_t required_quorum_;
  std::vector<std::string> names_;
  std::map<std::string, reply> replies_;
  std::map<std::string, std::string> advertised_;  // by canonical address
};

}  // namespace casty::cluster
