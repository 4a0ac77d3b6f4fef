#include "consensus/etcd/endpoint_list.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/asio/error.hpp>

#include "casty/core/error.hpp"
#include "core/containers.hpp"

namespace casty::consensus {

namespace {

// Small beside the leases, which run out while a node connects.
constexpr duration fresh_address_timeout = duration::milliseconds(50);
// Longer than an election of etcd. During one, the other servers fail, too, but recover first.
constexpr duration silent_server_pause = duration::seconds(3);

// Such an address may belong to another machine by now.
bool is_deleted_name(std::string_view reason) {
  return reason.ends_with(make_error_code(boost::asio::error::host_not_found).message());
}

}  // namespace

endpoint_list::endpoint_list(const std::vector<std::string>& urls, net::name_lookup look_up)
    : transport_({}, {.look_up = std::move(look_up)}) {
  entries_.reserve(urls.size());
  for (const std::string& each : urls) {
    entries_.push_back({.url = http_endpoint::parse(each)});
  }
}

void endpoint_list::look_up(entry& endpoint) {
  endpoint.reason = net::no_name_reply;
  endpoint.lookup = transport_.resolve(
      endpoint.url.authority,
      [this, &endpoint](const std::vector<std::string>& found, std::string_view reason) {
        if (reason == net::no_name_reply) {
          look_up(endpoint);  // joins the running lookup, which the system ends
          return;
        }
        if (!found.empty() || is_deleted_name(reason)) {
          endpoint.addresses = found;
          std::erase_if(endpoint.avoided_addresses, [&](const auto& each) {
            return std::ranges::find(found, each.first) == found.end();
          });
        }
        endpoint.reason = reason;
        endpoint.lookup.reset();
      });
}

void endpoint_list::poll() {
  if (std::ranges::any_of(entries_, [](const entry& each) { return each.lookup != nullptr; })) {
    transport_.run_for(duration::milliseconds(1));
  }
}

void endpoint_list::await_any(duration timeout) {
  for (entry& each : entries_) {
    look_up(each);
  }
  const duration deadline = transport_.now() + timeout;
  while (transport_.now() < deadline &&
         std::ranges::all_of(entries_, [](const entry& each) { return each.addresses.empty(); }) &&
         std::ranges::any_of(entries_, [](const entry& each) { return each.lookup != nullptr; })) {
    poll();
  }
}

std::size_t endpoint_list::servers() const noexcept {
  std::size_t count = 0;
  for (const entry& each : entries_) {
    count += std::max<std::size_t>(each.addresses.size(), 1);
  }
  return count;
}

std::vector<std::string> endpoint_list::addresses(duration timeout) {
  entry& endpoint = entries_[current_];
  look_up(endpoint);
  const duration deadline =
      transport_.now() + (endpoint.addresses.empty() ? timeout : fresh_address_timeout);
  while (endpoint.lookup != nullptr && transport_.now() < deadline) {
    poll();
  }
  if (endpoint.addresses.empty()) {
    throw error(errc::unavailable, endpoint.reason);
  }
  std::multimap<duration, std::string> ranked;
  for (const std::string& each : endpoint.addresses) {
    ranked.emplace(endpoint.avoided_addresses[each], each);
  }
  return transformed(ranked, [](const auto& each) { return each.second; });
}

void endpoint_list::failed(const std::string& address, bool is_silent) {
  entry& endpoint = entries_[current_];
  endpoint.avoided_until = transport_.now() + (is_silent ? silent_server_pause : duration());
  endpoint.avoided_addresses[address] = endpoint.avoided_until;
  current_ = static_cast<std::size_t>(
      std::ranges::min_element(entries_, {}, &entry::avoided_until) - entries_.begin());
}

}  // namespace casty::consensus
