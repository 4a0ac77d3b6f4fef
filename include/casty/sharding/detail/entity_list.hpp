/// @file
/// Stores the ids of entities that start again after a move without waiting for a message.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

struct add_entity {
  std::string id;
  casty::reply_to<std::vector<std::string>> reply_to;  // the id, when it is stored
};
struct remove_entity {
  std::string id;
  casty::reply_to<std::vector<std::string>> reply_to;  // the id, when it is removed
};
struct get_entities {
  casty::reply_to<std::vector<std::string>> reply_to;
};
struct entity_list : protocol<add_entity, remove_entity, get_entities> {};

/// An actor that keeps the list in a journal.
///
/// @param name  Of the list in the journal.
[[nodiscard]] behavior<entity_list> stored_entity_list(const std::string& name,
                                                       const journal& journal);

struct list_request {
  enum kind_of_request : std::uint8_t { all, addition, removal };

  kind_of_request kind = all;
  std::string id = {};     // of the entity
  std::uint64_t list = 0;  // counts the lists that were opened
};

/// Sends requests of a shard actor to its list. It receives a `Reply` for each.
template <class Protocol, class Reply>
class entity_list_client {
 public:
  explicit entity_list_client(actor_context<Protocol>& ctx) noexcept : ctx_(ctx) {}

  void open(behavior<entity_list> list) {
    close();
    ++opened_;
    list_ = ctx_.spawn(std::move(list));
    ask(list_request::all, {});
  }
  void close() {
    if (list_) {
      ctx_.stop(*std::exchange(list_, std::nullopt));
    }
  }
  void ask(list_request::kind_of_request kind, const std::string& id) { ask({kind, id, opened_}); }
  void ask(const list_request& request) {
    if (!list_) {
      return;
    }
    auto ids = request.kind == list_request::all ? ctx_.template ask<get_entities>(*list_)
               : request.kind == list_request::addition
                   ? ctx_.template ask<add_entity>(*list_, request.id)
                   : ctx_.template ask<remove_entity>(*list_, request.id);
    ctx_.pipe_to_self(std::move(ids), [request](result<std::vector<std::string>> reply) {
      return Reply{request, std::move(reply)};
    });
  }
  /// False for a list that was closed since.
  [[nodiscard]] bool is_current(const list_request& request) const noexcept {
    return list_ && request.list == opened_;
  }

 private:
  actor_context<Protocol>& ctx_;
  std::optional<actor_ref<entity_list>> list_ = {};
  std::uint64_t opened_ = 0;
};

}  // namespace casty::detail
