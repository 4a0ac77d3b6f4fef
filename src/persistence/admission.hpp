/// @file
/// The permission of an event-sourced entity to use a journal. Its node grants the permission when
/// the cluster has claimed the epoch of the shard in that journal, and the journal is available.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/persistence/journal.hpp"
#include "runtime/messaging/dead_letters.hpp"

namespace casty::detail {

/// The names of the entities whose events are claims begin with this text. The statements of the
/// stores contain it, too.
inline constexpr std::string_view claims_prefix = "casty.claims/";
/// The same for the events that tell whether an export or an import is under way.
inline constexpr std::string_view status_prefix = "casty.status/";

struct admission {
  journal_status status = {};
  std::uint64_t epoch = 0;  // with which the entity may call `admit`
  epoch_floors floors = {};
  bool was_outage = false;  // the journal was unavailable for all entities
};

struct admission_request {
  casty::journal journal;
  std::shared_ptr<const fencing_token> token;
  std::uint64_t refused_epoch = 0;  // by `admit`; 0: none
  std::string outage = {};          // the error of an operation that has failed as unavailable
  casty::reply_to<admission> reply_to;
};

/// The failure of an entity whose journal is unavailable. It needs no restart: the entity recovers
/// before its next command.
class journal_outage : public storage_failure {
 public:
  explicit journal_outage(const error& failure) noexcept : storage_failure(failure) {}
};

struct journal_access {
  [[nodiscard]] static std::weak_ptr<event_journal> weak(const journal& shared) noexcept {
    return shared.kept_;
  }
  [[nodiscard]] static streams::stream_source* streams_of(const journal& shared) noexcept {
    return shared->source_of_streams();
  }
};

}  // namespace casty::detail
