#include "net/transport/name_resolver.hpp"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <iterator>
#include <mutex>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "net/transport/host_and_port.hpp"
#include "net/transport/ip_address.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::net {

namespace {

using boost::asio::ip::tcp;

// A late reply serves the next attempt, which follows within 1.5 s. Without this, a name whose
// first name server is down would fail each time, because the second one is asked after 5 s.
constexpr duration reply_lifetime = duration::seconds(2);
// Each may have a thread, for as long as the system waits for name servers.
constexpr std::size_t names_max = 128;
// The most names that are remembered because they were found before.
constexpr std::size_t found_names_max = 10'000;
constexpr std::size_t found_addresses_max = 64;  // per name

std::vector<std::string> look_up(const std::string& address, tcp::resolver::flags flags,
                                 boost::system::error_code& failed) {
  const host_and_port parts = parts_of(address);
  boost::asio::io_context context;
  tcp::resolver names(context);
  std::vector<std::string> found;
  for (const auto& each : names.resolve(parts.host, parts.port, flags, failed)) {
    found.push_back(text_of(each.endpoint()));
  }
  return found;
}

}  // namespace

std::vector<std::string> look_up_name(const std::string& address) {
  boost::system::error_code failed;
  std::vector<std::string> found = look_up(address, {}, failed);
  if (failed) {
    throw std::runtime_error("name lookup failed: " + failed.message());
  }
  return found;
}

struct name_resolver::request {
  resolved_addresses done;
  std::unique_ptr<operation> timer = nullptr;

  void end(const reply& resolution) {
    timer.reset();
    if (const resolved_addresses call = std::exchange(done, nullptr)) {
      call(resolution.addresses, resolution.reason);
    }
  }
};

struct name_resolver::owner_link {
  std::mutex mutex;
  name_resolver* owner = nullptr;
};

name_resolver::name_resolver(transport& transport, name_lookup look_up)
    : transport_(transport), look_up_(std::move(look_up)), link_(std::make_shared<owner_link>()) {
  link_->owner = this;
}

name_resolver::~name_resolver() {
  const std::lock_guard lock(link_->mutex);
  link_->owner = nullptr;
}

std::unique_ptr<operation> name_resolver::resolve(const std::string& address,
                                                  resolved_addresses done) {
  struct held_request final : operation {
    explicit held_request(std::shared_ptr<request> made) : made_(std::move(made)) {}
    ~held_request() override { made_->done = nullptr; }
    std::shared_ptr<request> made_;
  };
  const auto made = std::make_shared<request>(request{std::move(done)});
  const auto end_soon = [&](reply resolution) {
    made->timer =
        transport_.after({}, [waiting = std::weak_ptr(made), resolution = std::move(resolution)] {
          if (const auto still = waiting.lock()) {
            still->end(resolution);
          }
        });
  };
  boost::system::error_code is_name;
  reply numeric{look_up(address, tcp::resolver::numeric_host, is_name)};
  if (!is_name) {
    end_soon(std::move(numeric));
    return std::make_unique<held_request>(made);
  }

  const duration now = transport_.now();
  std::erase_if(names_, [now](const auto& each) {
    return !each.second.is_running && now - each.second.replied_at >= reply_lifetime;
  });
  const auto known = names_.find(address);
  if (known != names_.end() && !known->second.is_running) {
    end_soon(known->second.last);
    return std::make_unique<held_request>(made);
  }
  if (known == names_.end() && !start(address)) {
    const auto earlier = found_.find(address);
    end_soon(earlier != found_.end() ? earlier->second
                                     : reply{{}, "too many names wait for a name server"});
    return std::make_unique<held_request>(made);
  }
  names_[address].requests.push_back(made);
  made->timer = transport_.after(name_reply_timeout, [waiting = std::weak_ptr(made)] {
    if (const auto still = waiting.lock()) {
      still->end({{}, std::string(no_name_reply)});
    }
  });
  return std::make_unique<held_request>(made);
}

// A peer can make this node look up names that nobody knows. Names that were found before may
// exceed the limit, so this does not keep the node from its other peers.
//
// The lock keeps the owner alive while the thread posts the reply.
bool name_resolver::start(const std::string& address) {
  if (names_.size() >= names_max) {
    std::erase_if(names_, [](const auto& each) { return !each.second.is_running; });
  }
  if (names_.size() >= (found_.contains(address) ? 2 * names_max : names_max)) {
    return false;
  }
  const auto work = [link = link_, look_up = look_up_, address] {
    detail::name_this_thread("casty-resolver");
    reply resolution;
    try {
      resolution.addresses = look_up(address);
    } catch (const std::exception& failed) {
      resolution.reason = failed.what();
    }
    const std::lock_guard lock(link->mutex);
    if (link->owner != nullptr) {
      link->owner->transport_.post([link, address, resolution] {
        if (link->owner != nullptr) {  // it ends on this thread
          link->owner->replied(address, resolution);
        }
      });
    }
  };
  try {
    std::thread(work).detach();
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

void name_resolver::replied(const std::string& address, reply resolution) {
  known_name& name = names_.at(address);
  const auto requests = std::exchange(name.requests, {});
  if (resolution.addresses.empty()) {
    names_.erase(address);
  } else {
    name = {.last = resolution, .replied_at = transport_.now(), .is_running = false};
    if (found_.size() < found_names_max || found_.contains(address)) {
      std::vector<std::string>& remembered = found_[address].addresses;
      remembered.clear();
      std::copy_n(resolution.addresses.begin(),
                  std::min(resolution.addresses.size(), found_addresses_max),
                  std::back_inserter(remembered));
    }
  }
  for (const auto& each : requests) {
    if (const auto waiting = each.lock()) {
      waiting->end(resolution);
    }
  }
}

}  // namespace casty::net
