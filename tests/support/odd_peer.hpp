/// @file
/// A peer that completes the handshake correctly, and then sends arbitrary bytes.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "net/peer/frame.hpp"
#include "net/peer/handshake.hpp"
#include "net/transport/transport.hpp"

namespace support {

/// Can connect or accept.
class odd_peer final : public casty::net::stream_events {
 public:
  odd_peer(const casty::net::node_credentials& terms, bool calls, std::string then)
      : credentials_(terms), then_(std::move(then)) {
    if (calls) {
      calling_.emplace(credentials_, casty::net::lane::user, 1, casty::net::nonce{1, 2, 3});
    } else {
      called_.emplace(credentials_, casty::net::nonce{3, 2, 1});
    }
  }
  void take(std::unique_ptr<casty::net::stream> line) {
    if (line == nullptr || line_ != nullptr) {
      return;
    }
    line_ = std::move(line);
    line_->start(*this);
    if (calling_) {
      calling_->start(output_);
    }
    flush();
  }
  void send(casty::byte_view bytes) {
    output_.append(bytes.data(), bytes.size());
    flush();
  }
  [[nodiscard]] bool has_met() const { return has_met_; }

 private:
  void received(casty::byte_view bytes) override {
    if (has_met_) {
      return;
    }
    reader_.feed(bytes);
    while (const auto got = reader_.next()) {
      if (calling_ ? !calling_->take(*got, output_) : !called_->take(*got, output_)) {
        continue;
      }
      has_met_ = true;
      if (called_) {
        called_->welcome(0, output_);
      }
      output_.append(then_.data(), then_.size());
      break;
    }
    flush();
  }
  void drained() override {
    is_writing_ = false;
    flush();
  }
  void closed(std::string_view) override {}
  void flush() {
    if (!is_writing_ && output_.size() != 0) {
      is_writing_ = true;
      std::swap(output_, writing_);
      output_.clear();
      line_->write(writing_.view());
    }
  }

  casty::net::node_credentials credentials_;  // the handshake keeps a reference
  std::string then_;
  std::optional<casty::net::dialer> calling_;
  std::optional<casty::net::acceptor> called_;
  casty::net::frame_reader reader_;
  casty::wire::byte_buffer output_;
  casty::wire::byte_buffer writing_;
  std::unique_ptr<casty::net::stream> line_;
  bool has_met_ = false;
  bool is_writing_ = false;
};

}  // namespace support
