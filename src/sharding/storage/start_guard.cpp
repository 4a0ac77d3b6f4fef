#include "sharding/storage/start_guard.hpp"

#include <algorithm>
#include <utility>

#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"
#include "sharding/storage/prefix_check.hpp"

namespace casty::sharding {

namespace {

// The data of one type in a file.
struct stored_forms {
  bool has_store = false;
  bool has_replicated = false;
  bool has_peers = false;
  bool has_plain = false;
};

// Plain events do not name their type. A claim shows that the type has used the file, under any
// name of the cluster. Without claims, as before release 0.3, only `name_prefix` does.
stored_forms forms_in(const streams::journal_contents& contents, const start_guard& guard) {
  stored_forms forms;
  for (const auto& each : contents.replicated) {
    if (each.name == guard.type) {
      forms = {true, each.has_entities, each.has_peers, false};
    }
  }
  const std::string prefix = guard.name_prefix.value_or("");
  const auto is_own_claim = [&](const std::string& each) {
    return each.ends_with('/' + guard.type);
  };
  const auto has_prefix = [&](const std::string& each) { return each.starts_with(prefix); };
  forms.has_plain =
      (contents.has_plain_events && std::ranges::any_of(contents.claims, is_own_claim)) ||
      (!prefix.empty() && std::ranges::any_of(contents.plain_samples, has_prefix));
  return forms;
}

std::string start_refusal(const start_guard& guard) {
  return "'" + guard.type + "' would begin empty: " +
         (guard.is_replicated ? "it has replicas, but its file has its events without replicas"
                              : "it has no replicas, but its file was written with replicas") +
         "; run casty cluster export with the former options, and casty cluster import with new, "
         "empty files; see \"Choosing and changing the storage\" (docs/storage.md); " +
         (guard.services->transfers.awaits_import
              ? "with awaits_import, this node needs an empty file, too"
              : "to begin without these events, set starts_empty");
}

void warn_of_unclaimed_events(const streams::journal_contents& contents, const stored_forms& forms,
                              const start_guard& guard) {
  if (guard.is_replicated && !guard.is_data && !forms.has_store && contents.claims.empty() &&
      !contents.plain_samples.empty()) {
    guard.log.warning(
        "a new replicated type does not use the unreplicated events in its file; if they are its "
        "own, move them to new files with casty cluster import; see docs/storage.md",
        {{"type", guard.type}, {"found", contents.plain_samples.front()}});
  }
}

}  // namespace

journal_status start_guard::check(const journal& store) const {
  streams::stream_source* const source = detail::journal_access::streams_of(store);
  journal_status status;
  if (source != nullptr && (!starts_empty || services->transfers.awaits_import)) {
    status = check_forms(source->contents());
  }
  if (!status.failed() && source != nullptr && is_replicated && records_prefix) {
    if (std::string refusal = check_prefix_in_file(*source, *this); !refusal.empty()) {
      services->copies.refuse(type);
      status = {errc::bad_argument, std::move(refusal)};
    }
  }
  if (!status.failed() && renaming != nullptr) {
    renaming->examine(store);
  }
  return status;
}

journal_status start_guard::check_forms(const streams::journal_contents& contents) const {
  if (!contents.damage.empty()) {
    log.warning("a part of a file is unreadable, and may have earlier data of a type",
                {{"type", type}, {"reason", contents.damage}});
    return {};
  }
  const stored_forms forms = forms_in(contents, *this);
  if (forms.has_plain && (forms.has_replicated || (is_replicated && forms.has_peers))) {
    log.warning(
        "a file has events of a type both with and without replicas, and the type uses only one "
        "form; see docs/storage.md, or accept that with starts_empty",
        {{"type", type}, {"uses_replicas", is_replicated}});
  } else if (is_replicated && forms.has_plain) {
    services->copies.refuse(type);
    return {errc::bad_argument, start_refusal(*this)};
  } else if (!is_replicated && !forms.has_plain && (forms.has_replicated || forms.has_peers)) {
    return {errc::bad_argument, start_refusal(*this)};
  }
  warn_of_unclaimed_events(contents, forms, *this);
  return {};
}

}  // namespace casty::sharding
