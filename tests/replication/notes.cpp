#include "replication/notes.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"

namespace {

using namespace casty::replication;
using casty::streams::stream_record;

casty::streams::record_ptr events_at(std::uint64_t index) {
  const casty::stored_value event = casty::stored_value::of(std::string("event"));
  return std::make_shared<const stream_record>(
      stream_record{.index = index, .number = 3, .entity = "alice", .values = {event, event}});
}

std::string bytes_of(const std::vector<note>& notes) {
  note_writer writer;
  for (const note& each : notes) {
    writer.append(each);
  }
  return writer.take();
}

std::vector<note> notes_of_each_kind() {
  const copy_state copy{.epochs = {{5, 1}, {9, 8}}, .end = 12, .confirmed = {9, 10}};
  const casty::event_stream_page page{.events = {{7, "bob", 2, casty::stored_value::of(1.5)}}};
  const std::vector<note_body> bodies{state_request{},
                                      begin_round{copy},
                                      append_records{8, 14, {9, 8}, {events_at(10), events_at(14)}},
                                      erase_copy{copy},
                                      state_report{copy, {77, {1, 2}, {3}}},
                                      appended{300},
                                      out_of_step{},
                                      diverged{},
                                      copy_offer{},
                                      events_request{6, 1024},
                                      events_reply{page},
                                      history_request{5, 20, copy},
                                      page_piece{9, 4, 12, "bytes"},
                                      piece_taken{9}};
  std::vector<note> notes;
  notes.reserve(bodies.size());
  for (const note_body& each : bodies) {
    notes.push_back({4095, 9, notes.size(), each});
  }
  return notes;
}

TEST_CASE("replication/notes: each kind of note arrives as it was sent") {
  const std::string bytes = bytes_of(notes_of_each_kind());

  const std::vector<note> notes = read_notes(bytes);

  REQUIRE(notes.size() == std::variant_size_v<note_body>);
  CHECK(bytes_of(notes) == bytes);
  CHECK(std::get<append_records>(notes[2].body).records.at(1)->entity == "alice");
  CHECK(std::get<state_report>(notes[4].body).list.added == std::vector<store_id>{3});
  CHECK(std::get<events_reply>(notes[10].body).page.events.at(0).sequence == 2);
}

TEST_CASE("replication/notes: a reader takes no note or type from an earlier message") {
  const std::vector<casty::wire::type_label> labels{
      {"a", 1, "x"}, {"a", 1, "x"}, {"a", 2, "x"}, {"a", 2, "y"}, {"b", 2, "y"}};
  note_reader reader;
  for (const casty::wire::type_label& each : labels) {
    const auto record = std::make_shared<const stream_record>(
        stream_record{.index = 1, .values = {{casty::stored_type(each), {}}}});
    const std::string bytes = bytes_of({{0, 1, 1, append_records{0, 1, {}, {record}}}});

    CHECK(bytes_of(reader.read(bytes)) == bytes);
    CHECK_THROWS_AS((void)reader.read(bytes + '\xff'), casty::error);
  }
}

TEST_CASE("replication/notes: records that overlap, or pass the end of their note, are refused") {
  for (const append_records& wrong : {append_records{9, 14, {}, {events_at(10)}},
                                      append_records{8, 14, {}, {events_at(10), events_at(11)}},
                                      append_records{8, 9, {}, {events_at(10)}}}) {
    CHECK_THROWS_AS((void)read_notes(bytes_of({{0, 1, 1, wrong}})), casty::error);
  }
}

TEST_CASE("replication/notes: damaged bytes give an error, or notes that can be sent again") {
  const std::string good = bytes_of(notes_of_each_kind());
  casty::testkit::seeded_random random(1);
  unsigned refused = 0;

  for (unsigned attempt = 0; attempt < 3000; ++attempt) {
    std::string bytes = good;
    bytes[random.next() % bytes.size()] = static_cast<char>(random.next());
    bytes.resize(attempt % 2 == 0 ? bytes.size() : random.next() % bytes.size());
    std::vector<note> notes;
    try {
      notes = read_notes(bytes);
    } catch (const casty::error& failed) {
      refused += failed.code() == casty::errc::corrupt ? 1U : 0U;
    }
    REQUIRE(read_notes(bytes_of(notes)).size() == notes.size());
  }

  CHECK(refused > 1000);
}

}  // namespace
