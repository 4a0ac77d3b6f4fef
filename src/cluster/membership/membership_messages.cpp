#include "cluster/membership/membership_messages.hpp"

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace casty::cluster {

std::vector<std::byte> encode(const membership_message& message) {
  wire::byte_buffer buffer;
  wire::encode(buffer, message);
  const byte_view bytes = buffer.view();
  return {bytes.begin(), bytes.end()};
}

membership_message decode_message(byte_view bytes) {
  auto message = wire::decode<membership_message>(bytes);
  const auto* const forming = std::get_if<formation_message>(&message.content);
  if (forming != nullptr && !is_valid(forming->settings.timing)) {
    throw error(errc::corrupt, "a node proposes a cluster with invalid timeouts");
  }
  return message;
}

}  // namespace casty::cluster
