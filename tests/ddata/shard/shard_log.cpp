#include "ddata/shard/shard_log.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "ddata/client/structure.hpp"
#include "support/data_machine.hpp"
#include "support/golden.hpp"

namespace {

using namespace support::data;
using enum ddata::data_kind;
using ddata::encoded;

std::string apply(stored_shard& shard, std::uint64_t member, const std::string& operations) {
  ddata::shard_state& state = shard.current->state;
  const auto known = state.sessions().find({7, member});
  const std::uint64_t next = known == state.sessions().end() ? 0 : known->second.next_batch;
  std::string replies;
  REQUIRE(state.apply({{7, member}, next, next, 0, operations}, shard.epoch, replies,
                      shard.current->log.changes()));
  return replies;
}

std::size_t stored_bytes(const stored_shard& shard) {
  std::size_t bytes = 0;
  for (const auto& [sequence, event] : shard.events) {
    bytes += event.bytes.size();
  }
  return bytes;
}

std::string put(int key, std::size_t bytes) {
  return selection(map, "m") +
         encoded({code_of(op_code::put), 0, 0, 0, std::to_string(key), std::string(bytes, 'x')});
}

TEST_CASE("ddata/shard/shard_log: a shard stores at most three times its state, and 256 KiB") {
  stored_shard shard;
  std::size_t most_bytes = 0;
  std::size_t most_events = 0;

  for (int each = 0; each < 3000; ++each) {
    (void)apply(shard, 1, selection(counter, "c") + encoded({code_of(op_code::counter_add), 2}));
    shard.write_all();
    most_events = std::max(most_events, shard.events.size());
  }
  for (int each = 0; each < 300; ++each) {
    (void)apply(shard, 1, put(each % 20, 100'000));
    shard.write_all();
    most_bytes = std::max(most_bytes, stored_bytes(shard));
  }
  (void)apply(shard, 1, selection(map, "m") + encoded({code_of(op_code::destroy)}));
  shard.write_all();

  CHECK(most_events <= 1000);
  CHECK(most_bytes <= (3 * 2'000'000) + (256 * 1024));
  CHECK(stored_bytes(shard) < 1000);
}

TEST_CASE(
    "ddata/shard/shard_log: recovery skips half a checkpoint, and refuses one as the oldest "
    "event") {
  stored_shard shard;
  for (int each = 0; !shard.current->log.can_write(); ++each) {
    (void)apply(shard, 1, put(each % 6, 1'000'000));
    shard.write();
  }
  const std::uint64_t first_part = shard.current->log.last_change() + 1;
  const std::string state = shard.current->state.save();
  REQUIRE(shard.events.contains(first_part));

  CHECK(bool(shard.recovered()->state.save() == state));
  shard.events.erase(shard.events.begin(), shard.events.lower_bound(first_part));
  CHECK_THROWS_WITH((void)shard.recovered(), doctest::Contains("not a complete checkpoint"));
}

// Uses each change, and leaves each kind of record in the state.
void apply_all_operations(stored_shard& shard, std::string& text) {
  const auto step = [&](std::uint64_t member, const std::string& operations) {
    text += "replies\n" + support::hex_dump(ddata::bytes_of(apply(shard, member, operations)));
  };
  const auto op = [](op_code code, std::uint64_t number = 0, std::uint64_t count = 0,
                     std::uint64_t mark = 0, const char* key = "", const char* value = "") {
    const std::string expected = code == op_code::compare_and_set ? encoded({.value = "v"}) : "";
    return encoded({code_of(code), number, count, mark, key, value, expected});
  };
  using enum op_code;
  step(1, selection(counter, "c") + op(counter_add, 10) + op(counter_subtract, 3) +
              selection(counter, "d") + op(counter_add, 2) + op(destroy));
  step(1, selection(map, "m", "label") + op(define) + op(op_code::put, 0, 0, 0, "a", "v") +
              op(op_code::put, 0, 0, 0, "b", "v") + op(erase, 0, 0, 0, "b") +
              op(compare_and_set, 3, 0, 0, "a", "w"));
  std::string jobs = selection(queue, "q", "label");
  for (const char* const each : {"1", "2", "3", "4"}) {
    jobs += op(enqueue, 0, 0, 0, "", each);
  }
  step(1, jobs + op(take, 1, 0, 2) + op(take, 2) + op(ack, 2) + op(take, 3));
  step(1, selection(lock, "l") + op(acquire, 4, 1, 1));
  step(2, selection(lock, "l") + op(acquire, 1, 1, 1) + op(acquire, 2, 1, 1) +
              selection(barrier, "b") + op(arrive, 3, 2, 1, "p"));
  step(1, selection(lock, "l") + op(end, 4));
  for (const std::uint64_t member : {3U, 4U}) {
    step(member, selection(semaphore, "s") + op(acquire, 1, 2, 1));
    shard.current->state.remove_session({7, member}, shard.epoch, shard.current->log.changes());
  }
  shard.current->state.end_session({7, 4}, shard.epoch, shard.current->log.changes());
}

TEST_CASE("ddata/shard/shard_log: times and terms keep their format") {
  using enum op_code;
  using ddata::claim_fields;
  using ddata::end_fields;
  const auto with = [](std::uint64_t time, std::uint64_t limit, const std::string& operation) {
    return ddata::terms_fields{ddata::time_in(time), limit}.bytes() + operation;
  };
  const auto job = [&](std::uint64_t claim, std::uint64_t delay) {
    return with(delay, 4,
                claim_fields{.claim = claim, .may_wait = true, .element = "j"}.bytes(enqueue));
  };
  stored_shard shard;
  shard.set_time(10);
  const std::string replies =
      apply(shard, 1,
            selection(counter, "c") + with(21, 0, encoded({code_of(counter_add), 2})) +
                selection(map, "m", "label") + with(22, 0, ddata::put_fields{"k", "v"}.bytes()) +
                with(23, 0, encoded({.code = code_of(expire), .key = "k"})) +
                selection(queue, "q", "label") + job(1, 24) + job(2, 0) +
                with(0, 0, encoded({code_of(fail_first)})) +
                with(0, 4, encoded({code_of(retry_failed), 1})) + job(3, 0) + job(4, 0) +
                job(5, 0) + job(6, 25) + with(26, 3, claim_fields{7}.bytes(take)) +
                with(27, 0, end_fields{7}.bytes(extend)) +
                end_fields{7, ddata::end_reason::wait_over}.bytes(end) +
                with(5, 3, claim_fields{8}.bytes(take)) + claim_fields{9}.bytes(take) +
                with(0, 0, end_fields{9, ddata::end_reason::failed}.bytes(end)));
  shard.set_time(15);
  shard.write_all();

  const std::string saved = shard.current->state.save();
  support::check_golden("ddata/golden/format_1_terms.txt",
                        "replies\n" + support::hex_dump(ddata::bytes_of(replies)) + "event\n" +
                            support::hex_dump(shard.events.at(1).bytes) + "checkpoint\n" +
                            support::hex_dump(ddata::bytes_of(saved)));
  CHECK(bool(shard.recovered()->state.save() == saved));
}

TEST_CASE("ddata/shard/shard_log: topics and watches keep format 1") {
  using enum op_code;
  const auto operation = [](op_code code, std::uint64_t claim, const char* key, const char* value) {
    return encoded({code_of(code), claim, 0, 0, key, value});
  };
  stored_shard shard;
  ddata::shard_state& state = shard.current->state;
  std::string replies =
      apply(shard, 1,
            selection(map, "m") + operation(put, 0, "k", "1") + operation(subscribe, 1, "k", "") +
                operation(put, 0, "k", "2") + operation(erase, 0, "k", "") +
                ddata::selection_fields{"\tt", "label", 0, "Line"}.bytes() +
                operation(subscribe, 2, "", "") + operation(add_entity, 0, "rooms", "a") +
                operation(publish, 0, "", "text") + operation(remove_entity, 0, "rooms", "b") +
                operation(unsubscribe, 3, "", ""));
  replies += state.subscriptions().entries_for({7, 1}, 0);
  const std::string saved = state.save();
  state.set_delivered("\tt", shard.current->log.changes());
  shard.write_all();

  support::check_golden("ddata/golden/format_1_feed.txt",
                        "replies\n" + support::hex_dump(ddata::bytes_of(replies)) + "event\n" +
                            support::hex_dump(shard.events.at(1).bytes) + "checkpoint\n" +
                            support::hex_dump(ddata::bytes_of(saved)));
  CHECK(bool(shard.recovered()->state.save() == state.save()));
}

// The bytes may only be recorded again if earlier ones still open. Equal bytes do: they are
// replayed.
TEST_CASE("ddata/shard/shard_log: events, checkpoints and the places of structures keep format 1") {
  stored_shard shard;
  std::string text;
  apply_all_operations(shard, text);
  shard.write_all();
  const std::string state = shard.current->state.save();
  const auto add_events = [&] {
    for (const auto& [sequence, event] : shard.events) {
      text += std::string(event.type.label().description) + '\n' + support::hex_dump(event.bytes);
    }
  };
  add_events();
  CHECK(bool(shard.recovered()->state.save() == state));
  while (shard.events.begin()->first == 1) {
    (void)apply(shard, 1, selection(counter, "c") + encoded({code_of(op_code::counter_add), 2}));
    shard.write_all();
  }
  add_events();
  for (const char* const name : {"a", "page-views", "users"}) {
    text += std::string(name) + " is in shard " + std::to_string(ddata::home_of(name, 4096)) + '\n';
  }

  support::check_golden("ddata/golden/format_1.txt", text);
  CHECK(bool(shard.recovered()->state.save() == shard.current->state.save()));
}

}  // namespace
