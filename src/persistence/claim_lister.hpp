/// @file
/// The interface of journals on a server that can list the types of all clusters.
#pragma once

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// @thread  Any.
class claim_lister {
 public:
  virtual ~claim_lister() = default;

  /// Returns "SYSTEM/TYPE" of the first 1,000 types with claims.
  virtual void list_claims(reply_to<entity_page> done) = 0;
};

}  // namespace casty::detail
