#include "archive/importer.hpp"

#include <algorithm>
#include <map>

#include "core/containers.hpp"
#include "core/reject_if.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/paused_work.hpp"

namespace casty::archive {

namespace {

// The cluster of a backup has continued, and has used further epochs.
constexpr std::uint64_t epoch_margin = std::uint64_t{1} << 16U;
constexpr duration copies_timeout = duration::seconds(10);  // nodes may still be starting

}  // namespace

task<archive_summary> importer::run(std::vector<std::string> paths) {
  co_await check_files(std::move(paths));
  options_.on_progress({"asking the shards"});
  auto describing = parts_.describe([this](const std::string& type) {
    return !client_->places().at(type).hosts.empty() ||
           std::ranges::find(options_.skip, type) == options_.skip.end();
  });
  co_await describing;
  reject_if(parts_.parts().empty(), "the cluster has no type with a journal or replicas");
  const std::string& cluster = parts_.parts().front().layout->system;
  const bool renames_cluster = std::ranges::any_of(files_, [&](const archive_reader& each) {
    return each.content() != nullptr && each.content()->system != cluster;
  });
  // Such an import is often the test of a backup, whose calls would reach the real services.
  options_.is_paused = options_.is_paused || renames_cluster;
  co_await await_copies();
  std::vector<std::size_t> journals = co_await find_journals();
  routes_ = std::make_unique<import_routes>(parts_, std::move(journals), options_);
  for (archive_reader& each : files_) {
    routes_->add_file(each);
    check_names(each);
  }
  routes_->check_pinned_files();
  for (plan_ = std::make_unique<import_plan>(*routes_); plan_->continue_routing();) {
    options_.on_progress({"checking names", plan_->routed()});
    auto yielding = client_->pause({});
    co_await yielding;
  }
  check_types();
  plan_->convert(client_->services().data);
  id_ = choose_id();
  summary_.notes.assign(plan_->notes().begin(), plan_->notes().end());
  note_projections();

  // No part opens before all are verified.
  bool is_verified = false;
  auto reading = parts_.change_statuses([&](std::size_t part, part_status& status) {
    is_verified =
        is_verified || (is_filled(part) && status.import_id == id_ && !status.is_importing);
  });
  co_await reading;
  has_reached_parts_ = true;
  if (is_verified) {
    summary_.notes.emplace_back(
        "An earlier command has imported this data, so nothing was copied, and later writes "
        "remain. To return to the archive, start with empty journals.");
  } else {
    co_await copy();
  }
  // A skipped type may open by itself as soon as another type is open, so this is a separate step.
  if (options_.is_paused) {
    auto pausing = parts_.change_statuses([this](std::size_t part, part_status& status) {
      sharding::pause_before_opening(*parts_.parts()[part].layout, status);
    });
    co_await pausing;
  }
  options_.on_progress({"opening the shards"});
  auto opening = parts_.change_and_notify(std::bind_front(&importer::open, this));
  co_await opening;
  if (std::ranges::any_of(parts_.parts(), [](const auto& each) { return each.status.is_paused; })) {
    summary_.notes.emplace_back(sharding::paused_import_note);
  }
  co_return summary_;
}

task<void> importer::check_files(std::vector<std::string> paths) {
  reject_if(paths.empty(), "an import needs a file");
  for (const std::string& path : paths) {
    options_.on_progress({"checking " + path});
    archive_reader& file = files_.emplace_back(path);
    while (file.continue_check()) {
      const std::uint64_t total =
          file.content() == nullptr ? 0 : file.content()->digests.events.count;
      options_.on_progress({"checking " + path, file.digests().events.count, total});
      auto yielding = client_->pause({});
      co_await yielding;
    }
  }
}

// The wait for the files of an earlier cluster does not end by itself. Other waits may.
task<void> importer::await_copies() {
  const std::vector<part_call> probes = transformed(
      parts_.parts(), [](const part_ref& each) { return each.call(part_operation::list, {1}); });
  const auto has_failed = [](const part_reply& each) { return each.failure != 0; };
  for (const duration deadline = client_->now() + copies_timeout; client_->now() < deadline;) {
    const std::vector<part_reply> replies = co_await client_->try_all(probes, copies_timeout);
    if (std::ranges::none_of(replies, has_failed)) {
      co_return;
    }
    auto pausing = client_->pause(duration::milliseconds(200));
    co_await pausing;
    co_await client_->survey();
  }
  for (const auto& [type, placed] : client_->places()) {
    if (!placed.loss.empty() && parts_.types().contains(type)) {
      throw error(errc::conflict,
                  "shards of '" + type +
                      "' wait for earlier copies; before an import, empty each data_dir, or delete "
                      "the log store's lists with its log; see docs/backups.md: " +
                      placed.loss);
    }
  }
}

void importer::note_projections() {
  for (const auto& [type, each] : parts_.types()) {
    const std::vector<std::string> finished = finished_projections(type);
    for (const std::string& name : each.projections) {
      if (!plan_->lacks_events(type)) {
        break;
      }
      std::string note = "The projection '" + name;
      note += "' of '" + type;
      if (std::ranges::count(finished, name) == 0) {
        note += "' begins again, and lacks the deleted events. It gets events_missed for them.";
      } else {
        note += "' keeps its results, because events are deleted.";
        note += routes_->former_parts(each.layout) == each.layout.parts
                    ? ""
                    : " Its entities are in other parts now.";
      }
      summary_.notes.push_back(std::move(note));
    }
  }
}

task<std::vector<std::size_t>> importer::find_journals() {
  std::vector<std::size_t> journals;
  std::map<std::vector<std::string>, std::size_t> first_parts;  // by the types and the host
  for (const part_ref& each : parts_.parts()) {
    journals.push_back(journals.size());
    if (!each.is_stream()) {
      const part_call call = each.call(part_operation::identify);
      part_values types = co_await client_->call(call);
      types.names.push_back(call.is_shared ? "" : client_->host_of(call));
      journals.back() = first_parts.emplace(std::move(types.names), journals.back()).first->second;
    }
  }
  co_return journals;
}

void importer::check_types() const {
  for (const std::string& each : routes_->unknown_names()) {
    reject_if(!client_->places().contains(each),
              "--skip or --rename names '" + each +
                  "', which is neither in the archive nor in the cluster");
  }
  for (const auto& [type, each] : parts_.types()) {
    reject_if(plan_->fills(each.layout) && !each.awaits_import,
              "the cluster does not await an import; start all nodes with empty journals, and "
              "with awaits_import = true");
    reject_if(plan_->fills(each.layout) && each.has_other_journal,
              "remember_in and the entities of '" + type +
                  "' must have the object of sharding_options::journal");
    reject_if(!plan_->fills(each.layout) && each.layout.is_durable() && !routes_->is_skipped(type),
              "the import has no data of '" + type +
                  "'; to open that type as it is, name it with --skip");
  }
}

// `host` has checked an empty storage, so the import repeats that check for the archive.
void importer::check_names(const archive_reader& file) const {
  if (file.content() == nullptr) {
    return;
  }
  for (const auto& [former, record] : file.content()->names) {
    const std::string type = routes_->new_name(former);
    const auto kind = client_->services().hosting.kinds.get()[type].lock();
    if (kind == nullptr || routes_->is_skipped(former) || routes_->is_skipped(type)) {
      continue;
    }
    detail::names_check check(*kind, stored_value::of(record));
    for (const auto& [id, label] : file.labels()) {
      check.note_stored(label);
    }
    if (!check.refusal().empty()) {
      throw error(errc::schema_mismatch, file.path() + ": " + check.refusal());
    }
  }
}

std::uint64_t importer::choose_id() const {
  content_digest digest;
  for (const archive_reader& each : files_) {
    const archive_digests& content = each.digests();
    digest.add("file",
               digest.sum + content.events.sum + content.snapshots.sum + content.entities.sum);
  }
  for (const std::string& each : options_.skip_names) {
    digest.add(each, 0);
  }
  for (const auto& [former, current] : options_.renamed) {
    digest.add(current, digest.sum);
    digest.add(former, digest.sum);
  }
  for (const auto& [type, each] : parts_.types()) {
    if (plan_->fills(each.layout)) {
      const stored_value layout = stored_value::of(each.layout);
      digest.add(type, 0, layout.type, layout.bytes);
    }
  }
  if (options_.is_paused) {
    digest.add("paused", digest.sum);
  }
  return digest.sum | 1U;
}

task<void> importer::check_empty() {
  for (std::size_t at = 0; at < parts_.parts().size(); ++at) {
    const cluster_parts::known_part& each = parts_.parts()[at];
    if (is_filled(at) && each.status.import_id != id_) {
      auto listing = names_after(*client_, each, "");
      const std::vector<std::string> names = co_await listing;
      if (!names.empty()) {
        throw error(errc::conflict,
                    "the journal of '" + each.layout->type + "' has other data, for example '" +
                        names.front() +
                        (each.layout->is_in_memory ? "'; data in memory does not wait, so use it "
                                                     "only after the import, or --skip it"
                                                   : "'; an import needs empty journals"));
      }
    }
  }
}

task<void> importer::copy() {
  co_await check_empty();
  auto closing = parts_.change_statuses([this](std::size_t part, part_status& status) {
    if (is_filled(part) && status.import_id != id_) {
      status = {.is_importing = true, .import_id = id_};
    }
  });
  co_await closing;
  co_await parts_.await_owners();

  import_writer writer(*client_, parts_, *routes_, options_.on_progress);
  for (archive_reader& each : files_) {
    co_await writer.write_entities(&each);
    co_await writer.write_events(&each);
  }

  auto grouping = parts_.journals(&part_status::import_id, id_);
  const std::vector<std::vector<std::size_t>> groups = co_await grouping;
  std::vector<part_ref> journals;
  std::map<std::size_t, std::size_t> group_of;
  for (const std::vector<std::size_t>& group : groups) {
    for (const std::size_t part : group) {
      group_of[part] = journals.size();
    }
    journals.push_back(parts_.parts()[group.front()]);
  }
  auto completing = writer.write_converted(plan_.get(), &group_of);
  co_await completing;
  const std::vector<std::uint64_t> ends = co_await writer.verify(std::move(journals));

  // The new epoch also lets entities recover that have started before the import.
  const std::uint64_t floor =
      std::max(plan_->epoch() + epoch_margin, client_->services().journals.self().newest_epoch + 1);
  auto noting = parts_.change_statuses([&](std::size_t part, part_status& status) {
    if (is_filled(part) && status.import_id != id_) {
      throw error(errc::conflict, "another command, or a loss of copies, has ended the import");
    }
    if (is_filled(part) && status.is_importing) {
      const storage_layout& layout = *parts_.parts()[part].layout;
      status.import_end = std::max(status.import_end, ends[group_of.at(part)]);
      status.epoch_floor = std::max(status.epoch_floor, floor);
      status.name_prefix = layout.is_on_each_host() ? std::nullopt : layout.name_prefix;
      status.descendant_separator = layout.descendant_separator;
      status.id_characters = plan_->id_characters(layout.type);
      status.former_parts = routes_->former_parts(layout);
      status.continued = finished_projections(layout.type);
      status.lacks_events = plan_->lacks_events(layout.type);
    }
  });
  co_await noting;
  summary_.entities = writer.written().entities.count;
  summary_.events = writer.written().events.count;
  summary_.snapshots = writer.written().snapshots.count;
}

std::vector<std::string> importer::finished_projections(const std::string& type) const {
  if (const manifest* const content = files_.size() == 1 ? files_.front().content() : nullptr) {
    for (const auto& [former, names] : content->finished_projections) {
      if (routes_->new_name(former) == type) {
        return names;
      }
    }
  }
  return {};
}

// Data in memory ends with its cluster, also after an import.
void importer::open(std::size_t part, part_status& status) const {
  const storage_layout& layout = *parts_.parts()[part].layout;
  if (is_filled(part) && status.import_id == id_ && status.epoch_floor != 0) {
    status.is_importing = false;
  } else if (is_filled(part) && !layout.is_in_memory) {
    throw error(errc::conflict, "a journal of '" + layout.type + "' has changed since the import " +
                                    "was verified; begin again with empty journals");
  }
  status.is_released = status.is_released || !layout.is_in_memory;
}

}  // namespace casty::archive
