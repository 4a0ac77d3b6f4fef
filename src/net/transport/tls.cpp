#include "net/transport/tls.hpp"

#include <utility>

#include "casty/core/error.hpp"
#include "net/transport/host_and_port.hpp"
#include "net/transport/tls_context.hpp"
#include "net/transport/tls_stream.hpp"

namespace casty::net {

namespace {

constexpr duration check_interval = duration::seconds(10);

}  // namespace

tls_transport::tls_transport(transport& below, tls_options files, tls_hooks hooks)
    : transport_below_(below),
      context_(std::make_unique<tls_context>(std::move(files), std::move(hooks))) {
  context_->check_expiry();
  check_later();
}

tls_transport::~tls_transport() = default;

void tls_transport::reload() { context_->reload(); }

void tls_transport::check_later() {
  next_check_ = transport_below_.after(check_interval, [this] {
    context_->look_for_changes(true);
    context_->check_expiry();
    check_later();
  });
}

std::unique_ptr<operation> tls_transport::listen(
    const std::string& address, std::function<void(std::unique_ptr<stream>)> called) {
  return transport_below_.listen(
      address, [this, called = std::move(called)](std::unique_ptr<stream> plain) {
        std::unique_ptr<stream> made;
        try {
          made = tls_stream_of_caller(transport_below_, std::move(plain), *context_);
        } catch (const error&) {
          return;  // no memory for another connection
        }
        called(std::move(made));
      });
}

std::unique_ptr<operation> tls_transport::connect(
    const std::string& address,
    std::function<void(std::unique_ptr<stream>, std::string_view cause)> done) {
  std::string host = parts_of(address).host;
  return transport_below_.connect(
      address, [this, host = std::move(host), done = std::move(done)](std::unique_ptr<stream> plain,
                                                                      std::string_view reason) {
        if (plain == nullptr) {
          done(nullptr, reason);
          return;
        }
        std::unique_ptr<stream> made;
        try {
          made = tls_stream_to(host, transport_below_, std::move(plain), *context_);
        } catch (const error& failed) {
          done(nullptr, failed.what());
          return;
        }
        done(std::move(made), "");
      });
}

std::unique_ptr<operation> tls_transport::resolve(const std::string& address,
                                                  resolved_addresses done) {
  return transport_below_.resolve(address, std::move(done));
}

std::unique_ptr<operation> tls_transport::after(duration span, std::function<void()> then) {
  return transport_below_.after(span, std::move(then));
}

void tls_transport::post(std::function<void()> task) { transport_below_.post(std::move(task)); }

duration tls_transport::now() const { return transport_below_.now(); }
duration tls_transport::boot_time() const { return transport_below_.boot_time(); }

duration tls_transport::recent_boot_time() const { return transport_below_.recent_boot_time(); }

std::uint64_t tls_transport::random() { return transport_below_.random(); }

}  // namespace casty::net
