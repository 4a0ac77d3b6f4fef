#include "archive/import_writer.hpp"

#include <optional>
#include <set>
#include <unordered_map>

#include "core/containers.hpp"

namespace casty::archive {

namespace {

constexpr std::size_t batch_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t append_bytes_max = std::size_t{64} << 10U;  // unless one event has more
constexpr std::size_t value_overhead_bytes = 32;
constexpr std::size_t written_entities_max = 4096;
constexpr std::size_t verified_at_once = 8;

}  // namespace

// No journal lists the empty name, so only its events are compared.
void import_writer::add_entity(std::size_t part, const std::string& name, std::uint64_t deleted) {
  if (!name.empty()) {
    written_.add_entity(name, {});
  }
  if (deleted != 0) {
    records_[part].push_back(
        {.kind = streams::record_kind::deletion, .number = deleted, .entity = name});
    bytes_ += value_overhead_bytes + name.size();
  }
}

void import_writer::add_event(open_append& append, std::string_view name, std::uint64_t sequence,
                              stored_value event) {
  const std::size_t bytes = value_overhead_bytes + event.bytes.size();
  if (append.record == nullptr || append.bytes + bytes > append_bytes_max ||
      (append.keeps_order && append.record != &records_[append.part].back())) {
    records_[append.part].push_back({.number = sequence - 1, .entity = std::string(name)});
    append.record = &records_[append.part].back();
    append.bytes = 0;
  }
  written_.events.add(name, sequence, event.type, event.bytes);
  append.record->values.push_back(std::move(event));
  append.bytes += bytes;
  bytes_ += bytes;
}

bool import_writer::is_full() const noexcept { return bytes_ >= batch_bytes_max; }

task<void> import_writer::flush() {
  std::vector<part_call> writes;
  for (auto& [part, records] : std::exchange(records_, {})) {
    sharding::record_packer packed;
    for (streams::stream_record& each : records) {
      packed.add(each);
    }
    writes.push_back(
        target_->parts()[part].call(part_operation::write, {.records = packed.text()}));
  }
  bytes_ = 0;
  (void)co_await client_->call_all(std::move(writes));
  auto yielding = client_->pause({});  // also without a write, so that the node can terminate
  co_await yielding;
}

task<void> import_writer::write_entities(archive_reader* file) {
  std::string from;
  for (std::uint64_t done = 0; done < file->digests().entities.count;
       done += written_entities_max) {
    on_progress_({"writing snapshots", done, file->digests().entities.count});
    const std::vector<entity_row> rows = file->entities(from, written_entities_max);
    for (const entity_row& row : rows) {
      const import_source& source = routes_->source_of(*file, row.name);
      const std::string name = row.name.substr(source.label.size());
      const import_route route = routes_->route(source, name);
      if (route.next == import_route::action::copy) {
        add_entity(route.part, name, row.range.deleted);
        if (std::optional<stored_snapshot> snapshot = file->snapshot_of(row.name)) {
          if (!name.empty()) {
            written_.add_snapshot(name, *snapshot);
          }
          bytes_ += value_overhead_bytes + name.size() + snapshot->state.bytes.size();
          records_[route.part].push_back(
              {streams::record_kind::snapshot, 0, snapshot->sequence, 1, name});
          records_[route.part].back().values.push_back(std::move(snapshot->state));
        }
      }
      if (is_full() || &row == &rows.back()) {
        co_await flush();
      }
    }
  }
}

// Streams have no order among each other, so the events of an entity may share an append.
task<void> import_writer::write_events(archive_reader* file) {
  struct met_entity {
    std::size_t label_size = 0;
    bool is_copied = false;
    open_append append = {};
  };
  std::uint64_t done = 0;
  for (std::uint64_t position = 0;;) {
    on_progress_({"writing events", done, file->digests().events.count});
    std::unordered_map<std::int64_t, met_entity> entities;
    const std::uint64_t next = file->scan(position, [&](const event_row& event) {
      const auto [known, is_new] = entities.try_emplace(event.entity_id);
      met_entity& met = known->second;
      if (is_new) {
        const import_source& source = routes_->source_of(*file, event.entity);
        const import_route route = routes_->route(source, event.entity.substr(source.label.size()));
        met = {source.label.size(),
               route.next == import_route::action::copy,
               {route.part, !source.is_stream() && !target_->parts()[route.part].is_stream()}};
      }
      if (met.is_copied) {
        stored_value copy =
            routes_->with_new_names({event.type, {event.bytes.begin(), event.bytes.end()}});
        copy.time = event.time;
        add_event(met.append, event.entity.substr(met.label_size), event.sequence, std::move(copy));
      }
      ++done;
    });
    if (std::exchange(position, next) == next) {
      break;
    }
    co_await flush();
  }
  if (done != file->digests().events.count) {
    throw error(errc::corrupt, file->path() + " has changed during the import");
  }
}

task<void> import_writer::write_converted(import_plan* plan,
                                          const std::map<std::size_t, std::size_t>* journals) {
  auto entities = plan->take_converted();
  std::set<std::pair<std::size_t, std::string>> names;
  for (auto& each : entities) {
    cluster::converted_data::entity& entity = each.second;
    if (!names.emplace(journals->at(each.first), entity.name).second) {
      continue;  // pinned parts that share a database have one layout of their wake lists
    }
    add_entity(each.first, entity.name, entity.previous);
    open_append append{each.first};
    for (stored_value& event : entity.events) {
      add_event(append, entity.name, ++entity.previous, std::move(event));
      if (is_full()) {
        append.record = nullptr;
        co_await flush();
      }
    }
  }
  co_await flush();
}

task<void> import_writer::read_entities(part_ref journal, archive_digests* found) {
  for (std::string previous;;) {
    std::vector<std::string> names = co_await names_after(*client_, journal, previous);
    if (names.empty()) {
      co_return;
    }
    previous = names.back();
    for (const std::string& each : names) {
      found->add_entity(each, {});
    }
    if (written_.snapshots.count != 0) {
      auto loading = look_up_all(
          *client_, journal.call(part_operation::snapshots, {.names = std::move(names)}),
          [&](const streams::stream_record& saved) {
            found->add_snapshot(saved.entity, {saved.number, saved.values.at(0)});
          });
      co_await loading;
    }
    on_progress_({"comparing entities", found->entities.count, written_.entities.count});
  }
}

task<std::vector<std::uint64_t>> import_writer::verify(std::vector<part_ref> journals) {
  archive_digests found;
  std::vector<std::uint64_t> positions(journals.size());
  std::vector<std::size_t> open;
  for (std::size_t next = 0; next < journals.size() || !open.empty();) {
    for (; next < journals.size() && open.size() < verified_at_once; ++next) {
      open.push_back(next);
    }
    std::vector<part_call> reads = transformed(open, [&](std::size_t at) {
      return journals[at].call(part_operation::digest, {positions[at]});
    });
    const std::vector<part_values> pages = co_await client_->call_all(std::move(reads));
    auto page = pages.begin();
    for (const std::size_t at : std::exchange(open, {})) {
      found.events.add(sharding::decode_own<content_digest>(sharding::only_value(page->records)));
      if (std::exchange(positions[at], page->number) != page->number) {
        open.push_back(at);
      }
      ++page;
    }
    on_progress_({"comparing events", found.events.count, written_.events.count});
  }
  for (const part_ref& each : journals) {
    co_await read_entities(each, &found);
  }
  if (found != written_) {
    throw error(errc::corrupt,
                "the journals differ from the import: they have " +
                    std::to_string(found.events.count) + " events in place of " +
                    std::to_string(written_.events.count) +
                    "; the shards stay closed; repeat the import, or begin again with empty "
                    "journals to which no other actor writes");
  }
  co_return positions;
}

}  // namespace casty::archive
