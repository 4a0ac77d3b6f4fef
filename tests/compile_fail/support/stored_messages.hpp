/// @file
/// Messages of reminders and outboxes, for the programs that must not compile.
#pragma once

#include "casty/persistence/command_context.hpp"

struct Expire {};
struct Refund {};
struct Notify {
  casty::actor_ref<Expire> listener;
};
struct Pay {
  int cents;
  casty::reply_to<bool> reply_to;
};
struct Subscribe {
  casty::actor_ref<Expire> listener;
  casty::reply_to<bool> reply_to;
};
struct Order : casty::protocol<Expire, Notify, Pay, Subscribe> {};

using context = casty::command_context<Order>;
inline constexpr casty::duration hour = casty::duration::seconds(3600);
