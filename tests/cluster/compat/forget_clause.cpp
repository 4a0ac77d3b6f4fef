#include "cluster/compat/forget_clause.hpp"

#include <string>

#include <doctest/doctest.h>

namespace {

TEST_CASE("cluster/compat/forget_clause: the advice of an older owner becomes a field") {
  const std::string reason = "let b:2 open its store, or start a:1";
  const std::string clause = ", or, if it has no data, run: casty cluster forget a:1";
  casty::cluster::shard_report advised{.waits_for = reason + clause};
  casty::cluster::shard_report plain{.waits_for = reason};

  casty::cluster::compat::take_forget_clause(advised);
  casty::cluster::compat::take_forget_clause(plain);

  CHECK(advised.waits_for == reason);
  CHECK(advised.advice.address == "a:1");
  CHECK(advised.advice.text() == clause);
  CHECK(plain == casty::cluster::shard_report{.waits_for = reason});
}

}  // namespace
