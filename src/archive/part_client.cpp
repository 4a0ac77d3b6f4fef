#include "archive/part_client.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <numeric>

#include "core/containers.hpp"
#include "core/reject_if.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/storage/journal_calls.hpp"

namespace casty::archive {

namespace {

using sharding::part_traffic;

constexpr duration retry_pause = duration::milliseconds(100);
constexpr duration lookup_timeout = duration::seconds(3);

struct survey_reply {
  journal_status status = {};
  cluster::placed_types types = {};
  cluster::unused_types unused = {};
};

part_reply failure_of_ask(errc failure) {
  if (failure == errc::too_large) {
    return {static_cast<std::uint8_t>(failure),
            "a stored value is too large for a message; run the command on that node"};
  }
  return unavailable_part("no reply (" + std::string(to_string(failure)) + ")");
}

}  // namespace

part_client::part_client(detail::cell* self, duration timeout)
    : self_(self),
      timeout_(timeout),
      node_(&node_of(detail::facade_of(self))),
      services_(&detail::cluster_services_of(*node_)) {}

duration part_client::now() const noexcept { return detail::system_of(self_)->now(); }

std::uint64_t part_client::random_id() const {
  return detail::system_of(self_)->platform.random->next() | 1U;
}

task<void> part_client::pause(duration span) const {
  auto sleeping = detail::sleeping(self_, span);
  co_await sleeping;
}

task<void> part_client::survey() {
  auto asking =
      sharding::checked_call<survey_reply>(self_, [this](const reply_to<survey_reply>& done) {
        services_->shards.survey([done, dormant = services_->dormant](cluster::placed_types types) {
          done.tell({.types = std::move(types),
                     .unused = dormant == nullptr ? cluster::unused_types() : dormant->list()});
        });
      });
  survey_reply reply = co_await asking;
  places_ = std::move(reply.types);
  unused_ = std::move(reply.unused);
}

std::string part_client::host_of(const part_call& call) const {
  const auto found = places_.find(call.type);
  if (!call.host.empty() || found == places_.end()) {
    return call.host;
  }
  const std::vector<std::string>& hosts = found->second.hosts;
  const std::vector<std::string>& owners = found->second.owners;
  if (call.is_shared && std::ranges::find(hosts, node_->address()) != hosts.end()) {
    return node_->address();
  }
  return call.part < owners.size() ? owners[call.part] : "";
}

std::vector<part_call> part_client::data_calls(part_operation operation,
                                               const std::vector<std::string>& names) const {
  std::vector<part_call> calls;
  for (const auto& [type, placed] : places_) {
    if (sharding::is_data_protocol(placed.protocol) && !placed.hosts.empty()) {
      calls.push_back(
          {.type = type, .is_shared = true, .operation = operation, .values = {.names = names}});
    }
  }
  return calls;
}

task<void> part_client::look_up(std::set<server_key> wanted, duration timeout) {
  std::deque<future<actor_ref<part_traffic>>> lookups;
  for (const server_key& each : wanted) {
    const std::string path = "/user/" + sharding::part_server_name(each.first);
    lookups.push_back(node_->lookup<part_traffic>(path, each.second).within(timeout));
  }
  for (const server_key& each : wanted) {
    auto waiting = std::move(lookups.front()).outcome();
    const result<actor_ref<part_traffic>> found = co_await waiting;
    lookups.pop_front();
    if (found) {
      servers_.emplace(each, *found);
    }
  }
}

task<std::vector<part_reply>> part_client::try_all(std::vector<part_call> calls, duration timeout) {
  std::set<server_key> unknown;
  for (part_call& each : calls) {
    each.host = host_of(each);
    if (!each.host.empty() && !servers_.contains({each.type, each.host})) {
      unknown.emplace(each.type, each.host);
    }
  }
  auto looking = look_up(std::move(unknown), std::min(timeout, lookup_timeout));
  co_await looking;

  actor_context<part_traffic> ctx(self_);
  std::map<const part_call*, pending<part_reply>> asks;
  for (part_call& each : calls) {
    if (const auto server = servers_.find({each.type, each.host}); server != servers_.end()) {
      const auto operation = static_cast<std::uint8_t>(each.operation);
      asks.emplace(&each, ctx.ask<sharding::part_request>(server->second, operation, each.part,
                                                          std::move(each.values))
                              .within(timeout));
    }
  }
  std::vector<part_reply> replies;
  for (const part_call& each : calls) {
    part_reply reply = unavailable_part(each.host.empty() ? "no member runs it" : "no contact");
    if (const auto ask = asks.find(&each); ask != asks.end()) {
      auto waiting = std::move(ask->second).outcome();
      result<part_reply> ended = co_await waiting;
      reply = ended ? std::move(*ended) : failure_of_ask(ended.error());
      if (!ended) {
        servers_.erase({each.type, each.host});
      }
    }
    if (reply.failure != 0) {
      const bool has_shard = !each.is_shared && each.operation >= part_operation::identify;
      reply.detail = (has_shard ? "shard " + std::to_string(each.part) + " of '" : "'") +
                     each.type + (each.host.empty() ? "'" : "' on " + each.host) + ": " +
                     reply.detail;
    }
    replies.push_back(std::move(reply));
  }
  co_return replies;
}

detail::retry_schedule part_client::new_retries() const noexcept {
  return detail::retry_schedule({retry_pause}, now() + timeout_);
}

task<void> part_client::prepare_retry(detail::retry_schedule& retries, part_reply failed) {
  if (errc{failed.failure} != errc::unavailable) {
    throw error(errc{failed.failure}, failed.detail);
  }
  if (retries.has_ended(now())) {
    throw error(errc::unavailable, failed.detail + "; see: casty cluster status");
  }
  auto pausing = pause(retries.next_pause());
  co_await pausing;
  co_await survey();
}

task<std::vector<part_values>> part_client::call_all(std::vector<part_call> calls) {
  std::vector<part_values> results(calls.size());
  std::vector<std::size_t> open(calls.size());
  std::iota(open.begin(), open.end(), 0);
  for (detail::retry_schedule retries = new_retries(); !open.empty();) {
    auto trying = try_all(transformed(open, [&](std::size_t at) { return calls[at]; }));
    std::vector<part_reply> replies = co_await trying;
    part_reply failed;
    auto reply = replies.begin();
    for (const std::size_t at : std::exchange(open, {})) {
      results[at] = std::move(reply->values);
      if (reply->failure != 0) {
        open.push_back(at);
        failed = std::move(*reply);
      }
      ++reply;
    }
    if (!open.empty()) {
      co_await prepare_retry(retries, std::move(failed));
    }
  }
  co_return results;
}

task<part_values> part_client::call(part_call single) {
  std::vector<part_call> calls;
  calls.push_back(std::move(single));
  std::vector<part_values> results = co_await call_all(std::move(calls));
  co_return std::move(results.front());
}

task<sharding::type_description> part_client::describe(std::string type) {
  co_await survey();
  reject_if(!places_.contains(type) && services_->sessions.view()->self != 0,
            "the cluster has no type '" + type + "'; see: casty cluster shards");
  reject_if(unused_.is_dropped(type), "the type '" + type + "' was dropped, so it has no data");
  if (unused_.is_dormant(type)) {
    throw error(errc::unavailable, "no member uses '" + type +
                                       "' any more; unless it was dropped, host it to read it");
  }
  auto refreshing = call({.type = type, .operation = part_operation::refresh});
  (void)co_await refreshing;
  auto asking = call({.type = type, .operation = part_operation::describe});
  const part_values reply = co_await asking;
  co_return sharding::decode_own<sharding::type_description>(sharding::only_value(reply.records));
}

}  // namespace casty::archive
