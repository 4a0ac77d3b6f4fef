/// @file
/// `forget_advice`: names a node that an operator may give up, so that waiting shards continue.
#pragma once

#include <string>

namespace casty::cluster {

/// The owner of a shard gives this advice. The node that shows it may know better, because the
/// missing node replies to it.
struct forget_advice {
  /// The end of the reason for the wait; empty without an advice.
  [[nodiscard]] std::string text() const {
    return address.empty() ? "" : ", or, " + condition + ", run: casty cluster forget " + address;
  }

  std::string address = {};    // empty: no advice
  std::string condition = {};  // such as "if it has no data"

  friend bool operator==(const forget_advice&, const forget_advice&) = default;
};

/// The end of the reason for a wait that `recover` can end. The harmless remedy comes before it.
[[nodiscard]] inline std::string loss_advice(const std::string& type) {
  return "; to accept a loss, run: casty cluster recover " + type +
         ", but only if no intact copy can return";
}

}  // namespace casty::cluster
