#include "archive/exporter.hpp"

#include <algorithm>
#include <exception>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <system_error>

#include "archive/dormant_data.hpp"
#include "archive/projection_probe.hpp"
#include "core/reject_if.hpp"
#include "persistence/entities/stored_names.hpp"

namespace casty::archive {

namespace {

constexpr unsigned cut_attempts_max = 5;
constexpr duration cut_pause = duration::seconds(1);  // lets the held writes finish

// An export of this member has ended, because a node runs one command at a time.
void refuse_other_export(const part_client& client, const part_status& status) {
  const std::shared_ptr<const cluster::session_view> view = client.services().sessions.view();
  if (status.export_id != 0 && status.exporter != view->self &&
      !view->end_of(status.exporter_cluster, status.exporter)) {
    const auto found = view->members.find(status.exporter);
    throw error(errc::conflict,
                "an export is running on " +
                    (found == view->members.end() ? "another node" : found->second));
  }
}

}  // namespace

bool exporter::is_skipped(const std::string& type) const {
  return std::ranges::find(options_.skip, type) != options_.skip.end();
}

void exporter::note_omission(std::string note) {
  summary_.notes.insert(summary_.notes.begin() + summary_.omissions++, std::move(note));
}

// Closed shards take no request, and a final export has dropped their history.
task<void> exporter::drop_data_history() {
  auto reading = parts_.change_statuses(
      [this](std::size_t /*part*/, part_status& status) { refuse_other_export(*client_, status); });
  co_await reading;
  std::vector<part_call> calls = client_->data_calls(part_operation::drop_history, {});
  std::erase_if(calls, [this](const part_call& call) {
    return is_skipped(call.type) || std::ranges::any_of(parts_.parts(), [&](const auto& each) {
             return each.layout->type == call.type && each.status.is_closed;
           });
  });
  const std::vector<part_reply> replies = co_await client_->try_all(std::move(calls));
  for (const part_reply& each : replies) {
    if (each.failure != 0) {
      summary_.notes.push_back("The archive may have values that were removed from " + each.detail);
    }
  }
}

// Entities can name a journal of their own, so the layout is not enough. The declaration counts
// only while no host contradicts it.
bool exporter::stores_nothing(const type_description& described) const {
  const std::string& type = described.layout.type;
  const auto has_its_data_in_file = [&type](const auto& each) {
    return std::ranges::count(each.second.replicated_types, type) != 0;
  };
  return !described.layout.stores_events() &&
         client_->services().transfers.is_declared_without_events(type) &&
         !described.has_other_journal && !described.has_stray_descendants &&
         std::ranges::none_of(parts_.types(), has_its_data_in_file);
}

void exporter::check_types() {
  std::set<std::string> problems;
  bool has_plain_events = false;
  for (const auto& [type, each] : parts_.types()) {
    if (each.is_waiting) {
      throw error(errc::conflict, "'" + type + "' waits for an import, or for its end");
    }
    if (stores_nothing(each)) {
      summary_.notes.push_back("The archive does not have the type '" + type +
                               "', which stores nothing.");
      continue;
    }
    if (!each.layout.stores_events()) {
      problems.insert("'" + type + "' has neither sharding_options::journal nor replicas");
    } else if (each.has_other_journal) {
      problems.insert("'" + type + "' has entities or remember_in outside of its journal object");
    }
    for (const std::string& stored : each.replicated_types) {
      if (!parts_.types().contains(stored) && !is_skipped(stored) &&
          !dormant_data(*client_, stored).state().is_dormant()) {
        problems.insert("a file has data of '" + stored + "', which no member has spawned");
      }
    }
    has_plain_events = has_plain_events || each.has_plain_events;
    if (each.has_stray_descendants) {
      note_omission("Descendants of '" + type + "' have another journal than their type. " +
                    "Their events may be missing in the archive.");
    }
    if (!each.damage.empty()) {
      note_omission("A file of '" + type + "' is damaged, so the export cannot tell " +
                    "whether it has further types: " + each.damage);
    }
    manifest_.system = each.layout.system;
    manifest_.types.push_back(each.layout);
  }
  std::string text = "types cannot be exported; change them, or leave them out with --skip TYPE";
  for (const std::string& each : problems) {
    text.append("; ").append(each);
  }
  reject_if(!problems.empty(), text);
  reject_if(manifest_.types.empty(), "the cluster has no type to export");
  for (const std::string& each : options_.skip) {
    if (!client_->places().contains(each)) {
      summary_.notes.push_back("The cluster does not run the skipped type '" + each + "'.");
    }
  }
  if (has_plain_events) {
    note_omission(
        "Files of the nodes also have events of local actors, which are not in the archive.");
  }
}

// A type whose journal was unavailable during `host` has not read its record of names yet.
task<void> exporter::add_names() {
  for (const auto& each : parts_.types()) {
    const auto kind = client_->services().hosting.kinds.get()[each.first].lock();
    if (kind == nullptr) {
      continue;
    }
    if (!kind->names->is_checked()) {
      auto checking = kind->names->check_in_journal(client_->self(), kind.get(), kind->journal);
      if (const journal_status status = co_await checking; status.failed()) {
        throw error(status.failure, status.detail);
      }
    }
    manifest_.names[each.first] = kind->names->record();
  }
}

// The files come first: a new cluster does not list their types, and a file may miss a drop.
task<void> exporter::check_dormant_types() {
  std::set<std::string> seen(options_.skip.begin(), options_.skip.end());
  for (const auto& [type, each] : parts_.types()) {
    for (const std::string& stored : each.replicated_types) {
      if (!parts_.types().contains(stored) && seen.insert(stored).second) {
        omit_dormant_type(stored, "files of the nodes have data of it");
      }
    }
  }
  std::map<std::string, dormant_data> others;  // a retry replaces the survey
  for (const auto& each : client_->unused().listed) {
    if (!seen.contains(each.first)) {
      others.try_emplace(each.first, *client_, each.first);
    }
  }
  for (const auto& each : others) {
    options_.on_progress({"preparing the shards"});
    const dormant_coverage coverage = co_await each.second.coverage_by(&parts_);
    if (!coverage.omission.empty()) {
      omit_dormant_type(each.first, coverage.omission);
    } else if (coverage.included) {
      manifest_.types.push_back(*coverage.included);
      summary_.notes.push_back("The archive includes the dormant type '" + each.first +
                               "', which shares a journal with exported types.");
    }
  }
}

void exporter::omit_dormant_type(const std::string& type, const std::string& reason) {
  const std::string text = "'" + type + "': " + reason +
                           "; host it again, accept that with --skip " + type +
                           ", or remove it with: casty cluster drop " + type;
  reject_if(options_.is_final, "a final export would lack the dormant type " + text);
  note_omission("The archive lacks the dormant type " + text);
}

void exporter::begin_in(std::size_t part, part_status& status) {
  refuse_other_export(*client_, status);
  status.export_id = id_;
  status.exporter_cluster = self_.cluster_id;
  status.exporter = self_.member;
  if (options_.is_final && (closes_data_ || !parts_.parts()[part].layout->is_data) &&
      !std::exchange(status.is_closed, true)) {
    closed_parts_.insert(part);
  }
}

// Projections may write to distributed data. So it stays open until they have all events, which
// the cut has made durable.
task<void> exporter::drain_projections() {
  const auto is_data = [](const auto& each) { return each.layout->is_data; };
  const auto has_projections = [](const auto& each) { return !each.second.projections.empty(); };
  if (std::ranges::none_of(parts_.parts(), is_data) ||
      std::ranges::none_of(parts_.types(), has_projections)) {
    co_return;
  }
  closes_data_ = false;
  auto closing = parts_.change_statuses(std::bind_front(&exporter::begin_in, this));
  co_await closing;
  closes_data_ = true;
  co_await cut();
  for (const auto& [type, each] : parts_.types()) {
    std::vector<part_ref> own;
    for (std::uint32_t part = 0; part < each.layout.parts && !each.projections.empty(); ++part) {
      own.push_back({&each.layout, part});
    }
    for (const std::string& name : each.projections) {
      options_.on_progress({"waiting for the projection '" + name + "'"});
      auto probing = parts_behind(*client_, own, name, part_timeout);
      const std::vector<part_ref> lagging = co_await probing;
      if (!lagging.empty()) {
        stalled_.emplace(type, name);
      }
    }
  }
}

task<archive_summary> exporter::run(std::string path, std::function<bool()> is_cancelled) {
  archive_writer archive(path);
  options_.on_progress({"preparing the shards"});
  const auto is_wanted = [this](const std::string& type) { return !is_skipped(type); };
  co_await parts_.describe(is_wanted);
  auto waiting = parts_.await_owners();  // nothing closes while the export cannot succeed
  co_await waiting;
  auto updating = parts_.describe(is_wanted);  // the owners have read their status now
  co_await updating;
  check_types();
  co_await check_dormant_types();
  co_await add_names();
  co_await drop_data_history();
  self_ = client_->services().journals.self();
  if (options_.is_final) {
    co_await drain_projections();
  }
  auto beginning = parts_.change_statuses(std::bind_front(&exporter::begin_in, this));
  co_await beginning;
  co_await cut();

  std::exception_ptr gap;  // its cause may be that the shards have ended the export
  try {
    co_await copy_to(archive);
  } catch (const error& failed) {
    if (failed.code() != errc::corrupt) {
      throw;
    }
    gap = std::current_exception();
  }
  if (options_.is_final && !gap) {
    co_await finish_move();
  }
  co_await check_unbroken();
  if (gap) {
    std::rethrow_exception(gap);
  }
  manifest_.epoch = std::max(manifest_.epoch, client_->services().journals.self().newest_epoch);
  archive.publish(manifest_);
  if (is_cancelled()) {  // the shards have opened while the disk hung
    std::error_code ignored_failure;
    std::filesystem::remove(path, ignored_failure);
    throw error(errc::conflict, "casty cluster resume has ended the export");
  }
  closed_parts_.clear();
  summary_.entities = archive.digests().entities.count;
  summary_.events = archive.digests().events.count;
  summary_.snapshots = archive.digests().snapshots.count;
  co_return summary_;
}

task<void> exporter::copy_to(archive_writer& archive) {
  auto grouping = parts_.journals(&part_status::export_id, id_);
  const std::vector<std::vector<std::size_t>> journals = co_await grouping;
  for (const std::vector<std::size_t>& group : journals) {
    const part_ref& first = parts_.parts()[group.front()];
    sources_.push_back({first, first.layout->type + ':' + std::to_string(first.part) + '/'});
    manifest_.sources.push_back({sources_.back().label});
    for (const std::size_t at : group) {
      manifest_.sources.back().parts.push_back(
          {parts_.parts()[at].layout->type, parts_.parts()[at].part});
    }
  }
  source_copier copier(*client_, archive, options_.on_progress);
  co_await copier.copy_events(sources_, cut_);
  for (export_source& each : sources_) {
    co_await copier.copy_entities(each);
  }
  for (const storage_layout& type : manifest_.types) {
    const auto has_events = [&](const export_source& each) {
      return each.part.layout->type == type.type && each.has_entities;
    };
    if (type.has_streams() && !type.is_data && std::ranges::none_of(sources_, has_events)) {
      summary_.notes.push_back("'" + type.type +
                               "' has no replicated entities. Entities that use " +
                               "another journal than that of their type are not in the archive.");
    }
  }
  if (const std::optional<std::string>& late = copier.late_entity()) {
    summary_.notes.push_back(
        "Actors outside of shards have deleted events during the export. The "
        "archive has their later state, for example that of '" +
        *late + "'.");
  }
}

// The shards postpone deletions only as long as this node is a member.
task<void> exporter::check_unbroken() {
  auto reading = parts_.change_statuses([this](std::size_t /*part*/, part_status& status) {
    if (status.export_id != id_) {
      throw error(errc::conflict, "another command, or a loss of copies, has ended the export");
    }
    manifest_.epoch = std::max(manifest_.epoch, status.epoch_floor);
  });
  co_await reading;
  for (detail::retry_schedule retries = client_->new_retries();
       !client_->services().shards.has_lease();) {
    auto waiting = client_->prepare_retry(
        retries, unavailable_part("this node has no contact with the leader"));
    co_await waiting;
  }
  const cluster::claimant self = client_->services().journals.self();
  if (self.cluster_id != self_.cluster_id || self.member != self_.member) {
    throw error(errc::unavailable, "this node was removed from its cluster; export again");
  }
}

task<void> exporter::cut() {
  for (unsigned attempt = 1;; ++attempt) {
    co_await parts_.await_owners();
    const part_reply failed = co_await try_cut();
    if (failed.failure == 0) {
      co_return;
    }
    if (attempt == cut_attempts_max) {
      throw error(errc{failed.failure}, "the shards could not pause together, in " +
                                            std::to_string(attempt) +
                                            " attempts: " + failed.detail);
    }
    co_await client_->pause(cut_pause);
    co_await check_unbroken();
  }
}

// A write that precedes a cut has begun before the hold. So all writes that were confirmed before
// it began precede their cuts, too.
task<part_reply> exporter::try_cut() {
  cut_ = client_->random_id();
  std::vector<part_call> writes;
  for (const cluster_parts::known_part& each : parts_.parts()) {
    part_status status = each.status;
    status.cut = cut_;
    writes.push_back(cluster_parts::status_write(each, status));
  }
  const duration began = client_->now();
  auto holding =
      client_->try_all(parts_.calls_to_hosts(part_operation::hold, cut_), sharding::hold_timeout);
  std::vector<part_reply> replies = co_await holding;
  part_reply failed = parts_.shortfall_in(replies);
  if (failed.failure == 0) {
    replies = co_await client_->try_all(std::move(writes), sharding::hold_timeout);
    for (const part_reply& each : replies) {
      if (each.failure != 0 || each.values.number != 0) {
        failed = each.failure != 0 ? each : unavailable_part("an earlier attempt has ended late");
      }
    }
  }
  auto releasing = client_->try_all(parts_.calls_to_hosts(part_operation::release, cut_),
                                    sharding::hold_timeout);
  replies = co_await releasing;
  summary_.pause =
      std::max(summary_.pause, std::min(client_->now() - began, sharding::hold_timeout));
  co_return failed.failure != 0 ? failed : parts_.shortfall_in(replies);
}

void exporter::note_unfinished(const std::string& type, const std::string& projection) {
  const std::string note = "The projection '" + projection + "' of '" + type +
                           "' has not reached the end. It begins again after an import";
  for (std::size_t at = 0; at < sources_.size(); ++at) {
    if (sources_[at].lacks_events &&
        std::ranges::count(manifest_.sources[at].parts, type, &archived_part::type) != 0) {
      note_omission(note + ", and then lacks the events that are deleted. To keep its results, " +
                    "run casty cluster resume, repair it, and export again.");
      return;
    }
  }
  summary_.notes.push_back(note + '.');
}

task<void> exporter::finish_move() {
  for (const auto& each : parts_.types()) {
    for (const std::string& name : each.second.projections) {
      options_.on_progress({"waiting for the projection '" + name + "'"});
      const bool has_finished = co_await await_projection(&each.second.layout, name);
      if (has_finished) {
        manifest_.finished_projections[each.first].push_back(name);
      } else {
        note_unfinished(each.first, name);
      }
    }
  }
  for (const export_source& each : sources_) {
    if (each.part.is_stream()) {
      continue;
    }
    auto reading = client_->call(each.part.call(part_operation::read, {each.position}));
    const part_values page = co_await reading;
    std::optional<std::string> writer;
    sharding::for_each_record(page.records, [&](const streams::stream_record& event) {
      writer = is_journal_mark(event.entity) ? writer : event.entity;
    });
    if (writer) {
      note_omission("The archive lacks later events, for example of '" + *writer +
                    "'. Stop actors outside of shards before a final export.");
    }
  }
}

task<bool> exporter::await_projection(const storage_layout* layout, std::string name) {
  for (std::size_t at = 0; at < sources_.size(); ++at) {
    for (const archived_part& each : manifest_.sources[at].parts) {
      const part_call lookup = sources_[at].part.call(
          part_operation::snapshots, {.names = {layout->offset_entity(name, each.part)}});
      std::uint64_t offset = 0;
      for (duration advanced_at = client_->now(); each.type == layout->type;) {
        auto loading = look_up_all(*client_, lookup, [&](const streams::stream_record& saved) {
          advanced_at =
              std::exchange(offset, saved.number) == saved.number ? advanced_at : client_->now();
        });
        co_await loading;
        if (offset >= sources_[at].last_event) {
          break;
        }
        if (client_->now() - advanced_at >= part_timeout ||
            stalled_.contains({layout->type, name})) {
          co_return false;
        }
        auto pausing = client_->pause(duration::milliseconds(100));
        co_await pausing;
      }
    }
  }
  co_return true;
}

task<void> exporter::clean_up() {
  if (self_.member == 0) {
    co_return;
  }
  auto ending = parts_.change_and_notify([this](std::size_t part, part_status& status) {
    if (status.export_id == id_) {
      status.export_id = 0;
      status.is_closed = status.is_closed && !closed_parts_.contains(part);
    }
  });
  co_await ending;
}

task<void> resume_shards(part_client& client) {
  cluster_parts parts(client);
  auto describing = parts.describe([&](const std::string& type) {
    return !client.places().at(type).hosts.empty() ||
           client.services().shards.find(type) != nullptr;
  });
  co_await describing;
  // After a final export of a paused cluster, only a second command ends the import's pause.
  bool was_closed = false;
  auto reading = parts.change_statuses([&](std::size_t /*part*/, const part_status& status) {
    was_closed = was_closed || status.is_closed;
  });
  co_await reading;
  auto opening = parts.change_and_notify([&](std::size_t /*part*/, part_status& status) {
    refuse_other_export(client, status);
    status.export_id = 0;
    status.is_paused = status.is_paused && was_closed;
    status.is_closed = false;
  });
  co_await opening;
}

}  // namespace casty::archive
