/// @file
/// The actor behind a `broadcast_ref`, which sends the messages of one node to all members.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/cluster/members.hpp"
#include "casty/cluster/system.hpp"
#include "casty/runtime/receptionist.hpp"

namespace casty::detail {

template <class Protocol>
struct broadcaster;
template <class Protocol>
using broadcaster_context = actor_context<broadcaster<Protocol>>;

// An ask of all members. The broadcaster uses it, after the asker has created it.
template <class Protocol>
class broadcast_request {
 public:
  broadcast_request() = default;
  broadcast_request(const broadcast_request&) = delete;
  broadcast_request& operator=(const broadcast_request&) = delete;
  virtual ~broadcast_request() = default;

  // Asks one member. Its reply leads to a `broadcast_progress`.
  virtual void send(broadcaster_context<Protocol>& ctx, const std::string& member,
                    const actor_ref<Protocol>& actor,
                    const std::shared_ptr<broadcast_request>& self) = 0;
  virtual void set_missing(const std::string& member, std::string reason) = 0;
  virtual void finish() = 0;

  std::uint64_t number = 0;       // of the broadcaster
  std::set<std::string> unasked;  // members whose actor is not known yet
  std::set<std::string> asked;    // members that have not replied
};
template <class Protocol>
using shared_request = std::shared_ptr<broadcast_request<Protocol>>;

template <class Protocol>
struct broadcast_tell {
  std::function<void(const actor_ref<Protocol>&)> send;
};
// The copies of a `tell` for the members whose actors are not known yet.
template <class Protocol>
class waiting_tell final : public broadcast_request<Protocol> {
 public:
  explicit waiting_tell(broadcast_tell<Protocol> message) : message_(std::move(message)) {}

  void send(broadcaster_context<Protocol>& /*ctx*/, const std::string& member,
            const actor_ref<Protocol>& actor, const shared_request<Protocol>& /*self*/) override {
    this->asked.erase(member);
    message_.send(actor);
  }
  void set_missing(const std::string& /*member*/, std::string /*reason*/) override {}
  void finish() override {}

 private:
  broadcast_tell<Protocol> message_;
};

template <class Protocol>
struct broadcast_start {
  shared_request<Protocol> request;
};
template <class Protocol>
struct broadcast_progress {
  shared_request<Protocol> request;
};
template <class Protocol>
struct broadcast_timeout {
  shared_request<Protocol> request;
  duration timeout;
};
template <class Protocol>
struct broadcast_expired {
  shared_request<Protocol> request;
};
struct local_actor_ended {};

template <class Protocol>
struct broadcaster
    : protocol<listing<Protocol>, member_removed, broadcast_tell<Protocol>,
               broadcast_start<Protocol>, broadcast_progress<Protocol>, broadcast_timeout<Protocol>,
               broadcast_expired<Protocol>, local_actor_ended> {};

// The state of a broadcaster, which sends the messages of one node to all members.
template <class Protocol>
class broadcast_state {
 public:
  using context = broadcaster_context<Protocol>;

  explicit broadcast_state(std::string name) : name_(std::move(name)) {}

  void set_actors(context& ctx, const listing<Protocol>& found) {
    actors_.clear();
    for (const actor_ref<Protocol>& each : found) {
      const actor_path path = each.path();
      const std::string_view node = path.view().substr(0, path.view().find('/'));
      actors_.insert_or_assign(node.empty() ? node_of(ctx.system()).address() : std::string(node),
                               each);
    }
    for (const auto& [number, each] : requests_) {
      send(ctx, each);
    }
  }
  void tell(context& ctx, const broadcast_tell<Protocol>& message) {
    std::set<std::string> unknown = members_up(ctx);
    for (const auto& [member, actor] : actors_) {
      unknown.erase(member);
      message.send(actor);
    }
    if (!unknown.empty()) {
      begin(ctx, std::make_shared<waiting_tell<Protocol>>(message), std::move(unknown));
    }
  }
  void start(context& ctx, const shared_request<Protocol>& request) {
    begin(ctx, request, members_up(ctx));
  }
  void set_timeout(context& ctx, const shared_request<Protocol>& request, duration timeout) {
    if (requests_.contains(request->number)) {
      ctx.timers().once(std::to_string(request->number), broadcast_expired<Protocol>{request},
                        timeout);
    }
  }
  void remove(context& ctx, const std::string& member) {
    for (const auto& [number, each] : std::map(requests_)) {
      if (each->unasked.erase(member) != 0) {
        each->set_missing(member, "it was removed from the cluster");
      }
      finish_if_complete(ctx, each);
    }
  }
  void finish_if_complete(context& ctx, const shared_request<Protocol>& request) {
    if (request->unasked.empty() && request->asked.empty() &&
        requests_.erase(request->number) != 0) {
      ctx.timers().cancel(std::to_string(request->number));
      request->finish();
    }
  }
  void expire(const shared_request<Protocol>& request) {
    if (requests_.erase(request->number) != 0) {
      for (const std::string& member : request->unasked) {
        request->set_missing(member, "it has no actor '" + name_ + "'");
      }
      for (const std::string& member : request->asked) {
        request->set_missing(member, "it has not replied in time");
      }
      request->finish();
    }
  }

 private:
  [[nodiscard]] static std::set<std::string> members_up(context& ctx) {
    const clustered_actor_system& node = node_of(ctx.system());
    std::set<std::string> addresses;
    for (const cluster_member& each : node.members()) {
      if (each.status == member_status::up) {
        addresses.insert(each.address);
      }
    }
    if (addresses.empty()) {  // this node belongs to no cluster
      addresses.insert(node.address());
    }
    return addresses;
  }
  void begin(context& ctx, const shared_request<Protocol>& request, std::set<std::string> members) {
    request->unasked = std::move(members);
    request->number = ++last_number_;
    requests_.emplace(request->number, request);
    set_timeout(ctx, request, ask_timeout);
    send(ctx, request);
  }
  void send(context& ctx, const shared_request<Protocol>& request) {
    for (const auto& [member, actor] : actors_) {
      if (request->unasked.erase(member) != 0) {
        request->asked.insert(member);
        request->send(ctx, member, actor, request);
      }
    }
  }

  std::string name_;
  std::map<std::string, actor_ref<Protocol>> actors_;  // by member
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, shared_request<Protocol>> requests_;
};

template <class Protocol>
[[nodiscard]] behavior<broadcaster<Protocol>> broadcaster_of(const std::string& name,
                                                             const service_key<Protocol>& key,
                                                             const actor_ref<Protocol>& local) {
  using state = broadcast_state<Protocol>;
  using context = broadcaster_context<Protocol>;
  return behaviors::setup<broadcaster<Protocol>>([name, key, local](context& own) {
    receptionist(own.system()).subscribe(key, own.self());
    own.system().event_stream().template subscribe<member_removed>(own.self());
    own.watch_with(local, local_actor_ended{});
    return behaviors::with_state<broadcaster<Protocol>>(
        state(name),
        [](context& ctx, state& broadcasts, const listing<Protocol>& found) {
          broadcasts.set_actors(ctx, found);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const member_removed& event) {
          broadcasts.remove(ctx, event.member.address);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_tell<Protocol>& m) {
          broadcasts.tell(ctx, m);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_start<Protocol>& m) {
          broadcasts.start(ctx, m.request);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_progress<Protocol>& m) {
          broadcasts.finish_if_complete(ctx, m.request);
          return behaviors::same;
        },
        [](context& ctx, state& broadcasts, const broadcast_timeout<Protocol>& m) {
          broadcasts.set_timeout(ctx, m.request, m.timeout);
          return behaviors::same;
        },
        [](state& broadcasts, const broadcast_expired<Protocol>& m) {
          broadcasts.expire(m.request);
          return behaviors::same;
        },
        [](local_actor_ended) { return behaviors::stopped; });
  });
}

}  // namespace casty::detail
