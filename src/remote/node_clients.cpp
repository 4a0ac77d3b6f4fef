// The end of clients on a member, and the limit of requests on a client.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::remote {

namespace {

constexpr duration client_scan_interval = duration::seconds(1);
// A client gives up a member after 10 s. Until then, it may continue where it was interrupted.
constexpr duration client_reconnect_time = duration::seconds(15);
// A search for asks that have timed out visits all of them, so a slow one pauses for longer.
constexpr duration request_scan_interval = duration::milliseconds(100);

}  // namespace

void node::note_client(const std::string& address) {
  clients_.try_emplace(address, known_client{transport_.now()});
  if (erasing_clients_ == nullptr) {
    erasing_clients_ = transport_.after(client_scan_interval, [this] { erase_gone_clients(); });
  }
}

void node::erase_gone_clients() {
  const duration absence_max = client_session_timeout_ + client_reconnect_time;
  std::vector<std::string> gone;
  for (const auto& [address, client] : clients_) {
    const std::optional<duration> absence = endpoint_.absence_of(address);
    if (absence && (client.has_terminated ||
                    std::min(*absence, transport_.now() - client.noted_at) >= absence_max)) {
      gone.push_back(address);
    }
  }
  for (const std::string& address : gone) {
    endpoint_.erase(address);
    clients_.erase(address);
    unreachable_.erase(address);
    detail::note_unreachable(address, {});
  }
  if (!gone.empty()) {
    erase_gone_peers();
  }
  erasing_clients_ = clients_.empty()
                         ? nullptr
                         : transport_.after(client_scan_interval, [this] { erase_gone_clients(); });
}

bool node::take_permits(byte_view message) {
  const byte_view asks = split_asks(message);
  if (asks.empty()) {
    return true;
  }
  std::vector<pending_ask> expired;  // destroyed without the lock
  const std::lock_guard lock(mutex_);
  for_each_ask(asks, [this](std::uint64_t number) {
    if (pending_ask* const ask = pending_asks_.find(number)) {
      ask->permit = request_permits_;
    }
  });
  const auto fits = [this] { return request_permits_.use_count() - 1 <= requests_max_; };
  if (!fits() && system()->now() >= expires_requests_at_) {
    const duration now = system()->now();
    expired = take_expired_asks(now);
    expires_requests_at_ = now + request_scan_interval + pause_after_search(now);
    for (pending_ask& each : expired) {
      each.permit.reset();
    }
  }
  return fits();
}

}  // namespace casty::remote
