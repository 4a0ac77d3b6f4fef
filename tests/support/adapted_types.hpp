/// @file
/// Structs with built-in arrays and base classes, adapted for Boost.Hana.
#pragma once

#include <cstdint>
#include <string>

#include <boost/hana/adapt_struct.hpp>

#include "casty/core/reply_to.hpp"

// NOLINTBEGIN(modernize-avoid-c-arrays)
namespace adapted {

struct Tag {};
struct Header : Tag {
  std::int32_t sequence = 0;
};
struct Priced {
  std::int16_t prices[2][2];
};
struct Order : Header, Priced {
  char symbol[8];
  std::string notes[2];
};

struct Place : Header {
  char symbol[8];
  casty::reply_to<Order> reply_to;
};
struct Asking {
  casty::reply_to<Order> reply_to;
  std::int32_t priority = 5;
};
struct Find : Asking {
  std::int32_t sequence;
};

}  // namespace adapted
// NOLINTEND(modernize-avoid-c-arrays)

BOOST_HANA_ADAPT_STRUCT(adapted::Order, sequence, prices, symbol, notes);
BOOST_HANA_ADAPT_STRUCT(adapted::Place, reply_to, symbol, sequence);
BOOST_HANA_ADAPT_STRUCT(adapted::Find, sequence, reply_to, priority);
