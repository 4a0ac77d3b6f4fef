#include "casty/sharding/watching.hpp"

#include <optional>

#include "casty/core/behaviors.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/trace_context.hpp"
#include "sharding/watcher_asks.hpp"

namespace casty::detail {

namespace {

constexpr duration watch_renewal = duration::seconds(5);
constexpr duration watch_retry = duration::seconds(1);
constexpr duration quiet_watch_time =
    duration::seconds(4);  // the type may be hosted a moment later

using watch_context = actor_context<entity_watcher>;

system_services* system_of_watcher(watch_context& ctx) {
  return system_of(ref_access::get(ctx.self()).actor);
}

// It registers before it asks, so each later commit brings a notice. One ask is open at most.
struct watch_loop {
  outcome read_again(watch_context& ctx, entity_changed /*changed*/) {
    if (std::exchange(is_reading, true)) {
      is_stale = true;
    } else {
      const trace_switch untraced;  // the watch outlasts the command that has caused this notice
      const asking_watcher marked(ref_access::get(ctx.self()).actor);
      if (!has_failed) {
        warn_at = system_of_watcher(ctx)->now() + quiet_watch_time;
      }
      is_stale = !read(ctx, system_of_watcher(ctx));
    }
    return behaviors::same;
  }

  outcome take(watch_context& ctx, const watch_reading& reading) {
    if (reading.pause > duration{}) {  // notices until then only set `is_stale`
      ctx.timers().once("pause", watch_reading{reading.failure, reading.bytes, reading.show},
                        reading.pause);
      return behaviors::same;
    }
    is_reading = false;
    has_failed = !reading.failure.empty();
    if (has_failed && warn_at && system_of_watcher(ctx)->now() >= *warn_at) {
      warn_at.reset();
      ctx.log().warning("a watch cannot read its entity, and keeps trying",
                        {{"reason", reading.failure}});
    }
    if (!has_failed && is_stale) {
      (void)read_again(ctx, {});
    } else {
      ctx.timers().once("renewal", entity_changed{}, has_failed ? watch_retry : watch_renewal);
    }
    if (!has_failed && reading.show && std::exchange(shown, reading.bytes) != reading.bytes) {
      reading.show();
    }
    return behaviors::same;
  }

  std::function<bool(watch_context& ctx, system_services* system)> read;
  std::optional<std::string> shown = {};
  std::optional<duration> warn_at = {};  // empty after the warning, until a read succeeds
  bool has_failed = false;               // the last read
  bool is_reading = false;
  bool is_stale = false;  // the open ask may miss a change that brings no further notice
};

}  // namespace

behavior<entity_watcher> watcher_of(
    std::function<bool(watch_context& ctx, system_services* system)> read) {
  return behaviors::setup<entity_watcher>([read = std::move(read)](watch_context& first) {
    first.self().tell(entity_changed{});
    return behaviors::with_state<entity_watcher>(watch_loop{read}, &watch_loop::read_again,
                                                 &watch_loop::take);
  });
}

}  // namespace casty::detail
