#include "sharding/request_identity.hpp"

#include <string>
#include <variant>

#include <doctest/doctest.h>

namespace request_identity_test {

namespace {

namespace detail = casty::detail;

struct empty_parcel final : detail::shard_parcel {
  using shard_parcel::shard_parcel;
  [[nodiscard]] const std::string& entity() const noexcept override { return id; }
  void deliver(const detail::actor_handle& /*entity*/) override {}
  void send(const detail::actor_handle& /*peer*/) override {}
  void drop(const detail::actor_handle& /*shard*/, casty::dead_letter_reason /*reason*/) override {}

  std::string id = "alice";
};

TEST_CASE("sharding/request_identity: a number travels in the header") {
  empty_parcel sent(detail::shard_header{.origin = 3});
  CHECK(std::holds_alternative<std::monostate>(detail::identity_of(sent)));

  detail::set_identity(sent, detail::request_id{.number = 9, .open_from = 5});
  detail::encode_identity(sent, sent.id);

  CHECK(sent.header.request == 9);
  CHECK(sent.header.older == 4);
  CHECK(sent.id == "alice");
  CHECK(std::get<detail::request_id>(detail::identity_of(sent)).open_from == 5);
}

TEST_CASE("sharding/request_identity: a key travels behind the id") {
  empty_parcel sent(detail::shard_header{});
  detail::set_identity(sent, detail::request_key{1, 2, 3, 4});
  detail::encode_identity(sent, sent.id);

  empty_parcel received(sent.header);
  received.id = sent.id;
  detail::decode_identity(received, received.id);

  CHECK(sent.header.request == 1);
  CHECK(sent.header.older == 2);
  CHECK(sent.id.size() == 5 + 32);
  CHECK(received.id == "alice");
  CHECK(std::get<detail::request_key>(detail::identity_of(received)).fields == 4);
}

}  // namespace

}  // namespace request_identity_test
