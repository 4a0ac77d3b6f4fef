#include "archive/source_copier.hpp"

#include <cstddef>
#include <map>

#include "core/containers.hpp"
#include "persistence/messages/message_format.hpp"

namespace casty::archive {

namespace {

constexpr std::size_t open_sources_max = 8;

[[noreturn]] void refuse_gap(const export_source& source, const std::string& entity) {
  throw error(errc::corrupt, "the events of '" + entity + "' of '" + source.part.layout->type +
                                 "' have a gap; if its shard has lost copies, send the entity a "
                                 "message, and export again");
}

}  // namespace

void source_copier::take_event(export_source& source, const streams::stream_record& event,
                               std::uint64_t cut) {
  if (source.has_reached_cut) {
    return;
  }
  source.position = event.index;
  if (is_journal_mark(event.entity)) {
    source.has_reached_cut = event.entity.starts_with(detail::status_prefix) &&
                             sharding::status_in_event(event.values.at(0)).cut == cut;
    return;
  }
  source.last_event = event.index;
  name_.assign(source.label).append(event.entity);
  while (!archive_->append(name_, event.number + 1, event.values.at(0))) {
    if (source.part.is_stream()) {
      refuse_gap(source, event.entity);
    }
    archive_->restart_at(name_, event.number);
  }
}

task<void> source_copier::copy_events(std::span<export_source> sources, std::uint64_t cut) {
  std::vector<export_source*> open;
  for (detail::retry_schedule retries = client_->new_retries();
       !open.empty() || !sources.empty();) {
    for (; open.size() < open_sources_max && !sources.empty(); sources = sources.subspan(1)) {
      open.push_back(&sources.front());
    }
    std::vector<part_call> reads = transformed(open, [](const export_source* each) {
      return each->part.call(part_operation::read, {each->position});
    });
    const std::vector<part_values> pages = co_await client_->call_all(std::move(reads));
    bool has_advanced = false;
    for (std::size_t at = 0; at < open.size(); ++at) {
      has_advanced = has_advanced || !pages[at].records.empty();
      sharding::for_each_record(pages[at].records, [&](const streams::stream_record& event) {
        take_event(*open[at], event, cut);
      });
    }
    std::erase_if(open, [](const export_source* each) { return each->has_reached_cut; });
    on_progress_({"copying events", archive_->digests().events.count});
    if (has_advanced) {
      retries = client_->new_retries();
    } else {  // PostgreSQL shows no events behind a transaction that is still open
      auto waiting = client_->prepare_retry(
          retries, unavailable_part("the journal of '" + open.front()->part.layout->type +
                                    "' ends before the moment of the export"));
      co_await waiting;
    }
  }
}

// No journal lists the empty name.
task<void> source_copier::copy_entities(export_source& source) {
  std::vector<std::string> names(1);
  while (!names.empty()) {
    std::string previous = names.back();
    auto copying = copy_named(source, std::move(names));
    co_await copying;
    on_progress_({"copying entities", archive_->digests().entities.count});
    names = co_await names_after(*client_, source.part, std::move(previous));
  }
}

// Deletions are read first. So each snapshot covers the events that are known to be deleted.
task<void> source_copier::copy_named(export_source& source, std::vector<std::string> names) {
  std::map<std::string, std::uint64_t> deleted;  // of the entities that are not finished
  const auto take_deletion = [&](const streams::stream_record& deletion) {
    deleted.at(deletion.entity) = deletion.number;
  };
  part_call unclear = source.part.call(part_operation::deletions);
  for (const std::string& name : names) {
    const event_range range = archive_->range_of(source.label + name);
    deleted[name] = range.deleted;
    if (range.last == 0) {
      unclear.values.names.push_back(name);
    }
  }
  co_await look_up_all(*client_, unclear, take_deletion);

  unclear.values.names.clear();
  std::map<std::string, std::optional<stored_snapshot>> later;
  const auto take_snapshot = [&](const streams::stream_record& found) {
    stored_snapshot snapshot{found.number, found.values.at(0)};
    const std::uint64_t known = deleted.at(found.entity);
    const std::uint64_t last = archive_->range_of(source.label + found.entity).last;
    if (last != 0 && found.number > last) {
      later[found.entity] = std::move(snapshot);
      unclear.values.names.push_back(found.entity);
    } else {
      take_entity(source, found.entity, std::move(snapshot), known);
      deleted.erase(found.entity);
    }
  };
  auto loading = look_up_all(
      *client_, source.part.call(part_operation::snapshots, {.names = std::move(names)}),
      take_snapshot);
  co_await loading;
  co_await look_up_all(*client_, std::move(unclear), take_deletion);
  for (const auto& [name, number] : deleted) {
    take_entity(source, name, std::move(later[name]), number);
  }
}

void source_copier::take_entity(export_source& source, const std::string& name,
                                std::optional<stored_snapshot> snapshot, std::uint64_t deleted) {
  name_.assign(source.label).append(name);
  const event_range range = archive_->range_of(name_);
  if (range.last == 0 && deleted == 0) {  // it has begun after the cut
    return;
  }
  if (range.last == 0 && source.part.is_stream() && source.part.layout->is_data) {
    throw error(errc::unavailable, "a shard of '" + source.part.layout->type +
                                       "' has continued after a loss; export again");
  }
  const std::uint64_t saved = snapshot ? snapshot->sequence : 0;
  source.has_entities = true;
  source.lacks_events = source.lacks_events ||
                        (deleted != 0 && snapshot && !detail::is_erased_event(snapshot->state) &&
                         !sharding::parse_own_name(name));
  if (range.last == 0 && (saved == deleted || !snapshot)) {
    archive_->restart_at(name_, deleted);
  } else if (saved > range.last && range.deleted == 0 && deleted <= range.last) {
    snapshot.reset();  // the archive has all events up to the cut
  } else if (saved > range.last || range.last == 0) {
    if (source.part.is_stream()) {
      refuse_gap(source, name);
    }
    late_ = late_.value_or(name);
    if (snapshot && detail::is_erased_event(snapshot->state)) {  // a recovery needs that event
      archive_->restart_at(name_, saved - 1);
      (void)archive_->append(name_, saved, snapshot->state);
    } else {
      archive_->restart_at(name_, saved == 0 ? deleted : saved);
    }
  }
  archive_->finish_entity(name_, snapshot);
}

}  // namespace casty::archive
