/// @file
/// `done`, the empty reply.
#pragma once

namespace casty {

/// The reply that says only that a request was handled. It has the schema of `std::monostate`.
struct done {
  template <class Archive>
  void serialize(Archive& /*archive*/) {}
  friend bool operator==(const done&, const done&) = default;
};

}  // namespace casty
