/// @file
/// A transport and a stream that forward all calls to another one. Tests override the functions
/// that should behave differently.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/transport/transport.hpp"

namespace support {

class passing_network : public casty::net::transport {
 public:
  explicit passing_network(casty::net::transport& below) : below_(below) {}

  std::unique_ptr<casty::net::operation> listen(
      const std::string& address,
      std::function<void(std::unique_ptr<casty::net::stream>)> called) override {
    return below_.listen(
        address, [this, called = std::move(called)](auto made) { called(over(std::move(made))); });
  }
  std::unique_ptr<casty::net::operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<casty::net::stream>, std::string_view)> done) override {
    return below_.connect(address, [this, done = std::move(done)](auto made, auto reason) {
      done(made == nullptr ? nullptr : over(std::move(made)), reason);
    });
  }
  std::unique_ptr<casty::net::operation> resolve(const std::string& address,
                                                 casty::net::resolved_addresses done) override {
    return below_.resolve(address, std::move(done));
  }
  std::unique_ptr<casty::net::operation> after(casty::duration span,
                                               std::function<void()> then) override {
    return below_.after(span, std::move(then));
  }
  void post(std::function<void()> task) override { below_.post(std::move(task)); }
  [[nodiscard]] casty::duration now() const override { return below_.now(); }
  [[nodiscard]] casty::duration boot_time() const override { return below_.boot_time(); }
  [[nodiscard]] casty::duration recent_boot_time() const override {
    return below_.recent_boot_time();
  }
  [[nodiscard]] std::uint64_t random() override { return below_.random(); }

 private:
  /// Returns the stream that replaces `below`.
  virtual std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) {
    return below;
  }

  casty::net::transport& below_;
};

class passing_stream : public casty::net::stream, protected casty::net::stream_events {
 public:
  explicit passing_stream(std::unique_ptr<casty::net::stream> below) : below_(std::move(below)) {}

  void start(casty::net::stream_events& events) override {
    events_ = &events;
    below_->start(*this);
  }
  void write(casty::byte_view bytes) override {
    if (below_ != nullptr) {
      below_->write(bytes);
    }
  }
  [[nodiscard]] bool is_named(const std::string& host) const override {
    return below_ == nullptr || below_->is_named(host);
  }
  [[nodiscard]] std::string source() const override {
    return below_ == nullptr ? std::string() : below_->source();
  }
  [[nodiscard]] bool has_received() const override {
    return below_ != nullptr && below_->has_received();
  }

 protected:
  void received(casty::byte_view bytes) override { events_->received(bytes); }
  void drained() override { events_->drained(); }
  void closed(std::string_view reason) override {
    if (events_ != nullptr) {
      std::exchange(events_, nullptr)->closed(reason);
    }
  }
  void end_below() { below_.reset(); }

 private:
  std::unique_ptr<casty::net::stream> below_;
  casty::net::stream_events* events_ = nullptr;
};

}  // namespace support
