// An idempotency key that is used again, for a request with another `entity_ref`.
#include "persistence/detail/key_records.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "support/folder.hpp"

namespace key_entity_refs_test {

namespace behaviors = casty::behaviors;

struct Account;
struct Transfer {
  casty::entity_ref<Account> to;
  int cents;
  casty::reply_to<int> reply_to;
};
struct Account : casty::protocol<Transfer> {};
struct Sent {};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");

// One process on a file.
class bank {
 public:
  explicit bank(const support::folder& files)
      : node_(casty::cluster_options{
            .workers = 1, .log = casty::log_level::off, .storage = "sqlite:" + files.file("e.db")}),
        hosted_(node_.host(accounts, account(), {.num_shards = 1})) {
    node_.started();
  }

  // The number of the transfer; 0 if the key is refused.
  [[nodiscard]] int transfer(const std::string& key, const std::string& to, int cents = 1) {
    const auto reply =
        node_.ask<Transfer>(accounts["firm"].once_for(key), hosted_[to], cents).wait();
    CHECK((reply || reply.error() == casty::errc::key_reused));
    return reply ? *reply : 0;
  }

 private:
  static casty::entity_behavior<Account> account() {
    const auto send = [](casty::entity_context<Account, Sent>& ctx, int count,
                         const Transfer& /*m*/) {
      ctx.persist(Sent{});
      return count + 1;
    };
    const auto apply = [](int& count, Sent /*e*/) { ++count; };
    return behaviors::entity(0, casty::on_event<Sent>(apply), casty::on_command<Account>(send));
  }

  casty::clustered_actor_system node_;
  casty::sharded_ref<Account> hosted_;
};

// stored_services.py has keys of release 0.7 whose hash lacks the refs.
TEST_CASE("persistence/detail/key_records: a key compares entity refs, also after a restart") {
  const support::folder files;
  CHECK(bank(files).transfer("old", "alice") == 1);
  CHECK(bank(files).transfer("new", "alice") == 2);
  bank process(files);

  CHECK(process.transfer("new", "alice") == 2);
  CHECK(process.transfer("new", "bob") == 0);
  CHECK(process.transfer("new", "alice", 2) == 0);
}

}  // namespace

}  // namespace key_entity_refs_test
