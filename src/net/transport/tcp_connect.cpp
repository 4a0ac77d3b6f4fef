#include "net/transport/tcp_connect.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <list>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "net/transport/ip_address.hpp"
#include "os/new_socket.hpp"

namespace casty::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// The recommended value of RFC 8305, section 5.
constexpr std::chrono::milliseconds next_attempt_after{250};
// A peer can choose a name with any number of silent addresses.
constexpr std::size_t sockets_max = 3;

std::vector<tcp::endpoint> endpoints_of(const std::vector<std::string>& addresses) {
  std::vector<tcp::endpoint> endpoints;
  std::ranges::transform(addresses, std::back_inserter(endpoints), endpoint_of);
  return endpoints;
}

// Exists until the last callback of its sockets has run.
class race final : public std::enable_shared_from_this<race> {
 public:
  race(asio::io_context& context, const std::vector<std::string>& addresses, connected_socket done)
      : context_(context),
        timer_(context),
        to_(endpoints_of(alternate_families(addresses))),
        done_(std::move(done)) {}

  void begin_next() {
    if (done_ == nullptr || next_ == to_.size()) {
      return;
    }
    if (attempts_.size() == sockets_max) {
      error_code ignored;
      std::next(attempts_.begin())->close(ignored);  // its failure begins the next attempt
      return;
    }
    const tcp::endpoint& to = to_[next_++];
    const auto attempt = attempts_.emplace(attempts_.end(), context_);
    const auto ended = [self = shared_from_this(), attempt](const error_code& failed) {
      self->end(attempt, failed || attempt->is_open() ? failed : asio::error::operation_aborted);
    };
    error_code failed;
    os::open_socket(*attempt, to.protocol(), failed);
    if (failed) {
      asio::post(context_, [ended, failed] { ended(failed); });
      return;
    }
    attempt->async_connect(to, ended);
    timer_.expires_after(next_attempt_after);
    timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
      if (!cancelled) {
        self->begin_next();
      }
    });
  }

  void cancel() {
    done_ = nullptr;
    timer_.cancel();
    for (tcp::socket& each : attempts_) {
      error_code ignored;
      each.close(ignored);
    }
  }

 private:
  void end(std::list<tcp::socket>::iterator attempt, const error_code& failed) {
    if (done_ == nullptr) {
      return;
    }
    tcp::socket socket = std::move(*attempt);
    attempts_.erase(attempt);
    if (!failed || (attempts_.empty() && next_ == to_.size())) {
      const connected_socket done = std::exchange(done_, nullptr);
      cancel();
      done(std::move(socket), failed);
      return;
    }
    begin_next();
  }

  asio::io_context& context_;
  asio::steady_timer timer_;
  std::vector<tcp::endpoint> to_;
  std::size_t next_ = 0;
  std::list<tcp::socket> attempts_;
  connected_socket done_;
};

}  // namespace

std::vector<std::string> alternate_families(std::vector<std::string> addresses) {
  const auto is_v6 = [](const std::string& address) { return address.front() == '['; };
  for (std::size_t at = 1; at < addresses.size(); ++at) {
    const auto rest = addresses.begin() + static_cast<std::ptrdiff_t>(at);
    const auto other = std::find_if(rest, addresses.end(), [&](const std::string& each) {
      return is_v6(each) != is_v6(addresses[at - 1]);
    });
    if (other != addresses.end()) {
      std::rotate(rest, other, other + 1);
    }
  }
  return addresses;
}

std::unique_ptr<operation> connect_to_any(asio::io_context& context,
                                          const std::vector<std::string>& addresses,
                                          connected_socket done) {
  struct held_race final : operation {
    explicit held_race(std::shared_ptr<race> made) : race_(std::move(made)) {}
    ~held_race() override { race_->cancel(); }
    std::shared_ptr<race> race_;
  };
  auto made = std::make_shared<race>(context, addresses, std::move(done));
  made->begin_next();
  return std::make_unique<held_race>(std::move(made));
}

}  // namespace casty::net
