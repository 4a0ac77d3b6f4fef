#include "remote/refusal_log.hpp"

#include <cstddef>

namespace casty::remote {

namespace {

constexpr std::size_t text_bytes_max = 100;
constexpr duration report_interval = duration::seconds(1);

// Does not cut within a character of UTF-8.
std::string_view shortened(std::string_view text) noexcept {
  std::size_t length = text_bytes_max;
  if (text.size() <= length) {
    return text;
  }
  while (length > 0 && (static_cast<unsigned char>(text[length]) & 0xC0U) == 0x80U) {
    --length;
  }
  return text.substr(0, length);
}

}  // namespace

void refusal_log::add(std::string_view address, std::string_view reason, bool is_broken) {
  ++total_;
  if (timer_ != nullptr) {
    are_all_broken_ = is_broken && (count_ == 0 || are_all_broken_);
    ++count_;
    address_ = shortened(address);
    reason_ = shortened(reason);
    return;
  }
  log_.warning(is_broken ? "a connection has ended in its handshake" : "a node was refused",
               {{"address", shortened(address)}, {"reason", shortened(reason)}});
  timer_ = transport_.after(report_interval, [this] { report(); });
}

void refusal_log::report() {
  timer_.reset();
  if (count_ == 0) {
    return;
  }
  log_.warning(are_all_broken_ ? "more connections have ended in their handshakes"
                               : "more nodes were refused",
               {{"count", count_}, {"last_address", address_}, {"last_reason", reason_}});
  count_ = 0;
  timer_ = transport_.after(report_interval, [this] { report(); });
}

}  // namespace casty::remote
