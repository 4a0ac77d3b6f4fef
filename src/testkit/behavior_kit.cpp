#include "casty/testkit/behavior_kit.hpp"

#include <exception>

#include "casty/runtime/context.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/testkit/unexpected.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/system/engine.hpp"

namespace casty::testkit::detail {

using casty::detail::actor_handle;

namespace {

// A ref that knows its path even after the actor has stopped.
any_ref known(const actor_handle& actor) { return any_ref(actor, casty::detail::path_of(actor)); }

std::string text_of(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception&) {
    return casty::detail::text_of_current_exception();
  } catch (...) {
    return "not a std::exception";
  }
}

}  // namespace

// Records what an actor does, while it is in the engine's list of effect sinks.
class effect_recorder final : public casty::detail::effect_sink {
 public:
  effect_recorder(test_system& system, const any_ref& actor)
      : system_(system), path_(actor.path()) {
    observed = actor_handle(actor);
    casty::detail::system_services& engine = *system.inside();
    engine.log.pass_all();
    next = engine.effects;
    engine.effects = this;
  }
  ~effect_recorder() override {
    effect_sink** place = &system_.inside()->effects;
    while (*place != this) {
      place = &(*place)->next;
    }
    *place = next;
  }

  void on_spawn(const actor_handle& child, std::string_view name) noexcept override {
    note(effects::spawned{std::string(name), std::string(any_ref(child).path().view())});
  }
  void on_watch(const actor_handle& other) noexcept override {
    note(effects::watched{known(other)});
  }
  void on_unwatch(const actor_handle& other) noexcept override {
    note(effects::unwatched{known(other)});
  }
  void on_stop_of(const actor_handle& other) noexcept override {
    note(effects::told_to_stop{known(other)});
  }
  void on_timer_set(std::string_view key, duration delay, bool repeated) noexcept override {
    if (key != casty::detail::own_timer_key) {
      note(effects::timer_set{std::string(key), delay, repeated});
    }
  }
  void on_timer_cancelled(std::string_view key) noexcept override {
    if (key != casty::detail::own_timer_key) {
      note(effects::timer_cancelled{std::string(key)});
    }
  }
  void on_receive_timeout_set(duration span) noexcept override {
    note(effects::receive_timeout_set{span});
  }
  void on_receive_timeout_cancelled() noexcept override {
    note(effects::receive_timeout_cancelled{});
  }
  void on_log(log_level level, std::string_view text, logger::fields fields) noexcept override {
    note(effects::logged{level, std::string(text), casty::detail::text_of(fields)});
  }
  void on_failure(const std::exception_ptr& failure) noexcept override {
    note(effects::failed{text_of(failure)});
  }
  void on_restart() noexcept override { note(effects::restarted{}); }
  void on_end() noexcept override { note(effects::stopped{}); }

  [[nodiscard]] const actor_path& path() const noexcept { return path_; }
  [[nodiscard]] bool is_alive() const noexcept {
    return casty::detail::load(observed.actor->generation) == observed.generation;
  }

  std::vector<effect> noted;

 private:
  void note(effect effect) { noted.push_back(std::move(effect)); }

  test_system& system_;
  actor_path path_;
};

kit_base::kit_base(std::uint64_t seed)
    : owned_system_(std::make_unique<test_system>(
          seed, system_options{.name = "test", .log = log_level::off})),
      system_(*owned_system_) {}

kit_base::kit_base(test_system& system) : system_(system) {}

kit_base::~kit_base() {
  if (recorder_ != nullptr) {  // otherwise no actor was spawned
    casty::detail::request_stop(recorder_->observed);
  }
}

void kit_base::begin(const any_ref& actor) {
  recorder_ = std::make_unique<effect_recorder>(system_, actor);
  run_until_idle();
}

bool kit_base::is_alive() const noexcept { return recorder_->is_alive(); }

const std::vector<effect>& kit_base::effects() const noexcept { return recorder_->noted; }

std::vector<effect> kit_base::take_effects() { return std::exchange(recorder_->noted, {}); }

void kit_base::drop_next() { recorder_->noted.erase(recorder_->noted.begin()); }

void kit_base::demand_alive(std::string_view message) const {
  if (!is_alive()) {
    system_.fail("expected " + std::string(recorder_->path().view()) + " to take a message " +
                 std::string(message) + ", but it has ended");
  }
}

void kit_base::run_until_idle() { system_.run(); }

void kit_base::refuse_next(const std::string& wanted) const {
  std::string actual;
  for (const effect& each : effects()) {
    actual += (actual.empty() ? "" : ", then ") + to_string(each);
  }
  system_.fail("expected " + wanted + ", but " +
               (actual.empty() ? "there is no further effect" : "found: " + actual));
}

void kit_base::expect_no_effects() const {
  if (!effects().empty()) {
    refuse_next("no further effect");
  }
}

}  // namespace casty::testkit::detail
