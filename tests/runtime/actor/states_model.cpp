// Combines timers, pipes, watches, children, the stash, transitions, restarts and nested layers at
// random. A model, which keeps an explicit owner for each piece of work, checks what arrives.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace states_model_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

enum class work_kind : std::uint8_t { timer, pipe, watch, child };
enum class layer_form : std::uint8_t {
  plain,
  setup,
  supervised,
  state,
  nested_states,
  supervised_state,
  state_around_strategy,
};
constexpr unsigned forms_without_state = 3;
constexpr unsigned all_forms = 7;

struct Done {
  std::size_t work;
};
struct Start {};
struct Go {
  layer_form next;
  bool starts_work;
};
struct Cancel {
  std::size_t work;
};
struct Fail {};
struct Release {
  bool is_single;
};
struct Quit {};
struct Subject : casty::protocol<Done, Start, Go, Cancel, Fail, Release> {};
using Context = casty::actor_context<Subject>;
using Behavior = casty::behavior<Subject>;

struct Work {
  work_kind kind = work_kind::timer;
  int state = 0;               // its owner; 0: none
  bool is_supervised = false;  // a strategy inside that state has started it
  bool is_wanted = true;       // its message has yet to arrive
  bool should_run = false;     // of a child, like the next field
  bool runs = false;
  std::optional<casty::reply_to<int>> reply = {};
  std::optional<casty::actor_ref<Quit>> watched = {};
};

// A state or a strategy.
struct Layer {
  int state;  // 0: a strategy
  bool is_of_spawn;
  bool encloses = false;
};

class Model {
 public:
  std::size_t add_work(work_kind kind) {
    const auto owner = std::find_if(layers_.rbegin(), layers_.rend(),
                                    [](const Layer& each) { return each.state != 0; });
    const bool has_owner = owner != layers_.rend();
    works_.push_back({.kind = kind,
                      .state = has_owner ? owner->state : 0,
                      .is_supervised = has_owner && owner->encloses});
    return works_.size() - 1;
  }

  int enter_state() {
    check_exits();
    layers_.push_back({++last_state_, is_spawning_});
    return last_state_;
  }
  void enter_strategy() {
    std::erase_if(layers_, [](const Layer& each) { return each.state == 0 && !each.is_of_spawn; });
    for (Layer& each : layers_) {
      each.encloses = true;
    }
    layers_.push_back({0, is_spawning_});
  }
  void enter_handlers() { is_spawning_ = false; }

  void leave(bool is_for_state) {
    const auto ends = [is_for_state](const Layer& each) {
      return each.state != 0 && (!each.encloses || (is_for_state && !each.is_of_spawn));
    };
    end_layers(std::ranges::find_if(layers_, ends));
  }
  void restart() {
    const auto strategy = std::find_if(layers_.rbegin(), layers_.rend(),
                                       [](const Layer& each) { return each.state == 0; });
    is_spawning_ = strategy->is_of_spawn;
    end_layers(strategy.base() - 1);
    for (Work& each : works_) {
      if ((each.state == 0 || each.is_supervised) && each.kind != work_kind::watch) {
        end(each);
      }
    }
  }
  void stop() { end_layers(layers_.begin()); }

  void exit_state(int state) {
    REQUIRE_FALSE(exits_.empty());
    CHECK(exits_.front() == state);
    exits_.erase(exits_.begin());
    CHECK(std::ranges::none_of(
        works_, [state](const Work& each) { return each.state == state && each.runs; }));
  }
  void check_exits() const { CHECK(exits_.empty()); }

  [[nodiscard]] std::vector<Work>& works() { return works_; }

 private:
  static void end(Work& work) {
    work.is_wanted = false;
    work.should_run = false;
  }
  void end_layers(std::vector<Layer>::iterator first) {
    for (auto each = layers_.end(); each != first;) {
      if (const int state = (--each)->state; state != 0) {
        exits_.push_back(state);
        for (Work& work : works_) {
          if (work.state == state) {
            end(work);
          }
        }
      }
    }
    layers_.erase(first, layers_.end());
  }

  std::vector<Layer> layers_;
  std::vector<Work> works_;
  std::vector<int> exits_;  // the states whose exit actions are due, in their order
  int last_state_ = 0;
  bool is_spawning_ = true;
};

class Run {
 public:
  Run(std::uint64_t seed, unsigned forms)
      : random_(seed),
        forms_(forms),
        system_(seed, {.workers = 1 + below(3), .log = casty::log_level::off}) {}

  void play() {
    const casty::actor_ref<Subject> subject = system_.spawn(first_behavior());
    for (int step = 0; step < 60; ++step) {
      act(subject);
      if (below(3) != 0) {
        system_.advance(casty::duration::milliseconds(below(2000)));
        check_children();
      }
    }
    system_.run();
    for (std::size_t each = 0; each < model_.works().size(); ++each) {
      complete(each);
    }
    is_stashing_ = false;
    subject.tell(Release{false});
    system_.advance(20s);
    CHECK(std::ranges::count_if(model_.works(), &Work::is_wanted) == 0);

    model_.stop();
    system_.stop(subject);
    system_.run();
    model_.check_exits();
    CHECK(system_.balanced());
  }

 private:
  unsigned below(std::size_t end) { return static_cast<unsigned>(random_.next() % end); }

  void act(const casty::actor_ref<Subject>& subject) {
    const std::size_t works = model_.works().size();
    const unsigned choice = below(12);
    if (choice < 3 || works == 0) {
      subject.tell(Start{});
    } else if (choice < 5) {
      subject.tell(Go{static_cast<layer_form>(below(forms_)), below(2) == 0});
    } else if (choice < 8) {
      complete(works - 1 - below(std::min<std::size_t>(works, 6)));
    } else if (choice == 8) {
      subject.tell(Cancel{works - 1 - below(std::min<std::size_t>(works, 6))});
    } else if (choice == 9) {
      subject.tell(Fail{});
    } else if (choice == 10) {
      is_stashing_ = !is_stashing_;
    } else {
      subject.tell(Release{below(2) == 0});
    }
  }

  void complete(std::size_t number) {
    Work& work = model_.works()[number];
    if (const auto reply = std::exchange(work.reply, std::nullopt)) {
      reply->tell(0);
    }
    if (work.watched) {
      work.should_run = false;
      system_.stop(*work.watched);
    }
  }

  void check_children() {
    model_.check_exits();
    for (const Work& each : model_.works()) {
      CHECK(each.runs == each.should_run);
    }
  }

  void start_work(Context& ctx) {
    const auto kind = static_cast<work_kind>(below(4));
    const std::size_t number = model_.add_work(kind);
    const std::string key = std::to_string(number);
    Work& work = model_.works()[number];
    const auto idle = behaviors::receive<Quit>(behaviors::ignore<Quit>);
    if (kind == work_kind::timer) {
      ctx.timers().once(key, Done{number}, casty::duration::seconds(1 + below(8)));
    } else if (kind == work_kind::pipe) {
      auto asked = ctx.await<int>([&work](const casty::reply_to<int>& done) { work.reply = done; });
      ctx.pipe_to_self(key, std::move(asked).within(1h),
                       [number](const casty::result<int>& /*reply*/) { return Done{number}; });
    } else if (kind == work_kind::watch) {
      work.watched = system_.spawn(idle);
    } else {
      work.watched =
          ctx.spawn(behaviors::with_state<Quit>(Presence(model_, number), behaviors::ignore<Quit>));
    }
    if (work.watched) {
      ctx.watch_with(*work.watched, Done{number});
    }
  }

  // The state of a child. Unlike a hook, it also ends if the child has never run.
  class Presence {
   public:
    Presence(Model& model, std::size_t work) : model_(&model), work_(work) {
      model.works()[work].should_run = true;
      model.works()[work].runs = true;
    }
    Presence(Presence&& other) noexcept
        : model_(std::exchange(other.model_, nullptr)), work_(other.work_) {}
    Presence& operator=(Presence&&) = delete;
    ~Presence() {
      if (model_ != nullptr) {
        model_->works()[work_].runs = false;
      }
    }

   private:
    Model* model_;
    std::size_t work_;
  };

  void cancel(Context& ctx, std::size_t number) {
    Work& work = model_.works()[number];
    work.is_wanted = false;
    if (work.watched) {
      ctx.unwatch(*work.watched);
    } else if (work.kind == work_kind::pipe) {
      ctx.cancel_pipe(std::to_string(number));
    } else {
      ctx.timers().cancel(std::to_string(number));
    }
  }

  // Two instances, because the same handlers again would not be a transition.
  template <int Instance>
  Behavior handlers() {
    return behaviors::receive<Subject>(
        [this](Context& ctx, Done m) {
          CHECK(model_.works()[m.work].is_wanted);
          if (is_stashing_) {
            ctx.stash(m);
          } else {
            model_.works()[m.work].is_wanted = false;
          }
        },
        [this](Context& ctx, Start /*m*/) { start_work(ctx); },
        [this](Context& ctx, const Go& m) {
          model_.leave(m.next >= layer_form::state);
          if (m.starts_work) {
            start_work(ctx);
          }
          return m.next == layer_form::plain ? handlers<1 - Instance>() : make(m.next);
        },
        [this](Context& ctx, Cancel m) { cancel(ctx, m.work); },
        [this](Fail /*m*/) {
          model_.restart();
          throw std::runtime_error("a failure");
        },
        [](Context& ctx, Release m) { m.is_single ? ctx.unstash(1) : ctx.unstash_all(); });
  }

  Behavior in_setup() {
    return behaviors::setup<Subject>([this](Context& ctx) {
      model_.check_exits();
      start_work(ctx);
      model_.enter_handlers();
      return handlers<0>();
    });
  }
  Behavior in_state(const Behavior& inner) {
    return behaviors::state<Subject>([this, inner](Context& ctx) {
      const int state = model_.enter_state();
      ctx.on_exit([this, state] { model_.exit_state(state); });
      for (unsigned left = below(3); left != 0; --left) {
        start_work(ctx);
      }
      return inner;
    });
  }
  Behavior in_strategy(const Behavior& inner) {
    const auto noted = behaviors::setup<Subject>([this, inner](Context& /*ctx*/) {
      model_.enter_strategy();
      return inner;
    });
    return behaviors::supervise(noted, casty::one_for_one_strategy{.max_restarts = UINT32_MAX});
  }

  Behavior make(layer_form form) {
    switch (form) {
      case layer_form::plain:
      case layer_form::setup:
        return in_setup();
      case layer_form::supervised:
        return in_strategy(in_setup());
      case layer_form::state:
        return in_state(in_setup());
      case layer_form::nested_states:
        return in_state(in_state(in_setup()));
      case layer_form::supervised_state:
        return in_strategy(in_state(in_setup()));
      case layer_form::state_around_strategy:
        break;
    }
    return in_state(in_strategy(in_setup()));
  }

  Behavior first_behavior() {
    const bool has_states = forms_ == all_forms;
    const Behavior supervised =
        in_strategy(has_states && below(2) == 0 ? in_state(in_setup()) : in_setup());
    return has_states && below(2) == 0 ? in_state(supervised) : supervised;
  }

  casty::testkit::seeded_random random_;
  unsigned forms_;
  Model model_;
  bool is_stashing_ = false;
  casty::testkit::test_system system_;  // last, because its actors use the other members
};

namespace {

void play_seeds(unsigned forms) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes this variable
  const char* const count = std::getenv("CASTY_SEEDS");
  const std::uint64_t seeds = count == nullptr ? 200 : std::strtoull(count, nullptr, 10);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    Run(seed, forms).play();
  }
}

TEST_CASE("runtime/actor/states: without states, work ends only when cancelled or restarted") {
  play_seeds(forms_without_state);
}

TEST_CASE("runtime/actor/states: all work ends with its owner, and not before") {
  play_seeds(all_forms);
}

}  // namespace

}  // namespace states_model_test
