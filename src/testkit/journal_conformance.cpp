#include "casty/testkit/journal_conformance.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "casty/runtime/detail/exception_text.hpp"
#include "testkit/blocking_journal.hpp"

namespace casty::testkit {

namespace {

struct Written {
  std::uint64_t number = 0;
  std::string text;
};
struct Other {
  double value = 0;
};

void require(bool holds, const std::string& text) {
  if (!holds) {
    throw std::runtime_error(text);
  }
}

[[nodiscard]] std::string status_text(const journal_status& status) {
  return std::string(to_string(status.failure)) + " " + status.detail;
}

[[nodiscard]] std::vector<stored_value> numbered(std::uint64_t first, std::uint64_t count) {
  std::vector<stored_value> made;
  for (std::uint64_t each = first; each < first + count; ++each) {
    made.push_back(stored_value::of(Written{each, std::string(each % 50, 'x')}));
  }
  return made;
}

void require_ok(const journal_status& status) { require(!status.failed(), status_text(status)); }

void require_numbers(const event_page& page, std::uint64_t first, std::uint64_t count) {
  require_ok(page.status);
  require(page.events.size() == count,
          std::to_string(page.events.size()) + " events instead of " + std::to_string(count));
  require(count == 0 || page.first == first, "the first is number " + std::to_string(page.first) +
                                                 " instead of " + std::to_string(first));
  for (std::uint64_t each = 0; each < count; ++each) {
    const stored_value& value = page.events[each];
    require(value.type == stored_type::of<Written>(), "a loaded event has the wrong type");
    require(wire::decode<Written>(value.bytes).number == first + each,
            "event " + std::to_string(first + each) + " has the wrong content");
  }
}

void require_last(const event_page& page, std::uint64_t last) {
  require_ok(page.status);
  require(page.last == last, "the newest is number " + std::to_string(page.last) + " instead of " +
                                 std::to_string(last));
}

void nothing_at_first(blocking_journal& journal) {
  require_numbers(journal.load("none", 0), 0, 0);
  require(!journal.snapshot("none").newest, "an unknown entity has a snapshot");
  require(journal.entities("", 10).entities.empty(), "entities in an empty store");
}

void events_in_their_order(blocking_journal& journal) {
  require_ok(journal.persist("order", 0, numbered(1, 3)));
  require_ok(journal.persist("order", 3, numbered(4, 2)));
  require_numbers(journal.load("order", 0), 1, 5);
  require_numbers(journal.load("order", 3), 4, 2);
  require_numbers(journal.load("order", 5), 0, 0);
  require_numbers(journal.load("order", 99), 0, 0);
}

void pages_of_many(blocking_journal& journal) {
  require_ok(journal.persist("many", 0, numbered(1, 2500)));
  require_numbers(journal.load("many", 0, 1000), 1, 1000);
  require_numbers(journal.load("many", 1000, 1000), 1001, 1000);
  require_numbers(journal.load("many", 2000, 1000), 2001, 500);
  require_numbers(journal.load("many", 7, 1), 8, 1);
}

void conflicts_are_refused(blocking_journal& journal) {
  require_ok(journal.persist("conflict", 0, numbered(1, 2)));
  for (const std::uint64_t previous : {0U, 1U, 3U}) {
    const journal_status status = journal.persist("conflict", previous, numbered(previous + 1, 2));
    require(status.failure == errc::conflict,
            "after " + std::to_string(previous) + " of 2: " + status_text(status));
  }
  require_numbers(journal.load("conflict", 0), 1, 2);
  require_ok(journal.persist("conflict", 2, numbered(3, 1)));
}

[[nodiscard]] std::size_t bytes_of(const stored_value& event) { return event.bytes.size(); }
[[nodiscard]] std::size_t bytes_of(const positioned_event& event) {
  return event.event.bytes.size();
}

template <class Page>
void require_page_limits(const Page& page, std::size_t events_max) {
  require_ok(page.status);
  std::size_t bytes = 0;
  for (const auto& each : page.events) {
    bytes += bytes_of(each);
  }
  require(page.events.size() <= events_max, "a page has more entries than were requested");
  require(bytes <= event_journal::page_bytes_max || page.events.size() == 1,
          std::to_string(page.events.size()) + " events of " + std::to_string(bytes) +
              " bytes on one page");
}

void pages_of_large_ones(blocking_journal& journal) {
  std::uint64_t position = 0;
  for (event_stream_page page = journal.read(0, 1000); !page.events.empty();
       page = journal.read(position, 1000)) {
    position = page.events.back().position;
  }
  std::vector<stored_value> events;
  for (const std::size_t kilobytes : {400, 400, 400, 1, 3000, 2000, 1}) {
    events.push_back(
        stored_value::of(Written{events.size() + 1, std::string(kilobytes * 1000, 'x')}));
  }
  const std::uint64_t count = events.size();
  require_ok(journal.persist("large", 0, std::move(events)));
  std::uint64_t found = 0;
  for (event_page page = journal.load("large", 0); !page.events.empty();
       page = journal.load("large", found)) {
    require_page_limits(page, 1000);
    require_numbers(page, found + 1, page.events.size());
    found += page.events.size();
  }
  require(found == count, std::to_string(found) + " of " + std::to_string(count) + " were loaded");
  found = 0;
  for (event_stream_page page = journal.read(position, 1000); !page.events.empty();
       page = journal.read(page.events.back().position, 1000)) {
    require_page_limits(page, 1000);
    found += page.events.size();
  }
  require(found == count, std::to_string(found) + " of " + std::to_string(count) + " were read");
}

void last_number_is_reported(blocking_journal& journal) {
  require_last(journal.load("newest", 0), 0);
  require_ok(journal.save("newest", {1, stored_value::of(Written{})}, 1));
  require_last(journal.load("newest", 0), 0);
  require_ok(journal.persist("newest", 0, numbered(1, 5)));
  for (const std::uint64_t previous : {0U, 2U, 5U, 99U}) {
    require_last(journal.load("newest", previous), 5);
    require_last(journal.load("newest", previous, 1), 5);
  }
  require_ok(journal.delete_to("newest", 5));
  require_last(journal.load("newest", 0), 5);
  require_ok(journal.persist("newest", 5, numbered(6, 2)));
  require_last(journal.load("newest", 0), 7);
  require_ok(journal.delete_to("newest", 7));
  require_last(journal.load("newest", 0), 7);
}

void entities_do_not_mix(blocking_journal& journal) {
  for (const std::string& name : {std::string("mix"), std::string("mix "), std::string("Mix"),
                                  std::string("mi\xC3\xBC"), std::string("mix/1")}) {
    require_numbers(journal.load(name, 0), 0, 0);
    require_ok(journal.persist(name, 0, numbered(1, 1)));
    require_numbers(journal.load(name, 0), 1, 1);
  }
}

void values_come_back(blocking_journal& journal) {
  std::vector<stored_value> events;
  events.push_back(stored_value::of(Other{0.5}));
  events.push_back(stored_value::of(Written{1, std::string(100'000, '\0')}));
  events.push_back({stored_type({"Long gone", 7, "Long gone/7{text}"}), std::vector<std::byte>()});
  require_ok(journal.persist("values", 0, events));
  const event_page page = journal.load("values", 0);
  require(page.events.size() == 3, "load does not return the 3 persisted events");
  for (std::size_t each = 0; each < 3; ++each) {
    require(page.events[each].type == events[each].type, "a loaded event has the wrong type");
    require(page.events[each].bytes == events[each].bytes, "a loaded event has the wrong bytes");
  }
}

void snapshots_are_kept(blocking_journal& journal) {
  require_ok(journal.persist("snapshots", 0, numbered(1, 9)));
  for (std::uint64_t sequence = 3; sequence <= 9; sequence += 3) {
    require_ok(journal.save("snapshots", {sequence, stored_value::of(Written{sequence, ""})}, 2));
    const snapshot_result found = journal.snapshot("snapshots");
    require(found.newest && found.newest->sequence == sequence,
            "the last saved snapshot is not the newest");
    require(wire::decode<Written>(found.newest->state.bytes).number == sequence,
            "the snapshot has the wrong state");
  }
  // A snapshot with the same number replaces the older one.
  require_ok(journal.save("snapshots", {9, stored_value::of(Written{100, ""})}, 2));
  require(wire::decode<Written>(journal.snapshot("snapshots").newest->state.bytes).number == 100,
          "a snapshot with the same number does not replace the older snapshot");
}

void newest_snapshot_has_greatest_number(blocking_journal& journal) {
  const auto save = [&journal](std::uint64_t sequence, std::uint32_t keep) {
    return journal.save("older", {sequence, stored_value::of(Written{sequence, ""})}, keep);
  };
  require_ok(journal.persist("older", 0, numbered(1, 9)));
  require_ok(save(9, 2));
  for (const std::uint32_t keep : {2U, 1U, UINT32_MAX}) {
    require_ok(save(3, keep));
    const snapshot_result found = journal.snapshot("older");
    require(found.newest && found.newest->sequence == 9 &&
                wire::decode<Written>(found.newest->state.bytes).number == 9,
            "snapshot 9 is not the newest after saving snapshot 3");
  }
  require_ok(save(9, 0));
  require(!journal.snapshot("older").newest, "a snapshot remains although keep is 0");
  require_ok(save(9, 1));
  // No event has this number. A snapshot that the journal cannot store is refused, and changes
  // nothing.
  if (!save(UINT64_MAX, 1).failed()) {
    require(journal.snapshot("older").newest->sequence == UINT64_MAX,
            "snapshot UINT64_MAX was stored with a different number");
  } else {
    require(journal.snapshot("older").newest->sequence == 9,
            "a refused snapshot has changed the newest snapshot");
  }
}

void numbers_at_their_ends(blocking_journal& journal) {
  constexpr std::uint64_t signed_max = INT64_MAX;
  require_ok(journal.persist("ends", 0, numbered(1, 5)));
  for (const std::uint64_t previous : {signed_max, signed_max + 1, UINT64_MAX}) {
    require_numbers(journal.load("ends", previous), 0, 0);
    require_last(journal.load("ends", previous), 5);
    require(journal.persist("ends", previous, numbered(1, 1)).failure == errc::conflict,
            "persist does not fail with conflict after number " + std::to_string(previous));
    const event_stream_page page = journal.read(previous, 100);
    require_ok(page.status);
    require(page.events.empty(), "events at positions after " + std::to_string(previous));
  }
  for (const std::size_t count_max : {static_cast<std::size_t>(signed_max), SIZE_MAX}) {
    require_numbers(journal.load("ends", 0, count_max), 1, 5);
    require_page_limits(journal.read(0, count_max), count_max);
    require(!journal.read(0, count_max).events.empty(), "read with a huge limit returns no events");
    const std::vector<std::string> names = journal.entities("", count_max).entities;
    require(std::count(names.begin(), names.end(), "ends") == 1,
            "entities with a huge limit does not list 'ends' once");
  }
  require_ok(journal.delete_to("ends", 0));
  require_numbers(journal.load("ends", 0), 1, 5);
  require_ok(journal.delete_to("ends", UINT64_MAX));
  require_numbers(journal.load("ends", 0), 0, 0);
  require_last(journal.load("ends", 0), 5);
  require_ok(journal.persist("ends", 5, numbered(6, 1)));
  require_numbers(journal.load("ends", 0), 6, 1);
}

// Names with zero bytes are stored completely, or refused.
void names_with_zero_bytes(blocking_journal& journal) {
  for (const std::string& name : {std::string("zero"), std::string("zero\0", 5),
                                  std::string("zero\0a", 6), std::string("zero\0b", 6)}) {
    require_numbers(journal.load("zero", 0), 1, name == "zero" ? 0 : 1);
    if (journal.persist(name, 0, numbered(1, 1)).failed()) {
      require(name != "zero", "the ordinary name 'zero' is refused");
      continue;
    }
    require_numbers(journal.load(name, 0), 1, 1);
    const std::vector<std::string> names = journal.entities("zer", 100).entities;
    require(std::count(names.begin(), names.end(), name) == 1,
            "a stored name is not listed exactly once");
    require(std::is_sorted(names.begin(), names.end()), "entity names are not sorted");
  }
}

void deleted_numbers_are_not_reused(blocking_journal& journal) {
  require_ok(journal.persist("deleted", 0, numbered(1, 5)));
  require_ok(journal.delete_to("deleted", 3));
  require_numbers(journal.load("deleted", 0), 4, 2);
  require_numbers(journal.load("deleted", 0, 1), 4, 1);
  require_ok(journal.delete_to("deleted", 5));
  require_numbers(journal.load("deleted", 0), 0, 0);
  require(journal.persist("deleted", 0, numbered(1, 1)).failure == errc::conflict,
          "the numbers of deleted events are reused");
  require_ok(journal.persist("deleted", 5, numbered(6, 1)));
  require_numbers(journal.load("deleted", 0), 6, 1);
}

void names_are_listed(blocking_journal& journal) {
  std::vector<std::string> names;
  for (entity_page page = journal.entities("", 2); !page.entities.empty();
       page = journal.entities(names.back(), 2)) {
    require_ok(page.status);
    require(page.entities.size() <= 2, "a page has more entries than were requested");
    names.insert(names.end(), page.entities.begin(), page.entities.end());
  }
  require(std::is_sorted(names.begin(), names.end()), "entity names are not sorted");
  for (const char* name : {"order", "many", "conflict", "deleted"}) {
    require(std::count(names.begin(), names.end(), name) == 1,
            std::string(name) + " is not listed exactly once");
  }
}

void all_events_in_one_order(blocking_journal& journal) {
  std::map<std::string, std::uint64_t> last;
  std::uint64_t position = 0;
  std::uint64_t count = 0;
  for (event_stream_page page = journal.read(0, 100); !page.events.empty();
       page = journal.read(position, 100)) {
    require_ok(page.status);
    require(page.events.size() <= 100, "a page has more entries than were requested");
    for (const positioned_event& each : page.events) {
      require(each.position > position, "positions do not grow");
      require(each.sequence > last[each.entity], "an entity's events are out of order");
      position = each.position;
      last[each.entity] = each.sequence;
      ++count;
    }
  }
  require(last["many"] == 2500 && last["order"] == 5 && count > 2500, "events are missing");
  const std::uint64_t start = position;
  require_ok(journal.persist("placed", 0, numbered(1, 2)));
  const event_stream_page page = journal.read(start, 100);
  require(page.events.size() == 2 && page.events[1].entity == "placed" &&
              wire::decode<Written>(page.events[1].event.bytes).number == 2,
          "read does not return the newest events");
}

void concurrent_writes(blocking_journal& journal) {
  constexpr std::uint64_t entities = 4;
  constexpr std::uint64_t each_writes = 200;
  std::vector<future<journal_status>> replies;
  for (std::uint64_t number = 0; number < each_writes; ++number) {
    for (std::uint64_t entity = 0; entity < entities; ++entity) {
      replies.push_back(journal.begin<journal_status>([&](auto done) {
        journal.inner()->persist("under way " + std::to_string(entity), number,
                                 numbered(number + 1, 1), std::move(done));
      }));
    }
  }
  for (future<journal_status>& each : replies) {
    require_ok(each.get());
  }
  for (std::uint64_t entity = 0; entity < entities; ++entity) {
    require_numbers(journal.load("under way " + std::to_string(entity), 0), 1, each_writes);
  }
}

void data_survives_reopening(blocking_journal& journal) {
  require_numbers(journal.load("order", 0), 1, 5);
  require_numbers(journal.load("many", 2000), 2001, 500);
  require_numbers(journal.load("deleted", 0), 6, 1);
  require_last(journal.load("deleted", 0), 6);
  require_last(journal.load("newest", 0), 7);
  require_ok(journal.persist("newest", 7, numbered(8, 1)));
  require(journal.persist("deleted", 5, numbered(6, 1)).failure == errc::conflict,
          "a sequence number is accepted twice");
  require_ok(journal.persist("order", 5, numbered(6, 1)));
  require(journal.snapshot("snapshots").newest.has_value(), "the snapshot is gone");
  require(journal.load("values", 0).events.back().type.label().description == "Long gone/7{text}",
          "a loaded event has the wrong type");
}

}  // namespace

std::vector<conformance_case> check_journal(const std::function<journal()>& open) {
  using check = void (*)(blocking_journal&);
  const std::pair<const char*, check> start[] = {
      {"an empty store has nothing", &nothing_at_first},
      {"events come back in their order, from any number on", &events_in_their_order},
      {"many events come in pages", &pages_of_many},
      {"a number that is not the next is a conflict", &conflicts_are_refused},
      {"a page of large events takes no more than its bytes", &pages_of_large_ones},
      {"load reports the last number, even after deletion", &last_number_is_reported},
      {"entities do not mix, whatever their names", &entities_do_not_mix},
      {"values come back as they were, with their types", &values_come_back},
      {"the newest snapshot is found", &snapshots_are_kept},
      {"the newest snapshot has the greatest number", &newest_snapshot_has_greatest_number},
      {"numbers at the ends of their range do not wrap", &numbers_at_their_ends},
      {"names with zero bytes are kept whole, or refused", &names_with_zero_bytes},
      {"the numbers of deleted events are not reused", &deleted_numbers_are_not_reused},
      {"entities are listed in their order", &names_are_listed},
      {"all events are read in one order", &all_events_in_one_order},
      {"concurrent operations do not disturb each other", &concurrent_writes},
  };
  std::vector<conformance_case> cases;
  const auto run = [&](const char* name, check wanted, blocking_journal& journal) {
    std::string problem;
    try {
      wanted(journal);
    } catch (const std::exception&) {
      problem = casty::detail::text_of_current_exception();
    }
    cases.push_back({name, std::move(problem)});
  };
  {
    blocking_journal first(open());
    for (const auto& [name, test_case] : start) {
      run(name, test_case, first);
    }
  }
  blocking_journal again(open());
  run("a reopened journal has all its data", &data_survives_reopening, again);
  return cases;
}

}  // namespace casty::testkit
