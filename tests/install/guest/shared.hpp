// The types that host.cpp and its plugin share. Both hide their symbols.
#pragma once

#include <string>

#include "casty/cluster.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/testkit/probe.hpp"

#include "events.hpp"

struct Get {
  casty::reply_to<int> reply_to;
};
struct Counter : casty::protocol<Tick, Get> {};

// The functions of the plugin. Each uses the plugin's own instances of casty's templates.
struct Plugin {
  void (*publish_tick)(casty::actor_system& system);
  void (*publish_private_types)(casty::actor_system& system);
  void (*publish_larger_namesake)(casty::actor_system& system);
  int (*count_stopped_actors)(casty::actor_system& system);
  casty::actor_ref<Counter> (*spawn_counter)(casty::actor_system& system);
  casty::actor_ref<Counter> (*look_up_counter)(casty::clustered_actor_system& node,
                                               const std::string& address);
  int (*expect_tick)(casty::testkit::probe<Tick>& probe);
};
