// The actor that reads one page of a dump: events from the parts of a type, or states from its
// entities.
#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/dump_lines.hpp"
#include "archive/listing.hpp"
#include "cluster/services/entity_dump.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "persistence/messages/order_reports.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty {

namespace archive {
namespace {

constexpr duration dump_timeout = duration::seconds(30);  // for each call; covers a failover
// A page ends after the step that reaches one of these limits.
constexpr std::size_t dump_page_bytes = std::size_t{1} << 20U;
constexpr duration dump_page_time = duration::seconds(1);
// It leaves most of the places for replays to the requests of users.
constexpr std::ptrdiff_t open_states_max = 8;

// An empty page does not show the end of a part: a busy part never gives one, and PostgreSQL gives
// one behind an open transaction. So the dump appends a marker, and reads up to it.
struct event_cursor {
  [[nodiscard]] std::string text() const {
    return std::to_string(part) + '-' + std::to_string(position) + '-' + std::to_string(marker);
  }

  std::uint64_t part = 0;
  std::uint64_t position = 0;
  std::uint64_t marker = 0;  // its sequence number; 0: the part has not begun
};

event_cursor event_cursor_in(const std::string& text) {
  event_cursor cursor;
  const char* next = text.data();
  const char* const end = next + text.size();
  for (std::uint64_t* const field : {&cursor.part, &cursor.position, &cursor.marker}) {
    next = std::from_chars(next, end, *field).ptr;
    next += next == end ? 0 : 1;
  }
  reject_if(!text.empty() && cursor.text() != text, "the cursor is invalid; begin again");
  return cursor;
}

class page_dumper {
 public:
  page_dumper(detail::cell* self, part_client& client, const storage_layout& layout,
              observe::known_names names, cluster::dump_page& page)
      : self_(self),
        client_(&client),
        layout_(&layout),
        page_(&page),
        lines_(page, names),
        deadline_(client.now() + dump_page_time) {}

  [[nodiscard]] task<void> add_events(event_cursor cursor);
  [[nodiscard]] task<void> add_states(std::string cursor);

 private:
  [[nodiscard]] bool is_full() const {
    return page_->lines.size() >= dump_page_bytes || client_->now() >= deadline_;
  }
  [[nodiscard]] std::string name_of_part(std::uint64_t part) const {
    return "part " + std::to_string(part + 1) + " of " + std::to_string(layout_->parts);
  }
  /// A descendant keeps its suffix, because it has its own sequence numbers.
  [[nodiscard]] std::string_view id_of(std::string_view name) const {
    const std::string prefix = layout_->name_prefix.value_or("");
    return name.substr(name.starts_with(prefix) ? prefix.size() : 0);
  }
  [[nodiscard]] task<std::uint64_t> add_marker(part_ref source);
  [[nodiscard]] task<part_values> read_after(part_ref source, std::uint64_t position);
  [[nodiscard]] task<event_cursor> add_events_after(event_cursor cursor);
  [[nodiscard]] task<void> note_open_erasures(part_ref source,
                                              std::map<std::string, std::uint64_t> erased_at);
  [[nodiscard]] pending<detail::call_result> ask_for_state(const std::string& id) const;
  [[nodiscard]] task<void> add_states_of(std::vector<std::string> ids);
  void take_state(const std::string& id, const result<detail::call_result>& reply);

  detail::cell* self_;
  part_client* client_;
  const storage_layout* layout_;
  cluster::dump_page* page_;
  dump_lines lines_;
  duration deadline_;
};

task<void> page_dumper::add_events(event_cursor cursor) {
  reject_if(layout_->shares_names() && !layout_->name_prefix,
            "a dump of '" + layout_->type + "' needs sharding_options::name_prefix");
  while (cursor.part < layout_->parts && !is_full()) {
    page_->progress = name_of_part(cursor.part);
    try {
      cursor = co_await add_events_after(cursor);
    } catch (const error& failed) {
      if (failed.code() != errc::corrupt && failed.code() != errc::too_large) {
        throw;
      }
      page_->problems.push_back("the rest of " + std::string(detail::detail_of(failed)));
      cursor = {cursor.part + 1};
    }
  }
  page_->next_cursor = cursor.part < layout_->parts ? cursor.text() : "";
}

// Another dump, or a wait for a projection, may append a marker at the same time.
task<std::uint64_t> page_dumper::add_marker(part_ref source) {
  for (detail::retry_schedule retries = client_->new_retries();;) {
    std::string conflict;
    try {
      auto marking = client_->call(source.call(part_operation::add_marker));
      const part_values marked = co_await marking;
      co_return marked.number;
    } catch (const error& failed) {
      if (failed.code() != errc::conflict) {
        throw;
      }
      conflict = detail::detail_of(failed);
    }
    auto waiting = client_->prepare_retry(retries, unavailable_part(conflict));
    co_await waiting;
  }
}

task<part_values> page_dumper::read_after(part_ref source, std::uint64_t position) {
  for (detail::retry_schedule retries = client_->new_retries();;) {
    auto reading = client_->call(source.call(part_operation::read, {position}));
    part_values found = co_await reading;
    if (!found.records.empty()) {
      co_return found;
    }
    auto waiting = client_->prepare_retry(
        retries,
        unavailable_part("the journal of '" + layout_->type + "' does not show its newest events"));
    co_await waiting;
  }
}

task<event_cursor> page_dumper::add_events_after(event_cursor cursor) {
  const part_ref source{layout_, static_cast<std::uint32_t>(cursor.part)};
  if (cursor.marker == 0) {
    cursor.marker = co_await add_marker(source);
  }
  const part_values found = co_await read_after(source, cursor.position);
  const std::string marker_name = layout_->marker_entity(source.part);
  bool has_ended = false;
  std::map<std::string, std::uint64_t> erased_at;
  sharding::for_each_record(found.records, [&](const streams::stream_record& record) {
    const std::uint64_t sequence = record.number + 1;
    has_ended = has_ended || (record.entity == marker_name && sequence >= cursor.marker);
    if (has_ended || record.values.empty() || !layout_->is_in_part(record.entity, source.part) ||
        record.entity.starts_with("casty.projection/") ||
        is_of_casty(*client_, *layout_, record.entity)) {
      return;
    }
    if (detail::is_erased_event(record.values.front())) {
      erased_at[record.entity] = sequence;
    }
    lines_.add_event(id_of(record.entity), sequence, record.values.front());
  });
  auto noting = note_open_erasures(source, std::move(erased_at));
  co_await noting;
  cursor.position = found.number;
  co_return has_ended ? event_cursor{cursor.part + 1} : cursor;
}

// The mark of an erasure follows the erased events, so earlier pages may have them already.
task<void> page_dumper::note_open_erasures(part_ref source,
                                           std::map<std::string, std::uint64_t> erased_at) {
  std::vector<std::string> names;
  names.reserve(erased_at.size());
  for (const auto& each : erased_at) {
    names.push_back(each.first);
  }
  while (!names.empty()) {
    auto asking = client_->call(source.call(part_operation::deletions, {.names = names}));
    const part_values found = co_await asking;
    sharding::for_each_record(found.records, [&](const streams::stream_record& deleted) {
      if (const std::uint64_t mark = erased_at[deleted.entity]; deleted.number + 1 < mark) {
        page_->notes.push_back("The erasure of '" + std::string(id_of(deleted.entity)) +
                               "' is not finished, so the dump has its erased events, before "
                               "sequence " +
                               std::to_string(mark) + '.');
      }
    });
    const auto count = static_cast<std::ptrdiff_t>(found.number);
    names.erase(names.begin(),
                names.begin() + std::clamp<std::ptrdiff_t>(count, 1, std::ssize(names)));
  }
}

task<void> page_dumper::add_states(std::string cursor) {
  const std::vector<std::string> ids = co_await ids_after(client_, layout_, std::move(cursor));
  deadline_ = client_->now() + dump_page_time;
  for (auto next = ids.begin(); next != ids.end() && (next == ids.begin() || !is_full());) {
    const auto end = next + std::min(open_states_max, ids.end() - next);
    auto adding = add_states_of(std::vector(next, end));
    co_await adding;
    next = end;
    page_->progress = name_of_part(layout_->part_of(*std::prev(end)));
    page_->next_cursor = cursor_after(*layout_, *std::prev(end));
  }
}

pending<detail::call_result> page_dumper::ask_for_state(const std::string& id) const {
  const detail::actor_handle shard =
      sharding::find_shard_actor(client_->services().shards, layout_->type, id);
  if (shard.actor == nullptr) {
    throw error(errc::unavailable, "this node does not use the type '" + layout_->type +
                                       "'; run the command on one of its hosts");
  }
  detail::ask_state* const block = detail::open_ask_for<detail::call_result>(self_);
  auto asked = detail::ask_access::make<pending<detail::call_result>>(block);
  const detail::operator_task order{detail::operator_action::state};
  sharding::send_task(shard, id,
                      {order, {}, detail::reply_access::make<detail::call_result>(block)});
  return std::move(asked).within(dump_timeout);
}

// Reading changes nothing, so an order that a failover has lost is sent again. If a whole group
// stays silent, the page fails, because each further group would probably wait just as long.
task<void> page_dumper::add_states_of(std::vector<std::string> ids) {
  constexpr duration pause = duration::milliseconds(100);
  const auto is_final = [](errc failure) {
    return failure == errc::start_failed || failure == errc::schema_mismatch ||
           failure == errc::not_event_sourced || failure == errc::too_large;
  };
  const duration deadline = client_->now() + dump_timeout + dump_timeout;
  std::ptrdiff_t silent = 0;
  while (!ids.empty()) {
    const std::vector<std::string> asked = std::exchange(ids, {});
    std::deque<pending<detail::call_result>> open;
    for (const std::string& id : asked) {
      open.push_back(ask_for_state(id));
    }
    for (const std::string& id : asked) {
      auto waiting = std::move(open.front()).outcome();
      const result<detail::call_result> reply = co_await waiting;
      open.pop_front();
      const bool is_silent = !reply && !is_final(reply.error());
      if (is_silent && client_->now() < deadline) {
        ids.push_back(id);
      } else if (is_silent && ++silent == open_states_max) {
        throw error(errc::unavailable,
                    "the entities of '" + layout_->type +
                        "' do not reply, as after a final export; use --events, or see: casty "
                        "cluster status");
      } else {
        take_state(id, reply);
      }
    }
    if (!ids.empty()) {
      co_await client_->pause(pause);
    }
  }
}

void page_dumper::take_state(const std::string& id, const result<detail::call_result>& reply) {
  if (!reply) {
    reject_if(reply.error() == errc::not_event_sourced,
              "the entities of this type are not event-sourced themselves; use --events");
    lines_.add_problem(id, reply.error() == errc::too_large
                               ? "its state exceeds a message between nodes; run the command on "
                                 "its owner"
                               : "it has not replied (" + std::string(to_string(reply.error())) +
                                     "); see the log of its owner");
    return;
  }
  if (reply->failure != errc{}) {
    lines_.add_problem(id, reply->reason);
    return;
  }
  const auto report = detail::report_in<detail::state_report>(*reply);
  reject_if(report.state.name.empty(), "the state of this type is not serializable; use --events");
  if (report.sequence != 0) {
    lines_.add_state(id, report.sequence, report.state.label(), report.state.view());
  }
}

task<behavior<cluster::dump_request>> dump_and_stop(detail::cell* self,
                                                    cluster::dump_request request) {
  cluster::dump_page page;
  try {
    part_client client(self, dump_timeout);
    const storage_layout layout = co_await listable_layout(&client, request.type);
    const std::shared_ptr<const observe::known_names> hosted =
        client.services().hosting.names.get()[request.type];
    observe::known_names names;
    if (hosted != nullptr) {  // the state comes first
      names = request.wants_states ? hosted->first(1) : hosted->subspan(1);
      page.has_names = true;
    }
    page_dumper dumper(self, client, layout, names, page);
    auto adding = request.wants_states ? dumper.add_states(request.cursor)
                                       : dumper.add_events(event_cursor_in(request.cursor));
    co_await adding;
    if (layout.parts == 1) {
      page.progress.clear();
    }
  } catch (const error& failed) {
    page = {{failed.code(), std::string(detail::detail_of(failed))}};
  }
  request.done(std::move(page));
  co_return behaviors::stopped;
}

}  // namespace
}  // namespace archive

void cluster::start_dump(clustered_actor_system& node, dump_request request) {
  archive::spawn_for_order(detail::services_of(node), archive::dump_and_stop)
      .tell(std::move(request));
}

}  // namespace casty
