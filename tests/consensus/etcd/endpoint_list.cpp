#include "consensus/etcd/endpoint_list.hpp"

#include <atomic>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <boost/asio/error.hpp>

#include "casty/core/error.hpp"
#include "support/postgres_journals.hpp"

namespace {

using casty::consensus::endpoint_list;
using address_list = std::vector<std::string>;

constexpr casty::duration timeout = casty::duration::seconds(30);

// The first lookup of the name succeeds, and later ones wait for `later`.
struct known_name {
  struct lookup_state {
    std::atomic<int> count = 0;
    std::shared_future<address_list> later;
  };

  known_name() {
    state->later = later.get_future().share();
    list.await_any(timeout);
  }
  // The resolver first repeats its last result for a moment.
  [[nodiscard]] address_list during_lookup(int number) {
    support::pg::await([&] { return list.addresses(timeout).empty() || state->count >= number; });
    return list.addresses(timeout);
  }
  void fail_with(boost::asio::error::netdb_errors reason) {
    later.set_exception(
        std::make_exception_ptr(std::runtime_error(make_error_code(reason).message())));
  }

  std::promise<address_list> later;
  std::shared_ptr<lookup_state> state = std::make_shared<lookup_state>();
  endpoint_list list{{"http://etcd.test:1"}, [state = state](const std::string&) {
                       return ++state->count == 1 ? address_list{"127.0.0.1:1"}
                                                  : state->later.get();
                     }};
};

TEST_CASE("consensus/endpoint_list: the last addresses count until a slow lookup ends") {
  known_name name;

  CHECK(name.during_lookup(2) == address_list{"127.0.0.1:1"});
  name.later.set_value({"127.0.0.2:1"});
  CHECK_NOTHROW(
      support::pg::await([&] { return name.list.addresses(timeout).at(0) == "127.0.0.2:1"; }));
}

TEST_CASE("consensus/endpoint_list: addresses outlast failed name servers, but not their name") {
  known_name kept;
  known_name deleted;

  kept.fail_with(boost::asio::error::host_not_found_try_again);
  deleted.fail_with(boost::asio::error::host_not_found);

  CHECK(kept.during_lookup(3) == address_list{"127.0.0.1:1"});
  CHECK_THROWS_AS((void)deleted.during_lookup(3), casty::error);
}

TEST_CASE("consensus/endpoint_list: servers that reply with errors come before a silent one") {
  endpoint_list list({"http://a:1", "http://b:1", "http://c:1"}, {});
  std::string order;

  for (int attempt = 0; attempt < 5; ++attempt) {
    order += list.current().host;
    list.failed("", attempt == 0);
  }

  CHECK(order == "abcbc");
}

}  // namespace
