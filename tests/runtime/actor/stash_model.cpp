// Compares the order of a mailbox and its stash with a model, under random operations.
#include "casty/runtime/detail/stash.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <stdexcept>

#include <doctest/doctest.h>

#include "support/recording_machine.hpp"

namespace stash_model_test {

using recording_machine::Halt;
using recording_machine::Job;
namespace behaviors = casty::behaviors;
using casty::overflow;

struct Release {};
struct Subject : casty::protocol<Job, Halt, Release> {};
using Context = casty::actor_context<Subject>;

// The actor must take the oldest urgent message that is not stashed, or else the oldest ordinary
// one.
class model {
 public:
  model(unsigned seed, casty::mailbox mailbox) : random_(seed), mailbox_(mailbox) {}

  void handle(Context& ctx, int number) {
    CHECK(number == next());
    message& current = messages_.at(number);
    if (steps_ > 0 && below(3) != 0) {
      current.is_urgent ? ctx.stash(Halt{number}) : ctx.stash(Job{number});
      current.state = place::stashed;
      current.position = current.position != 0 ? current.position : ++last_position_;
    } else {
      messages_.erase(number);
    }
    act(ctx);
  }

  void act(Context& ctx) {
    if (--steps_ <= 0) {
      release_all(ctx);
      return;
    }
    for (std::size_t tells = below(5); tells > 2; --tells) {
      tell(ctx, below(4) == 0);
    }
    const std::size_t choice = below(40);
    if (choice < 12) {
      const std::size_t count = below(5);
      ctx.unstash(count);
      release(count, false);
    } else if (choice == 12) {
      release_all(ctx);
    }
    CHECK(ctx.stashed() == stash().size());
    if (below(60) == 0) {
      restart();
    }
  }

  [[nodiscard]] int next() const {
    int found = 0;
    for (const auto& [number, each] : messages_) {
      if (each.state != place::stashed && each.is_urgent) {
        return number;
      }
      found = found == 0 && each.state != place::stashed ? number : found;
    }
    return found;
  }
  [[nodiscard]] bool is_over() const { return steps_ <= 0; }
  [[nodiscard]] bool is_empty() const { return messages_.empty(); }

 private:
  enum class place : std::uint8_t { mailbox, stashed, released };
  struct message {
    bool is_urgent = false;
    place state = place::mailbox;
    int position = 0;  // in the stash
    bool keeps_position = false;
  };

  std::size_t below(std::size_t bound) { return random_() % bound; }

  void tell(Context& ctx, bool is_urgent) {
    const int number = ++last_number_;
    is_urgent ? ctx.self().tell(Halt{number}) : ctx.self().tell(Job{number});
    messages_[number].is_urgent = is_urgent;
    const auto is_counted = [=](const auto& each) {
      return each.second.state == place::mailbox && each.second.is_urgent == is_urgent;
    };
    if (mailbox_.capacity != 0 &&
        std::ranges::count_if(messages_, is_counted) > mailbox_.capacity) {
      const int oldest = std::ranges::find_if(messages_, is_counted)->first;
      messages_.erase(mailbox_.overflow == overflow::drop_oldest ? oldest : number);
    }
  }

  std::map<int, message*> stash() {
    std::map<int, message*> ordered;
    for (auto& [number, each] : messages_) {
      if (each.state == place::stashed) {
        ordered[each.position] = &each;
      }
    }
    return ordered;
  }

  void release(std::size_t count, bool is_all) {
    for (const auto& [position, each] : stash()) {
      if (count-- == 0) {
        return;
      }
      each->state = place::released;
      each->keeps_position = each->keeps_position || each->is_urgent || !is_all;
      each->position = each->keeps_position ? position : 0;
    }
  }

  void release_all(Context& ctx) {
    ctx.unstash_all();
    release(SIZE_MAX, true);
  }

  [[noreturn]] void restart() {
    release(SIZE_MAX, true);
    for (auto& [number, each] : messages_) {
      each = each.is_urgent ? each : message{.state = each.state};
    }
    throw std::runtime_error("as drawn");
  }

  std::minstd_rand random_;
  casty::mailbox mailbox_;
  std::map<int, message> messages_;  // by their numbers, in the order of their tells
  int steps_ = 200;
  int last_number_ = 0;
  int last_position_ = 0;
};

TEST_CASE("runtime/actor/stash: random releases and restarts keep the order within each class") {
  for (unsigned seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    const casty::mailbox mailbox{
        .capacity = 2 * (seed % 3),
        .overflow = seed % 2 == 0 ? overflow::drop_new : overflow::drop_oldest};
    model expected(seed, mailbox);
    casty::testkit::test_system system{seed, {.name = "test", .log = casty::log_level::off}};
    const auto subject =
        behaviors::receive<Subject>([&](Context& ctx, Job m) { expected.handle(ctx, m.number); },
                                    [&](Context& ctx, Halt m) { expected.handle(ctx, m.number); },
                                    [&](Context& ctx, Release /*m*/) { expected.act(ctx); });
    const auto ref = system.spawn(
        behaviors::supervise(subject, casty::one_for_one_strategy{.max_restarts = 200}), {},
        {.mailbox = mailbox});

    for (int round = 0; round < 200 && !expected.is_over(); ++round) {
      ref.tell(Release{});
      system.run();
      REQUIRE(expected.next() == 0);
    }

    REQUIRE(expected.is_empty());
    system.expect_balanced();
  }
}

}  // namespace stash_model_test
