// Measures spawning, stopping and watching actors of CAF.
#include "rivals/caf/support.hpp"

namespace {

using number = std::int64_t;

// Stores 16 bytes, and is idle unless asked.
using idle = typed<caf::result<number>(end_atom)>;
struct idle_state {
  explicit idle_state(number value) : first(value) {}

  idle::behavior_type make_behavior() {
    return {[this](end_atom) { return first + second; }};
  }

  number first;
  number second = 0;
};

using parent = typed<caf::result<void>(go_atom, number)>;

// Without a reference, an actor would stop immediately. The memory of the references is not
// counted.
rival::spawning spawn_cold(const rival::rows& rows) {
  const number count = rows.size(1'000'000, 1'000);
  rival::outcome end;
  system_of runtime(rows);
  std::vector<idle> actors(static_cast<std::size_t>(count));
  const double bytes_before = rival::resident();
  rival::spawning found{};
  const auto spawns = runtime.system.spawn([&](parent::pointer self) -> parent::behavior_type {
    return {[&, self](go_atom, number wanted) {
      const rival::stopwatch elapsed;
      for (number each = 0; each < wanted; ++each) {
        actors[static_cast<std::size_t>(each)] =
            self->spawn(caf::actor_from_state<idle_state>, each);
      }
      found.nanoseconds = elapsed.nanoseconds() / static_cast<double>(wanted);
      end.set(wanted);
    }};
  });
  caf::anon_mail(go_atom_v, count).send(spawns);
  rival::require(end.get() == count, "an actor is missing");
  // Make sure that each actor has had its first turn.
  caf::scoped_actor self(runtime.system);
  self->mail(end_atom_v)
      .request(actors.back(), caf::infinite)
      .receive([&](number answer) { rival::require(answer == count - 1, "the last is missing"); },
               [](const caf::error&) { rival::require(false, "an ask has failed"); });
  found.bytes = (rival::resident() - bytes_before) / static_cast<double>(count);
  return found;
}

// Spawns one actor at a time. Each handles one message, replies, and stops.
using child = typed<caf::result<done_atom>(item_atom)>;
child::behavior_type work(child::pointer self) {
  return {[self](item_atom) {
    self->quit();
    return done_atom_v;
  }};
}

using family = typed<caf::result<void>(go_atom, number), caf::result<void>(done_atom)>;
struct family_state {
  family_state(family::pointer owner, rival::outcome* result) : self(owner), end(result) {}

  family::behavior_type make_behavior() {
    return {[this](go_atom, number lives) {
              left = lives;
              bear();
            },
            [this](done_atom) {
              ++ended;
              if (--left > 0) {
                bear();
              } else {
                end->set(ended);
              }
            }};
  }
  void bear() { self->mail(item_atom_v).send(self->spawn(work)); }

  family::pointer self;
  rival::outcome* end;
  number left = 0;
  number ended = 0;
};

double short_lives(const rival::rows& rows) {
  const number lives = rows.size(100'000, 1'000);
  rival::outcome end;
  system_of runtime(rows);
  const auto root = runtime.system.spawn(caf::actor_from_state<family_state>, &end);
  const rival::stopwatch elapsed;
  caf::anon_mail(go_atom_v, lives).send(root);
  rival::require(end.get() == lives, "a life is missing");
  return elapsed.milliseconds();
}

// Watches many actors, and then stops them.
using watched = typed<caf::result<void>(end_atom)>;
watched::behavior_type until_told(watched::pointer self) {
  return {[self](end_atom) { self->quit(); }};
}

using watcher = typed<caf::result<void>(go_atom, number), caf::result<void>(end_atom)>;
struct watcher_state {
  watcher_state(watcher::pointer owner, rival::outcome* result) : self(owner), end(result) {}

  watcher::behavior_type make_behavior() {
    return {[this](go_atom, number actors) {
              for (number each = 0; each < actors; ++each) {
                children.push_back(self->spawn(until_told));
                self->monitor(children.back(), [this](const caf::error&) {
                  if (++stopped == static_cast<number>(children.size())) {
                    end->set(stopped);
                  }
                });
              }
              end->set(actors);
            },
            [this](end_atom) {
              for (const auto& each : children) {
                self->mail(end_atom_v).send(each);
              }
            }};
  }

  watcher::pointer self;
  rival::outcome* end;
  std::vector<watched> children;
  number stopped = 0;
};

double watched_stops(const rival::rows& rows) {
  const number actors = rows.size(100'000, 1'000);
  rival::outcome end;
  system_of runtime(rows);
  const auto root = runtime.system.spawn(caf::actor_from_state<watcher_state>, &end);
  caf::anon_mail(go_atom_v, actors).send(root);
  rival::require(end.get() == actors, "an actor is missing");
  const rival::stopwatch elapsed;
  caf::anon_mail(end_atom_v).send(root);
  rival::require(end.get() == actors, "an end was not told");
  return elapsed.milliseconds();
}

}  // namespace

void take_lives(const rival::rows& rows) {
  if (rows.workers() == 1) {
    rows.take_cold("cold/state:16", [&] { return spawn_cold(rows); });
  }
  rows.take_whole("short_lives", [&] { return short_lives(rows); });
  rows.take_whole("watched_stops", [&] { return watched_stops(rows); });
}
