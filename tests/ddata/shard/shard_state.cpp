#include "ddata/shard/shard_state.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/data_machine.hpp"
#include "support/seed_range.hpp"

namespace {

using namespace support::data;

TEST_CASE(
    "ddata/shard/shard_state: batches apply once, and the journal always gives the same state") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CHECK_NOTHROW(run_machine(seed));
  }
}

TEST_CASE("ddata/shard/shard_state: a batch with an unknown or cut operation has no effect") {
  ddata::shard_state state;
  const std::string empty = state.save();
  const std::string valid = selection(ddata::data_kind::counter, "c") +
                            ddata::encoded({code_of(op_code::counter_add), 2});
  std::string replies;
  std::string changes;
  const auto apply = [&](const std::string& operations) {
    (void)state.apply({.operations = operations}, 1, replies, changes);
  };

  CHECK_THROWS_WITH(apply(valid + ddata::encoded({99})), doctest::Contains("operation 99"));
  CHECK_THROWS_WITH(apply(valid + valid.substr(0, 4)), doctest::Contains("corrupt"));

  CHECK(state.save() == empty);
  CHECK(changes.empty());
}

TEST_CASE("ddata/shard/shard_state: a session continues at its oldest open batch after a loss") {
  ddata::shard_state state;
  const std::string increment = selection(ddata::data_kind::counter, "c") +
                                ddata::encoded({code_of(op_code::counter_add), 2});
  std::string ignored;

  CHECK_FALSE(state.apply({{1, 1}, 8, 7, 0, increment}, 1, ignored, ignored));
  CHECK(state.apply({{1, 1}, 7, 7, 0, increment}, 1, ignored, ignored));
  CHECK(state.apply({{1, 1}, 8, 8, 0, increment}, 1, ignored, ignored));
  CHECK_FALSE(state.apply({{1, 1}, 7, 7, 0, increment}, 1, ignored, ignored));
}

TEST_CASE("ddata/shard/shard_state: an unused lock, barrier or queue takes no memory") {
  using enum ddata::data_kind;
  ddata::shard_state state;
  const auto operation = [](op_code code, std::uint64_t claim, const char* party = "") {
    return ddata::encoded({code_of(code), claim, code == op_code::take ? 0U : 1U, 0, party});
  };
  std::string replies;
  std::string changes;

  CHECK(state.apply({.operations = selection(lock, "l") + operation(op_code::acquire, 1) +
                                   operation(op_code::end, 1) + selection(barrier, "b") +
                                   operation(op_code::arrive, 2, "p") + selection(queue, "q") +
                                   operation(op_code::take, 3) + operation(op_code::peek, 0)},
                    1, replies, changes));

  CHECK(state.describe().structures.empty());
  CHECK_FALSE(state.claims().has_claims());
}

TEST_CASE("ddata/shard/shard_state: a damaged label fails its put, and the batch is stored") {
  const std::string batch =
      ddata::selection_fields{"\2m", "a"}.bytes() + ddata::put_fields{"key", "1"}.bytes() +
      ddata::selection_fields{"\2m", "b"}.bytes() + ddata::put_fields{"key", "2", true}.bytes();
  ddata::shard_state owner;
  ddata::shard_state replayed;
  std::string replies;
  std::string changes;

  REQUIRE(owner.apply({.operations = batch}, 1, replies, changes));
  replayed.replay(changes, 1);

  CHECK(replies.ends_with("is damaged"));
  CHECK(bool(replayed.save() == owner.save()));
}

}  // namespace
