#include "cluster/services/storage_opening.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "cluster/services/node_hosting.hpp"
#include "cluster/services/storage_place.hpp"
#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "persistence/folders.hpp"
#include "persistence/journal_identity.hpp"
#include "persistence/sqlite/node_storage.hpp"
#include "persistence/streams/stream_store.hpp"
#include "wire/fixed_name.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "persistence/postgres/open_journal.hpp"
#endif

namespace casty::cluster {

// New fields come last.
struct identity_note {
  static constexpr fixed_name stored_name{"casty.identity"};

  std::uint64_t identity = 0;
};

namespace {

// Compares a journal with the record of the previous start.
class storage_check {
 public:
  storage_check(const storage_request& request, std::string name)
      : request_(&request),
        name_(std::move(name)),
        former_(request.data_dir.empty() ? storage_record() : recorded_storage(request.data_dir)) {}

  [[nodiscard]] const std::string& former_name() const noexcept { return former_.name; }
  [[nodiscard]] bool had_identity() const noexcept { return former_.identity != 0; }
  [[nodiscard]] bool had_engine(storage_engine engine) const {
    return !former_.name.empty() && kind_of_storage(former_.name) == engine;
  }

  // Returns the identity for a journal that has none. A backup from before the identity gets the
  // recorded one again, which the other nodes have, too.
  [[nodiscard]] std::uint64_t accept(const detail::found_journal& found, bool is_same_place) const {
    const bool is_same = former_.identity == 0 ? is_same_place && found.exists
                         : found.identity == 0 ? is_same_place && found.has_data
                                               : found.identity == former_.identity;
    if (!is_same && !former_.name.empty() && !request_->starts_empty) {
      refuse(found, is_same_place || former_.name == name_);
    }
    return is_same && former_.identity != 0 ? former_.identity : detail::new_journal_identity();
  }

  void record(std::uint64_t identity, const logger& log) const {
    log.info("the node has opened its storage", {{"storage", name_}});
    // A database that cannot be written gets no identity.
    const bool keeps_former = identity == 0 && name_ == former_.name;
    const storage_record present{name_, keeps_former ? former_.identity : identity};
    if (!request_->data_dir.empty() && present != former_) {
      try {
        record_storage(request_->data_dir, present);
      } catch (const error& failed) {
        // A node must start on a full disk. The former record still protects the same journal.
        if (former_.name.empty() || request_->starts_empty) {
          throw;
        }
        log.warning("the record of the storage stays as it was", {{"reason", failed.what()}});
      }
    }
  }

 private:
  [[noreturn]] void refuse(const detail::found_journal& found, bool is_same_place) const {
    std::string text;
    if (is_same_place) {
      text = "the storage " + name_ + (found.has_data ? " has another journal" : " is empty") +
             ", but this node has used it before; check where that name leads, or restore its "
             "journal from a backup";
      if (request_->engine == storage_engine::sqlite && request_->has_seeds) {
        text += ", or move the file away, so that the replicas on other nodes fill a new one";
      }
    } else {
      text = "storage has changed from " + former_.name + " to " + name_ +
             "; restore the former value, or move the data with casty cluster export and import";
    }
    throw error(errc::bad_argument,
                text + "; if the new storage has the data of this very node, delete storage.txt " +
                    "in the data_dir '" + request_->data_dir +
                    "'; to begin empty, give all nodes an empty data_dir and an empty storage");
  }

  const storage_request* request_;
  std::string name_;
  storage_record former_;
};

journal open_memory(const storage_request& request, const logger& log) {
  const storage_check check(request, "memory");
  (void)check.accept({.exists = true}, check.had_engine(storage_engine::memory));
  check.record(0, log);
  return in_memory_journal();
}

// Two paths are one place if they lead to the same file. A default `data_dir` may have been copied
// together with its file. Without an identity, a file that is gone may have been moved.
bool is_same_file(const storage_check& check, const std::string& file,
                  const std::string& data_dir) {
  if (!check.had_engine(storage_engine::sqlite)) {
    return false;
  }
  const std::string former = sqlite_path_of(check.former_name());
  return data_dir == default_data_dir_of(file) ||
         (!detail::path_exists(former) && !check.had_identity()) ||
         os::identity_of(former.c_str()) == os::identity_of(file.c_str());
}

// SQLite keeps the log beside the file to which a link leads. That file may be gone.
std::string log_path_of(std::filesystem::path file) {
  constexpr int links_max = 40;  // as in Linux
  for (int links = 0; links < links_max; ++links) {
    std::error_code no_link;
    const std::filesystem::path target = std::filesystem::read_symlink(file, no_link);
    if (no_link) {
      break;
    }
    file = file.parent_path() / target;
  }
  return file.string() + "-wal";
}

enum class log_content : std::uint8_t { missing, empty, present };

log_content content_of_log(const std::string& path) {
  if (!detail::path_exists(path)) {
    return log_content::missing;
  }
  std::error_code unknown;  // then it counts as present
  return std::filesystem::is_empty(path, unknown) ? log_content::empty : log_content::present;
}

// After a crash, the log has the newest events. Without it, the file would count as damaged.
void refuse_log_left_behind(const storage_check& check, const std::string& file) {
  const std::string former = sqlite_path_of(check.former_name());
  const std::string log = log_path_of(file);
  const bool is_other_file = detail::path_exists(former) &&
                             os::identity_of(former.c_str()) != os::identity_of(file.c_str());
  if (former.empty() || is_other_file) {
    return;
  }
  // A link may have taken the place of the file.
  const std::string left =
      detail::path_exists(former + "-wal") ? former + "-wal" : log_path_of(former);
  // A program that has only read the moved file leaves an empty log beside it.
  reject_if(content_of_log(left) > content_of_log(log),
            "the file of the storage was moved without its write-ahead log; move '" + left +
                "' to '" + log + "'");
}

// The note is durable before any data. A file lacks it after a crash before that, after the repair
// of damage, or if it is the backup of an earlier release. Then its place decides.
journal open_file(const storage_request& request, storage_findings& findings, const logger& log) {
  const std::string file = checked_sqlite_path(request.place, request.config_file);
  const std::string name = "sqlite:" + file;
  const storage_check check(request, name);
  const bool has_file = sqlite::has_content(file, log);
  const bool is_gone = !has_file && check.former_name() == name;
  reject_if(is_gone && !request.has_seeds,
            "the file of " + name + (detail::path_exists(file) ? " is empty" : " is gone") +
                "; restore it, or delete the data_dir '" + request.data_dir + "' to begin empty");
  if (!has_file && !is_gone) {
    (void)check.accept({}, false);
  }
  const bool is_same_place = is_gone || (has_file && is_same_file(check, file, request.data_dir));

  if (has_file && !request.starts_empty) {
    refuse_log_left_behind(check, file);
  }

  check_folder_of_storage(file);
  journal opened = sqlite::open_storage(file, log);
  streams::stream_source& source = *detail::journal_access::streams_of(opened);
  const std::string note_name(identity_note::stored_name.text);
  const std::optional<stored_value> note = source.note(note_name);
  const std::uint64_t stored =
      note ? wire::decode_stored<identity_note>(note->type.label(), note->bytes).identity : 0;
  const std::uint64_t offered =
      check.accept({.exists = true, .has_data = true, .identity = stored}, is_same_place);
  if (stored == 0) {
    source.save_note(note_name, stored_value::of(identity_note{offered}));
  }
  check.record(stored == 0 ? offered : stored, log);
  findings.watch_file(file, log);
  if (is_gone) {
    log.warning(
        "the file of storage is gone, while data_dir has stayed; the node begins with an empty "
        "file, and only replicas on other nodes can fill it",
        {{"storage", name}, {"data_dir", request.data_dir}});
  }
  return opened;
}

#ifdef CASTY_HAS_POSTGRES
// Release 0.7 has recorded a URI without its user, and without its parameters.
bool is_record_of_uri(const std::string& recorded, std::string_view uri) {
  constexpr std::string_view scheme = "postgresql://";
  uri.remove_prefix(std::min(uri.find("://") + 3, uri.size()));
  if (const auto user_end = uri.rfind('@'); user_end != std::string_view::npos) {
    uri.remove_prefix(uri.find('?') < user_end ? uri.size() : user_end + 1);
  }
  return recorded.starts_with(scheme) &&
         recorded.substr(scheme.size()) == uri.substr(0, uri.find('?'));
}

bool is_same_database(const storage_check& check, const std::string& name,
                      const std::string& conninfo) {
  if (!check.had_engine(storage_engine::postgres)) {
    return false;
  }
  const std::string& former = check.former_name();
  if (check.had_identity()) {
    return postgres::is_complete_name(former) && postgres::is_complete_name(name) &&
           postgres::may_be_same_database(former, name);
  }
  // The record of 0.7 lacks what the environment sets.
  return is_record_of_uri(former, conninfo) || postgres::may_be_same_database(former, conninfo) ||
         postgres::may_be_same_database(former, name);
}

journal open_database(const storage_request& request, storage_findings& findings,
                      const logger& log) {
  const std::string name = postgres::name_of_database(request.place);
  const storage_check check(request, name);
  const bool is_same_place = is_same_database(check, name, request.place);
  postgres::storage_opening opening{
      [&](const detail::found_journal& found) { return check.accept(found, is_same_place); }};
  journal opened = postgres::open_storage(request.place, opening);
  check.record(opening.identity, log);
  if (opening.has_only_asynchronous_standbys) {
    findings.note_asynchronous_standby(log);
  }
  return opened;
}
#else
journal open_database(const storage_request& /*request*/, storage_findings& /*findings*/,
                      const logger& /*log*/) {
  throw error(errc::bad_argument,
              "this casty was built without PostgreSQL; install libpq, and build it again");
}
#endif

}  // namespace

journal open_real_storage(const storage_request& request, storage_findings& findings,
                          const logger& log) {
  if (request.engine == storage_engine::memory) {
    return open_memory(request, log);
  }
  return request.engine == storage_engine::sqlite ? open_file(request, findings, log)
                                                  : open_database(request, findings, log);
}

}  // namespace casty::cluster
