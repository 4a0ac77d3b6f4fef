// What a function of `after_commit` may refer to, and hosted handlers that return a result.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"

namespace command_lifetime_test {

using namespace std::chrono_literals;
using casty::errc;
namespace behaviors = casty::behaviors;

// Shows whether it is alive, without a read of freed memory.
struct Text {
  Text() { alive().push_back(this); }
  explicit Text(std::string content) : Text() { value = std::move(content); }
  Text(const Text& other) : Text(other.value) {}
  Text& operator=(const Text& other) = default;
  ~Text() { std::erase(alive(), this); }

  template <class Archive>
  void serialize(Archive& archive) {
    archive(value);
  }
  static std::vector<const Text*>& alive() {
    static std::vector<const Text*> all;
    return all;
  }

  std::string value;
};

struct Note {
  Text text;
};
struct NoteLater {};
struct PersistLate {};
struct Add {
  int amount;
  casty::reply_to<int> reply_to;
};
struct Diary : casty::protocol<Note, NoteLater, PersistLate, Add> {};
struct Added {
  int amount;
};
using Context = casty::entity_context<Diary, Added>;
using Notes = std::vector<std::string>;

namespace {

casty::entity_behavior<Diary> diary(Notes& notes) {
  return behaviors::entity(
      0, casty::on_event<Added>([](int& sum, Added e) { sum += e.amount; }),
      casty::on_command<Diary>(
          [&notes](Context& ctx, const Note& m) {
            ctx.persist(Added{1});
            ctx.after_commit([&notes, &ctx, &m] {
              const bool is_alive = std::ranges::count(Text::alive(), &m.text) == 1;
              notes.push_back(ctx.id() + ": " + (is_alive ? m.text.value : "destroyed"));
            });
          },
          [](Context& ctx, NoteLater /*m*/) {
            ctx.reminders().once("later", Note{Text("reminded")}, 1s);
          },
          [&notes](Context& ctx, PersistLate /*m*/) {
            ctx.after_commit([&notes, &ctx] {
              CHECK_THROWS_AS(ctx.persist(Added{1}), casty::error);
              notes.emplace_back("refused");
            });
          },
          [](Context& ctx, const int& sum, const Add& m) -> casty::result<int> {
            ctx.persist(Added{m.amount});
            if (m.amount < 0) {
              return casty::error(errc::bad_argument, "negative");
            }
            return sum + m.amount;
          }));
}

TEST_CASE("persistence/detail/command_batch: a command lives until its actions have run") {
  Notes notes;
  casty::testkit::test_system system;
  const auto entity = system.spawn(diary(notes).stored_in(casty::in_memory_journal(), "a"));

  for (const char* const each : {"first", "second", "third"}) {
    entity.tell(Note{Text(each)});
  }
  entity.tell(NoteLater{});
  entity.tell(PersistLate{});
  system.advance(5s);

  CHECK(notes == Notes{"a: first", "a: second", "a: third", "refused", "a: reminded"});
  CHECK(Text::alive().empty());
  CHECK(system.balanced());
}

TEST_CASE("persistence/detail/short_entity: a result with an error stores nothing") {
  Notes notes;
  casty::testkit::test_system system;
  const auto entity = system.spawn(diary(notes).stored_in(casty::in_memory_journal(), "a"));

  const casty::result<int> refused = system.ask<Add>(entity, -5).wait();

  CHECK(refused.error() == errc::bad_argument);
  CHECK(std::string(refused.exception().what()).ends_with("negative"));
  CHECK(system.ask<Add>(entity, 2).get() == 2);
}

}  // namespace

}  // namespace command_lifetime_test
