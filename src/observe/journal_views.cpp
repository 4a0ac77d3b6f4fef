#include "observe/journal_views.hpp"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "observe/event_text.hpp"
#include "observe/json_text.hpp"

namespace casty::observe {

namespace {

// The greatest number that all journals accept.
constexpr std::uint64_t position_max = INT64_MAX;

std::string hexadecimal(byte_view bytes) {
  std::string text;
  for (const std::byte each : bytes) {
    const auto byte = std::to_integer<unsigned>(each);
    text += {"0123456789abcdef"[byte >> 4U], "0123456789abcdef"[byte & 15U]};
  }
  return text;
}

std::string event_json(const std::string& entity, std::uint64_t sequence,
                       const stored_value& event) {
  const wire::type_label& type = event.type.label();
  std::optional<std::string> fields;
  std::string damage;
  try {
    fields = decode_by_schema(type.description, event.bytes);
  } catch (const error& failed) {
    damage = failed.what();
  }
  return json_object({{"entity", json_string(entity)},
                      {"key", json_string(percent_encoded(entity))},
                      {"sequence", std::to_string(sequence)},
                      {"type", json_string(type.name)},
                      {"schema", json_string(type.description)},
                      {"fields", fields.value_or("null")},
                      {"bytes", fields ? "null" : json_string(hexadecimal(event.bytes))},
                      {"damage", json_string(damage)}});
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
    if (reply->status.failed() && !(reports_damage && reply->status.failure == errc::corrupt)) {
      throw query_failure{503, "the journal has failed: " + reply->status.detail};
    }
    return std::move(*reply);
  }

  [[nodiscard]] std::string entities(const std::string& previous) const {
    const auto page =
        ask<entity_page>([&](auto done) { store_->entities(previous, rows_max, std::move(done)); });
    std::vector<std::string> rows;
    rows.reserve(page.entities.size());
    for (const std::string& each : page.entities) {
      rows.push_back(
          json_object({{"id", json_string(each)}, {"key", json_string(percent_encoded(each))}}));
    }
    return json_object({{"entities", json_array(rows)}});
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
    std::vector<std::string> rows;
    rows.reserve(page.events.size());
    for (const stored_value& each : page.events) {
      rows.push_back(event_json(entity, page.first + rows.size(), each));
    }
    return json_object({{"events", json_array(rows)},
                        {"last", std::to_string(page.last)},
                        {"damage", json_string(damage)}});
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
    std::vector<std::string> rows;
    rows.reserve(kept.size());
    for (const positioned_event& each : kept) {
      rows.push_back(event_json(each.entity, each.sequence, each.event));
    }
    return json_object({{"events", json_array(rows)}});
  }

 private:
  [[nodiscard]] std::string damage_of_beginning(const std::string& entity,
                                                std::uint64_t first_event) const {
    const auto snapshot = ask<snapshot_result>(
        [&](auto done) { store_->load_snapshot(entity, std::move(done)); }, true);
    const std::uint64_t needed = snapshot.newest ? snapshot.newest->sequence + 1 : 1;
    if (snapshot.status.failed() || first_event <= needed) {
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
