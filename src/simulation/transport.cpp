#include "simulation/transport.hpp"

#include <utility>

#include "net/transport/host_and_port.hpp"
#include "net/transport/name_resolver.hpp"

namespace casty::simulation {

namespace {

class ending final : public net::operation {
 public:
  explicit ending(std::function<void()> end) : end_(std::move(end)) {}
  ~ending() override { end_(); }

 private:
  std::function<void()> end_;
};

}  // namespace

std::unique_ptr<net::operation> simulated_transport::listen(
    const std::string& address, std::function<void(std::unique_ptr<net::stream>)> called) {
  (void)net::parts_of(address);
  fabric_.listen(address, process_, std::move(called));
  listens_at_.push_back(address);
  return std::make_unique<ending>([this, address] {
    if (!has_ended_) {  // another process may listen there by now
      std::erase(listens_at_, address);
      fabric_.end_listening(address);
    }
  });
}

std::unique_ptr<net::operation> simulated_transport::connect(
    const std::string& address,
    std::function<void(std::unique_ptr<net::stream>, std::string_view)> done) {
  (void)net::parts_of(address);
  auto held = std::make_shared<fabric::caller>(std::move(done));
  if (!has_ended_) {
    fabric_.connect(address_, address, process_, held);
  }
  return std::make_unique<ending>([held] {});
}

std::unique_ptr<net::operation> simulated_transport::resolve(const std::string& address,
                                                             net::resolved_addresses done) {
  (void)net::parts_of(address);
  const std::vector<std::string>* const known = fabric_.addresses_of(address);
  if (known == nullptr) {
    return after({}, [address, done = std::move(done)] { done({address}, {}); });
  }
  return after(known->empty() ? net::name_reply_timeout : duration(),
               [addresses = *known, done = std::move(done)] {
                 done(addresses, addresses.empty() ? net::no_name_reply : std::string_view());
               });
}

std::unique_ptr<net::operation> simulated_transport::after(duration span,
                                                           std::function<void()> then) {
  auto held = std::make_shared<std::function<void()>>(std::move(then));
  if (!has_ended_) {
    const duration time = time_ == nullptr ? fabric_.simulated_world().now() + span
                                           : time_->in_world(time_->now() + span);
    fabric_.simulated_world().at(
        time,
        [waits = std::weak_ptr(held)] {
          if (const auto due = waits.lock()) {
            (*due)();
          }
        },
        process_);
  }
  return std::make_unique<ending>([held] {});
}

void simulated_transport::post(std::function<void()> task) {
  if (has_ended_) {
    return;
  }
  calls_->push_back(std::move(task));
  fabric_.simulated_world().post(
      [waiting = std::weak_ptr(calls_)] {
        if (const auto left = waiting.lock(); left != nullptr && !left->empty()) {
          const std::function<void()> next = std::move(left->front());
          left->pop_front();
          next();
        }
      },
      process_);
}

duration simulated_transport::now() const {
  return time_ == nullptr ? fabric_.simulated_world().now() : time_->now();
}

void simulated_transport::end(bool with_machine) {
  for (const std::string& each : listens_at_) {
    fabric_.end_listening(each);
  }
  has_ended_ = true;
  calls_->clear();
  if (with_machine) {
    fabric_.unplug(address_);
  } else {
    fabric_.end_process(address_);
  }
}

}  // namespace casty::simulation
