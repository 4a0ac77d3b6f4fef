/// @file
/// `peer_names`: the names of the fields and enumerators in the messages of one peer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "casty/remote/detail/ref_resolver.hpp"

namespace casty::remote {

/// A fingerprint does not cover names, so two programs on one host can have the same schema with
/// different ones. A node of release 0.7 sends no names, so its messages are not compared.
///
/// @thread  The network's.
class peer_names {
 public:
  using shared_plan = std::shared_ptr<const wire::field_plan>;

  /// @param signature  See wire/names_signature.hpp.
  void add(std::uint64_t fingerprint, std::string signature);

  /// Null if the names need no plan. A plan may refuse the type: see `wire::names_plan`.
  ///
  /// @param fields  The plan for the peer's schema; null if it equals the schema of `ours`.
  [[nodiscard]] const shared_plan& plan_for(std::uint64_t fingerprint,
                                            const wire::message_descriptor& ours,
                                            const wire::field_plan* fields) {
    const auto known = plans_.find({fingerprint, &ours});
    return known != plans_.end() ? known->second : add_plan(fingerprint, ours, fields);
  }
  /// Why a plan for this schema has refused its type. Empty if none has.
  [[nodiscard]] std::string refusal_of(std::uint64_t fingerprint) const;
  /// About the memory of this object.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  [[nodiscard]] const shared_plan& add_plan(std::uint64_t fingerprint,
                                            const wire::message_descriptor& ours,
                                            const wire::field_plan* fields);

  // Types without a name of their own, such as enums, share their fingerprint.
  std::map<std::uint64_t, std::set<std::string>> signatures_;
  std::map<std::pair<std::uint64_t, const wire::message_descriptor*>, shared_plan> plans_;
  std::size_t bytes_ = 0;
};

}  // namespace casty::remote
