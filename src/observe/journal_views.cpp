#include "observe/journal_views.hpp"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "observe/event_text.hpp"
#include "observe/json_text.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/content_rules.hpp"
#include "persistence/streams/stored_streams.hpp"

namespace casty::observe {

namespace {

// The greatest number that all journals accept.
constexpr std::uint64_t position_max = INT64_MAX;

// A later event of these entities replaces the earlier ones. An archive puts "TYPE:SHARD/" before
// each name.
bool needs_no_snapshot(std::string_view entity) {
  const auto is_own = [](std::string_view name) {
    return name.starts_with(streams::data_shard_prefix) ||
           name.starts_with(detail::status_prefix) || name.starts_with(streams::wake_prefix);
  };
  const std::size_t slash = entity.find('/');
  const std::size_t colon = entity.substr(0, slash).find_last_not_of("0123456789");
  return is_own(entity) || (colon != std::string_view::npos && entity[colon] == ':' &&
                            is_own(entity.substr(slash + 1)));
}

class journal_reader {
 public:
  journal_reader(actor_system& system, const journal& store, duration timeout) noexcept
      : system_(system), store_(store), timeout_(timeout) {}

  // A damaged page is a result, and any other failure is an error.
  template <class Reply, class Begin>
  Reply ask(const Begin& begin, bool reports_damage = false) const {
    detail::ask_state* const block = detail::open_ask_for<Reply>(detail::services_of(system_));
    auto pending = detail::ask_access::make<future<Reply>>(block);
    begin(detail::reply_access::make<Reply>(block));
    result<Reply> reply = std::move(pending).within(timeout_).wait();
    if (!reply) {
      throw query_failure{503,
                          "the journal does not reply: " + std::string(to_string(reply.error()))};
    }
    // A conflict: the entity has both replicated and plain events.
    const errc failure = reply->status.failure;
    if (reply->status.failed() &&
        !(reports_damage && (failure == errc::corrupt || failure == errc::conflict))) {
      throw query_failure{503, "the journal has failed: " + reply->status.detail};
    }
    return std::move(*reply);
  }

  [[nodiscard]] std::string entities(const std::string& previous) const {
    const auto page =
        ask<entity_page>([&](auto done) { store_->entities(previous, rows_max, std::move(done)); });
    const std::string rows = json_array(page.entities, [](const std::string& each) {
      return json_object({{"id", json_string(each)}, {"key", json_string(percent_encoded(each))}});
    });
    return json_object({{"entities", rows}});
  }

  // The first page also checks the snapshot.
  [[nodiscard]] std::string events(const std::string& entity, std::uint64_t previous) const {
    const auto page = ask<event_page>(
        [&](auto done) { store_->load(entity, previous, rows_max, std::move(done)); }, true);
    std::string damage = page.status.detail;
    if (previous == 0 && damage.empty()) {
      damage = damage_of_beginning(entity, page.events.empty() ? 1 : page.first);
    }
    if (previous != 0 && damage.empty() && previous < page.last &&
        (page.events.empty() || page.first != previous + 1)) {
      damage = "event " + std::to_string(previous + 1) + " is missing";
    }
    std::uint64_t sequence = page.first;
    const std::string rows = json_array(page.events, [&](const stored_value& each) {
      return event_json(entity, sequence++, each);
    });
    return json_object(
        {{"events", rows}, {"last", std::to_string(page.last)}, {"damage", json_string(damage)}});
  }

  // Positions have gaps, so the window grows until it has enough events.
  [[nodiscard]] std::string tail(std::uint64_t count) const {
    const std::uint64_t last = last_position();
    std::deque<positioned_event> kept;
    for (std::uint64_t window = count, begin = 1; kept.size() < count && begin != 0; window *= 2) {
      begin = last - std::min(window, last);
      kept.clear();
      for (std::uint64_t previous = begin; previous < last;) {
        std::vector<positioned_event> page = read(previous, rows_max);
        previous = page.empty() ? last : page.back().position;
        std::ranges::move(page, std::back_inserter(kept));
        kept.erase(kept.begin(), kept.end() - std::min(std::ssize(kept), static_cast<long>(count)));
      }
    }
    const std::string rows = json_array(kept, [](const positioned_event& each) {
      return event_json(each.entity, each.sequence, each.event);
    });
    return json_object({{"events", rows}});
  }

  [[nodiscard]] std::string copies(streams::stream_source& source) const {
    const streams::journal_contents contents = source.contents();
    if (!contents.damage.empty()) {
      throw query_failure{503, "the replicated events cannot be read: " + contents.damage};
    }
    std::vector<std::string> rows;
    std::size_t histories = 0;
    for (const auto& type : contents.replicated) {
      const auto opened = source.open(type.name, type.num_shards);
      const auto described =
          ask<streams::store_description>([&](auto done) { opened->describe(0, std::move(done)); });
      for (const auto& [shard, state] : described.copies) {
        const std::string parameters = "&type=" + percent_encoded(type.name) +
                                       "&num_shards=" + std::to_string(type.num_shards) +
                                       "&shard=" + std::to_string(shard);
        rows.push_back(json_object({{"name", json_string(type.name + ':' + std::to_string(shard))},
                                    {"parameters", json_string(parameters)},
                                    {"epoch", std::to_string(state.confirmed.epoch)},
                                    {"confirmed", std::to_string(state.confirmed.index)},
                                    {"end", std::to_string(state.end)}}));
      }
      for (const auto& each : described.histories) {
        histories += each.second.size();
      }
    }
    return json_object({{"copies", json_array(rows)}, {"histories", std::to_string(histories)}});
  }

  [[nodiscard]] std::string records(streams::stream_store& opened, std::uint32_t shard,
                                    const query& request) const {
    const std::uint64_t previous = request.number("after", 0);
    const std::uint64_t confirmed = request.number("confirmed", 0);
    auto page = ask<streams::stream_page>([&](auto done) {
      opened.read(shard, previous, event_journal::page_bytes_max, std::move(done));
    });
    std::erase_if(page.records, [&](const auto& each) { return each->index <= confirmed; });
    std::vector<std::string> rows;
    for (const streams::record_ptr& record : page.records) {
      if (record->kind == streams::record_kind::events) {
        for (std::uint64_t sequence = record->number; const stored_value& each : record->values) {
          rows.push_back(event_json(record->entity, ++sequence, each));
        }
      }
    }
    return json_object({{"end", std::to_string(page.end)},
                        {"unconfirmed", std::to_string(page.records.size())},
                        {"events", json_array(rows)}});
  }

 private:
  [[nodiscard]] std::string damage_of_beginning(const std::string& entity,
                                                std::uint64_t first_event) const {
    const auto snapshot = ask<snapshot_result>(
        [&](auto done) { store_->load_snapshot(entity, std::move(done)); }, true);
    const std::uint64_t needed = snapshot.newest ? snapshot.newest->sequence + 1 : 1;
    if (snapshot.status.failed() || first_event <= needed || needs_no_snapshot(entity)) {
      return snapshot.status.detail;
    }
    return "event " + std::to_string(needed) + " is missing, and no snapshot replaces it";
  }

  [[nodiscard]] std::vector<positioned_event> read(std::uint64_t previous,
                                                   std::size_t count) const {
    return ask<event_stream_page>(
               [&](auto done) { store_->read(previous, count, std::move(done)); })
        .events;
  }

  // A journal only reads forwards, so this is a binary search.
  [[nodiscard]] std::uint64_t last_position() const {
    std::uint64_t low = 0;  // an event has it, unless it is 0
    std::uint64_t high = position_max;
    while (low < high) {
      const std::uint64_t middle = low + std::min(low, (high - low) / 2);
      const std::vector<positioned_event> next = read(middle, 1);
      (next.empty() ? high : low) = next.empty() ? middle : next.front().position;
    }
    return low;
  }

  actor_system& system_;
  const journal& store_;
  duration timeout_;
};

}  // namespace

std::string journal_json(actor_system& system, const journal& store, const query& request,
                         duration timeout) {
  const journal_reader reader(system, store, timeout);
  if (request.path() == "/journal/entities") {
    return reader.entities(request.text("after"));
  }
  if (request.path() == "/journal/events") {
    return reader.events(request.text("entity"), request.number("after", 0));
  }
  if (request.path() == "/journal/tail") {
    return reader.tail(std::min<std::uint64_t>(request.number("count", 20), rows_max));
  }
  throw query_failure{404, "unknown request " + request.path()};
}

std::string closed_file_json(actor_system& system, const journal& file, const query& request,
                             duration timeout) {
  const journal_reader reader(system, file, timeout);
  streams::stream_source& source = *detail::journal_access::streams_of(file);
  if (!request.has("type")) {
    return request.path() == "/journal/copies" ? reader.copies(source)
                                               : journal_json(system, file, request, timeout);
  }
  const auto opened = source.open(request.text("type"),
                                  static_cast<std::uint32_t>(request.number("num_shards", 0)));
  const auto shard = static_cast<std::uint32_t>(request.number("shard", 0));
  return request.path() == "/journal/records"
             ? reader.records(*opened, shard, request)
             : journal_json(system, streams::stored_stream(opened, shard), request, timeout);
}

bool journal_responds(actor_system& system, const journal& store, duration timeout) {
  try {
    (void)journal_reader(system, store, timeout).ask<event_page>([&](auto done) {
      store->load("casty.probe", 0, 1, std::move(done));
    });
    return true;
  } catch (const query_failure&) {
    return false;
  }
}

}  // namespace casty::observe
