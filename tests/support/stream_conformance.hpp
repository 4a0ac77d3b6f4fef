/// @file
/// The conformance suite of stream stores: random operations, whose replies must be those of the
/// model.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/stream_model.hpp"

namespace support {

inline void check_description(const stream_client& client, const store_model& model,
                              streams::store_id id = 7) {
  streams::store_description description = client.describe(id + 1);
  REQUIRE(description.status.detail == "");
  REQUIRE(description.id == id);
  REQUIRE((description.list == model.list));
  REQUIRE((description.histories == model.history_states()));
  for (std::uint32_t shard = 0; shard < model.copies.size(); ++shard) {
    REQUIRE((description.copies[shard] == model.copies[shard].state()));
  }
}

inline void check_read(const stream_client& client, std::uint32_t shard, const copy_model& copy,
                       std::uint64_t previous, std::size_t bytes_max) {
  streams::record_list expected;
  std::size_t bytes = 0;
  bool is_last = true;
  copy_view view(copy);
  for (const auto& whole : view.records) {
    const auto record = client.shortens_records() ? view.without_deleted_events(*whole) : whole;
    if (record->index > previous && is_last) {
      bytes += streams::bytes_of(*record);
      is_last = expected.empty() || bytes <= bytes_max;
      expected.insert(expected.end(), is_last ? 1 : 0, record);
    }
  }
  const streams::stream_page page = client.read(shard, previous, bytes_max);
  REQUIRE(page.status.detail == "");
  REQUIRE(text_of(page.records) == text_of(expected));
  REQUIRE(page.is_last == is_last);
  REQUIRE(page.end == (is_last ? copy.end : expected.back()->index));
}

inline void check_entity(const stream_client& client, std::uint32_t shard, const copy_model& copy,
                         const std::string& name, std::uint64_t previous, std::size_t count_max) {
  copy_view view(copy);
  std::string expected;
  std::uint64_t first = 0;
  std::size_t count = 0;
  for (const casty::positioned_event& each : view.events) {
    if (each.entity == name && each.sequence > previous && count < count_max &&
        (count == 0 || each.sequence == first + count)) {
      first = each.sequence - count++;
      expected += text_of(each.event);
    }
  }
  const casty::event_page page = client.load(shard, name, previous, count_max);
  std::string loaded;
  for (const casty::stored_value& each : page.events) {
    loaded += text_of(each);
  }
  REQUIRE(page.status.detail == "");
  REQUIRE(loaded == expected);
  REQUIRE(page.first == first);
  REQUIRE(page.last == view.entities[name].last);

  const auto& snapshots = view.entities[name].snapshots;
  const casty::snapshot_result found = client.snapshot(shard, name);
  REQUIRE(found.status.detail == "");
  REQUIRE(
      (found.newest ? std::to_string(found.newest->sequence) + text_of(found.newest->state) : "") ==
      (snapshots.empty() ? ""
                         : std::to_string(snapshots.rbegin()->first) +
                               text_of(snapshots.rbegin()->second->values.front())));
}

inline void check_names(const stream_client& client, std::uint32_t shard, const copy_model& copy,
                        const std::string& previous, std::size_t count_max) {
  std::vector<std::string> expected;
  for (const auto& [name, entity] : copy_view(copy).entities) {
    if (name > previous && entity.last != 0 && expected.size() < count_max) {
      expected.push_back(name);
    }
  }
  const casty::entity_page page = client.entities(shard, previous, count_max);
  REQUIRE(page.status.detail == "");
  REQUIRE((page.entities == expected));
}

inline void check_events(const stream_client& client, std::uint32_t shard, const copy_model& copy,
                         std::uint64_t previous, std::size_t count_max) {
  const auto text = [](const std::vector<casty::positioned_event>& events) {
    std::string lines;
    for (const casty::positioned_event& each : events) {
      lines += std::to_string(each.position) + " " + each.entity + " " +
               std::to_string(each.sequence) + " " + text_of(each.event) + "\n";
    }
    return lines;
  };
  std::vector<casty::positioned_event> expected;
  for (const casty::positioned_event& each : copy_view(copy).events) {
    if (each.position > previous && expected.size() < count_max) {
      expected.push_back(each);
    }
  }
  const casty::event_stream_page page = client.events(shard, previous, count_max);
  REQUIRE(page.status.detail == "");
  REQUIRE(text(page.events) == text(expected));
}

inline void check_whole_store(const stream_client& client, const store_model& model,
                              streams::store_id id = 7) {
  check_description(client, model, id);
  for (std::uint32_t shard = 0; shard < model.copies.size(); ++shard) {
    const copy_model& copy = model.copies[shard];
    for (const auto& [name, entity] : copy_view(copy).entities) {
      check_entity(client, shard, copy, name, 0, SIZE_MAX);
    }
    check_names(client, shard, copy, "", SIZE_MAX);
    check_events(client, shard, copy, 0, SIZE_MAX);
    check_read(client, shard, copy, 0, SIZE_MAX);
  }
}

/// Takes each history back, and compares its content.
inline void check_histories(const stream_client& client, store_model model,
                            streams::store_id id = 7) {
  for (const auto& [shard, kept] : model.history_states()) {
    for (const auto& [number, state] : kept) {
      const streams::stream_change change{
          .kind = streams::change_kind::take_back, .shard = shard, .history = number};
      REQUIRE(client.begin_write({{{streams::change_kind::erase, shard}, change}}).get().detail ==
              "");
      model.apply(change);
      check_whole_store(client, model, id);
    }
  }
}

inline void check_random_query(const stream_client& client, const store_model& model,
                               random_changes& random) {
  const auto shard = static_cast<std::uint32_t>(random.below(model.copies.size()));
  const copy_model& copy = model.copies[shard];
  const std::uint64_t previous = random.below(20) == 0 ? UINT64_MAX : random.below(copy.end + 2);
  const std::size_t count_max = 1 + random.below(8);
  const std::string name = random.entity();
  switch (random.below(12)) {
    case 0:
      return check_description(client, model);
    case 1:
      return check_read(client, shard, copy, previous, random.below(600));
    case 2:
      return check_names(client, shard, copy, name, count_max);
    case 3:
      return check_events(client, shard, copy, previous, count_max);
    case 4:
    case 5:
      return check_entity(client, shard, copy, name, previous / 6, count_max);
    default:
      return;  // a store may change its layout for a query, so writes also run without any
  }
}

// A write that must fail, after changes that must not be stored.
[[nodiscard]] inline streams::store_write conflicting_write(store_model model,
                                                            random_changes& random) {
  streams::store_write write = random.write(model);
  const copy_model& copy = model.copies[0];
  streams::stream_change wrong{
      .previous = copy.end + 1, .end = copy.end + 1, .confirmed = copy.confirmed};
  if (copy.visible_end() != 0 && random.below(2) == 0) {
    wrong.kind = streams::change_kind::truncate;
    wrong.end = copy.visible_end() - 1;
  }
  if (random.below(3) == 0) {
    const auto& kept = model.histories[0];
    const bool takes_back = kept.empty() || (copy.end != 0 && random.below(2) == 0);
    wrong.kind = takes_back ? streams::change_kind::take_back : streams::change_kind::set_aside;
    wrong.history = kept.empty() ? 1 : kept.begin()->first;
  }
  write.changes.push_back(wrong);
  return write;
}

/// @param open  Opens the store, after the previous client is destroyed.
inline void check_conformance(std::uint64_t seed, unsigned steps, unsigned steps_per_opening,
                              const std::function<stream_client()>& open) {
  CAPTURE(seed);
  random_changes random(seed);
  store_model model;
  std::optional<stream_client> client = open();
  REQUIRE(client->describe().id == 7);
  for (unsigned step = 0; step < steps; ++step) {
    CAPTURE(step);
    std::vector<std::pair<casty::future<casty::journal_status>, casty::errc>> replies;
    for (std::uint64_t left = 1 + random.below(3); left != 0; --left) {
      const bool fails = random.below(12) == 0;
      replies.emplace_back(
          client->begin_write(fails ? conflicting_write(model, random) : random.write(model)),
          fails ? casty::errc::conflict : casty::errc{});
    }
    check_random_query(*client, model, random);
    for (auto& [reply, expected] : replies) {
      const casty::journal_status status = reply.get();
      CAPTURE(status.detail);
      REQUIRE(status.failure == expected);
    }
    if (random.below(steps_per_opening) == 0) {
      client.reset();
      client = open();
      check_description(*client, model);
    }
  }
  check_whole_store(*client, model);
  check_histories(*client, model);
  REQUIRE(client->write({streams::change_kind::set_aside}).failure == casty::errc::bad_argument);
}

}  // namespace support
