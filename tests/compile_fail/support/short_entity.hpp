/// @file
/// Messages and parts of entities, for the programs that must not compile.
#pragma once

#include <string>

#include "casty/persistence/entity.hpp"

namespace behaviors = casty::behaviors;

struct Added {};
struct Mail {
  using reply = bool;
};
struct Get {
  casty::reply_to<long> reply_to;
};
struct Put {};
struct Both : casty::protocol<Get, Put> {};
struct Mailer : casty::protocol<Put, casty::answered<Mail>> {};
struct Live : casty::protocol<Get, casty::watched<Get>> {};

template <class Protocol>
using context = casty::entity_context<Protocol, Added>;

inline auto mailer() {
  return casty::perform<Mail>([](const Mail&, const std::string&) { return true; });
}
inline const auto events = casty::on_event<Added>([](long& sum, Added) { ++sum; });
inline const auto get = [](long sum, const Get&) { return sum; };
