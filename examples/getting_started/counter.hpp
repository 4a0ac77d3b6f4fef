// An actor that counts visitors.
#pragma once

#include <casty/actor.hpp>

struct Enter {
  int people;
};
struct GetTotal {
  casty::reply_to<int> reply_to;
};
struct Counter : casty::protocol<Enter, GetTotal> {};

inline casty::behavior<Counter> counter(int total = 0) {
  return casty::behaviors::receive<Counter>(
      [=](Enter m) { return counter(total + m.people); },  // the next behavior
      [=](const GetTotal&) { return total; });             // the reply
}
