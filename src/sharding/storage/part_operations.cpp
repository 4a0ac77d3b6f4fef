#include "sharding/storage/part_operations.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "persistence/commit_times.hpp"
#include "persistence/messages/message_format.hpp"
#include "persistence/skipping_journal.hpp"
#include "replication/shard_journal.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"

namespace casty::sharding {

namespace {

using streams::record_kind;

constexpr std::size_t part_page_max = 4096;  // events or names
constexpr std::size_t open_lookups_max = 64;
constexpr std::size_t open_writes_max = 4096;
constexpr std::size_t bulk_writes_max = 131'072;  // a whole request; chosen by bench_archives

journal journal_of_part(const type_storage& type, const token_ptr& token) {
  if (const std::optional<journal>& shared = type.shards().shared_journal()) {
    return *shared;
  }
  if (token == nullptr || access_of(*token).store() == nullptr) {
    throw error(errc::unavailable, "the node does not own the shard");
  }
  return *access_of(*token).store();
}

bool leaves_entity_blank(const stored_value& event) {
  const std::optional<detail::messages_record> record = detail::messages_in(event);
  return record ? record->is_blank : detail::is_erased_event(event);
}

bool has_data_of_user(const stored_value& event) {
  const std::optional<detail::messages_record> record = detail::messages_in(event);
  return record ? !record->is_blank || !record->reminders.empty() : !detail::is_erased_event(event);
}

}  // namespace

part_operations::part_operations(detail::cell* self, const type_storage& type, std::uint32_t part)
    : self_(self),
      token_(type.layout().has_streams() && part < type.layout().parts ? type.token_of(part)
                                                                       : nullptr),
      store_(journal_of_part(type, token_)) {}

task<part_values> part_operations::run(part_operation operation, part_values arguments) {
  switch (operation) {
    case part_operation::list:
      return list({arguments.names.empty() ? "" : arguments.names.front(),
                   std::clamp<std::size_t>(arguments.number, 1, part_page_max),
                   wants_marks(arguments)});
    case part_operation::read:
      return read(arguments.number);
    case part_operation::digest:
      return digest(arguments.number);
    case part_operation::write:
      return write(std::move(arguments.records));
    case part_operation::history:
      return history(arguments.names.empty() ? "" : arguments.names.front(), arguments.number,
                     arguments.with_times);
    case part_operation::last_events:
      return last_events(std::move(arguments.names));
    case part_operation::snapshots:
      return snapshots(std::move(arguments.names));
    case part_operation::deletions:
      return deletions(std::move(arguments.names));
    case part_operation::omit_blank:
      return omit_blank(std::move(arguments.names));
    case part_operation::find_unerased:
      return find_unerased(arguments.names.empty() ? "" : arguments.names.front());
    default:
      throw error(errc::unknown_type, "the node does not know this operation; update all nodes");
  }
}

task<part_values> part_operations::list(detail::list_request request) {
  auto listing = checked_call<entity_page>(self_, [&](reply_to<entity_page> done) {
    auto* const stream = dynamic_cast<replication::stream_journal*>(&*store_);
    stream != nullptr ? stream->list(request, std::move(done))
                      : store_->entities(request.previous, request.count_max, std::move(done));
  });
  entity_page page = co_await listing;
  part_values listed{.names = std::move(page.entities)};
  for (const std::optional<stored_type>& each : page.last_types) {
    add_mark(listed, each && !detail::may_leave_blank(*each));
  }
  co_return listed;
}

task<event_stream_page> part_operations::read_page(std::uint64_t previous) const {
  return checked_call<event_stream_page>(self_, [&](reply_to<event_stream_page> done) {
    store_->read(previous, part_page_max, std::move(done));
  });
}

task<part_values> part_operations::read(std::uint64_t previous) {
  event_stream_page page = co_await read_page(previous);
  record_packer records;
  streams::stream_record record;
  for (positioned_event& each : page.events) {
    record.index = each.position;
    record.number = each.sequence - 1;
    record.entity = std::move(each.entity);
    record.values.clear();
    record.values.push_back(std::move(each.event));
    records.add(record);
  }
  co_return part_values{.number = std::max(previous, record.index), .records = records.text()};
}

task<part_values> part_operations::digest(std::uint64_t previous) {
  const event_stream_page page = co_await read_page(previous);
  content_digest events;
  for (const positioned_event& each : page.events) {
    previous = each.position;
    if (!is_journal_mark(each.entity)) {
      events.add(each.entity, each.sequence, each.event.type, each.event.bytes);
    }
  }
  record_packer records;
  records.add(record_kind::snapshot, "", 0, stored_value::of(events));
  co_return part_values{.number = previous, .records = records.text()};
}

pending<journal_status> part_operations::begin_write(streams::stream_record& record) const {
  return detail::request_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
    if (record.kind == record_kind::events) {
      store_->persist(record.entity, record.number, std::move(record.values), std::move(done));
    } else if (record.kind == record_kind::snapshot) {
      store_->save_snapshot(record.entity, {record.number, std::move(record.values.front())}, 1,
                            std::move(done));
    } else if (auto* const skipping = dynamic_cast<detail::skipping_journal*>(&*store_)) {
      skipping->skip_to(record.entity, record.number, std::move(done));
    } else {
      store_->delete_to(record.entity, record.number, std::move(done));
    }
  });
}

// Only casty's own journals can skip, and only they promise to keep the order of open calls.
task<part_values> part_operations::write(std::string records) {
  std::deque<streams::stream_record> waiting = records_to_write(records, token_ == nullptr);
  auto* const own = dynamic_cast<detail::skipping_journal*>(&*store_);
  const bool is_own = own != nullptr;
  const std::size_t open_max = is_own && token_ == nullptr ? bulk_writes_max : open_writes_max;
  part_values conflicts;
  while (!waiting.empty()) {
    std::vector<pending<journal_status>> open;
    std::set<std::string> entities;
    for (; !waiting.empty() && open.size() < open_max &&
           (is_own || entities.insert(waiting.front().entity).second);
         waiting.pop_front()) {
      if (!is_own && waiting.front().kind == record_kind::deletion) {
        auto filling = fill_to(waiting.front().entity, waiting.front().number);
        co_await filling;
      }
      open.push_back(begin_write(waiting.front()));
    }
    if (is_own) {
      own->commit_in_bulk();
    }
    if (token_ != nullptr) {  // waits for the copies, also with `min_acks = 0`
      open.push_back(
          detail::request_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
            store_->admit({{}, token_->epoch}, std::move(done));
          }));
    }
    for (pending<journal_status>& each : open) {
      auto writing = std::move(each).outcome();
      const result<journal_status> reply = co_await writing;
      const journal_status status =
          reply ? *reply : journal_status{errc::unavailable, "the journal has not replied"};
      if (status.failure == errc::conflict) {
        ++conflicts.number;
      } else if (status.failed()) {
        throw error(status.failure, status.detail);
      }
    }
  }
  co_return conflicts;
}

// Appends empty events, which the caller deletes. After a conflict, an earlier request is at work.
task<void> part_operations::fill_to(std::string entity, std::uint64_t sequence) {
  const stored_value filler{stored_type({"casty.deleted", 1, "casty.deleted/1*"}), {}};
  for (;;) {
    auto loading = reply_of_journal(begin_load(self_, store_, entity, sequence, 1));
    const event_page page = co_await loading;
    if (page.last >= sequence) {
      co_return;
    }
    streams::stream_record record{.number = page.last, .entity = entity};
    record.values.assign(std::min<std::size_t>(sequence - page.last, part_page_max), filler);
    try {
      auto writing = reply_of_journal(begin_write(record));
      (void)co_await writing;
    } catch (const error& failed) {
      if (failed.code() != errc::conflict) {
        throw;
      }
    }
  }
}

task<part_values> part_operations::history(std::string name, std::uint64_t previous,
                                           bool keeps_times) {
  auto loading = reply_of_journal(begin_load(self_, store_, name, previous, detail::events_a_page));
  event_page page = co_await loading;
  if (!keeps_times) {
    detail::set_time(page.events, {});
  }
  record_packer records;
  if (!page.events.empty()) {
    streams::stream_record record{
        .number = page.first - 1, .entity = std::move(name), .values = std::move(page.events)};
    records.add(record);
  }
  co_return part_values{.number = page.last, .records = records.text()};
}

task<part_values> part_operations::last_events(std::vector<std::string> names) {
  record_packer records;
  for (const std::string& name : names) {
    auto loading =
        load_last(self_, store_, name, begin_load(self_, store_, name, 0, detail::events_a_page));
    event_page page = co_await loading;
    if (!page.events.empty()) {
      records.add(record_kind::events, name, page.first + page.events.size() - 2,
                  std::move(page.events.back()));
    } else if (page.last != 0) {
      records.add(record_kind::deletion, name, page.last);
    }
  }
  co_return part_values{.number = names.size(), .records = records.text()};
}

// The number of open lookups grows slowly, because the snapshots may be large.
task<part_values> part_operations::snapshots(std::vector<std::string> names) {
  record_packer records;
  std::deque<pending<snapshot_result>> open;
  std::size_t at = 0;
  for (; at < names.size() && records.size() < event_journal::page_bytes_max; ++at) {
    const std::size_t wanted = open.empty() ? std::min(1 + (4 * at), open_lookups_max) : 0;
    while (open.size() < wanted && at + open.size() < names.size()) {
      open.push_back(begin_snapshot_load(self_, store_, names[at + open.size()]));
    }
    auto loading = reply_of_journal(std::move(open.front()));
    open.pop_front();
    snapshot_result found = co_await loading;
    if (found.newest) {
      records.add(record_kind::snapshot, names[at], found.newest->sequence,
                  std::move(found.newest->state));
    }
  }
  co_return part_values{.number = at, .records = records.text()};
}

task<part_values> part_operations::deletions(std::vector<std::string> names) {
  names.resize(std::min(names.size(), open_lookups_max));
  std::deque<pending<event_page>> open;
  for (const std::string& name : names) {
    open.push_back(begin_load(self_, store_, name, 0, 1));
  }
  record_packer records;
  for (const std::string& name : names) {
    auto loading = reply_of_journal(std::move(open.front()));
    open.pop_front();
    const event_page page = co_await loading;
    records.add(record_kind::deletion, name, page.events.empty() ? page.last : page.first - 1);
  }
  co_return part_values{.number = names.size(), .records = records.text()};
}

// The first load of an entity gives the number of its last event. A damaged entity is not blank.
task<part_values> part_operations::omit_blank(std::vector<std::string> names) {
  struct open_load {
    const std::string* name;
    bool is_first;
    pending<event_page> reply;
  };
  std::deque<open_load> open;
  std::set<std::string> blank;
  for (auto next = names.begin(); next != names.end() || !open.empty(); open.pop_front()) {
    for (; next != names.end() && open.size() < open_lookups_max; ++next) {
      open.push_back({&*next, true, begin_load(self_, store_, *next, 0, 1)});
    }
    const std::string& name = *open.front().name;
    try {
      auto loading = reply_of_journal(std::move(open.front().reply));
      const event_page page = co_await loading;
      if (open.front().is_first && !page.events.empty() && page.first < page.last) {
        open.push_back({&name, false, begin_load(self_, store_, name, page.last - 1, 1)});
      } else if (page.events.empty() ? page.last == 0 : leaves_entity_blank(page.events.back())) {
        blank.insert(name);
      }
    } catch (const error& failed) {
      if (failed.code() == errc::unavailable) {
        throw;
      }
    }
  }
  std::erase_if(names, [&](const std::string& name) { return blank.contains(name); });
  co_return part_values{.names = std::move(names)};
}

// A finished erasure leaves a few events without data. An entity without events has a snapshot.
task<part_values> part_operations::find_unerased(std::string prefix) {
  part_values listed{.names = std::vector(1, prefix)};
  while (!listed.names.empty()) {
    std::erase_if(listed.names, [&](const std::string& name) { return !name.starts_with(prefix); });
    std::deque<pending<event_page>> open;
    for (const std::string& name : listed.names) {
      open.push_back(begin_load(self_, store_, name, 0, detail::events_a_page));
    }
    for (const std::string& name : listed.names) {
      auto loading = reply_of_journal(std::move(open.front()));
      open.pop_front();
      event_page page = co_await loading;
      const auto has_data = [&page] { return std::ranges::any_of(page.events, has_data_of_user); };
      while (!page.events.empty() && page.first + page.events.size() <= page.last && !has_data()) {
        auto continuing = reply_of_journal(begin_load(
            self_, store_, name, page.first + page.events.size() - 1, detail::events_a_page));
        page = co_await continuing;
      }
      if (page.events.empty() ? page.last != 0 : has_data()) {
        co_return part_values{.names = std::vector(1, name)};
      }
    }
    if (!listed.names.empty()) {
      auto listing = list({listed.names.back(), open_lookups_max});
      listed = co_await listing;
    }
  }
  co_return listed;
}

}  // namespace casty::sharding
