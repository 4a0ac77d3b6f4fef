#include "cluster/services/shared_services.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "casty/core/error.hpp"
#include "casty/remote/detail/remote_node.hpp"
#include "casty/wire/bytes.hpp"
#include "casty/wire/schema.hpp"
#include "cluster/services/protocols.hpp"

namespace casty::cluster {

namespace {

// A key has three lines: this one, the name of the protocol, and the name of the service.
constexpr std::string_view key_prefix = "service\n";

// Reading them would create their proxies.
void skip_refs(wire::byte_reader& reader) {
  for (std::size_t left = reader.read_count(); left != 0; --left) {
    reader.skip(reader.read_count());    // the address of the node
    reader.skip(sizeof(std::uint64_t));  // its incarnation
    (void)reader.read_varint();          // the number of the actor
    reader.skip(reader.read_count());    // its path
  }
}

}  // namespace

shared_services::shared_services(actor_system& system, wire::ref_codec& refs, std::string address,
                                 write_record write)
    : system_(system), refs_(refs), address_(std::move(address)), write_(std::move(write)) {
  detail::share_services(detail::services_of(system_), *this);
}

// A value contains the fingerprints of the protocol's messages, the refs, and the hashes of the
// messages' names.
void shared_services::share(std::string_view name, const void* protocol,
                            const std::vector<detail::actor_handle>& actors) {
  const wire::protocol_descriptor* const descriptor = detail::description_of(protocol);
  if (descriptor == nullptr) {
    system_.log().info(
        "a service is not shared with other nodes: its messages cannot be sent, or no file that "
        "creates such a key includes casty/cluster.hpp",
        {{"service", name}});
    return;
  }
  std::string key(key_prefix);
  key.append(descriptor->name).append("\n").append(name);
  if (actors.empty()) {
    return write_(std::move(key), std::nullopt);
  }
  wire::byte_buffer value;
  value.append_varint(descriptor->count);
  for (unsigned at = 0; at < descriptor->count; ++at) {
    value.append_number(descriptor->messages[at].fingerprint);
  }
  value.append_varint(actors.size());
  for (const detail::actor_handle& each : actors) {
    refs_.write_ref(value, each, *descriptor);
  }
  for (unsigned at = 0; at < descriptor->count; ++at) {
    value.append_number(wire::fingerprint_of_text(descriptor->messages[at].name));
  }
  const byte_view bytes = value.view();
  write_(std::move(key), std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

std::vector<detail::actor_handle> shared_services::resolve(const void* protocol,
                                                           const std::string& encoded) {
  std::vector<detail::actor_handle> actors;
  try {
    wire::byte_reader reader(std::as_bytes(std::span(encoded)));
    for (std::size_t left = reader.read_count(); left != 0; --left) {
      (void)reader.read_number<std::uint64_t>();
    }
    for (std::size_t left = reader.read_count(); left != 0; --left) {
      actors.push_back(refs_.read_ref(reader, *detail::description_of(protocol)));
    }
  } catch (const error& failed) {
    system_.log().warning("some services of a member cannot be used", {{"reason", failed.what()}});
  }
  return actors;
}

void shared_services::record_changed(member_id member, const std::string& key,
                                     const std::string* value) {
  if (!key.starts_with(key_prefix)) {
    return;
  }
  const std::string_view service = std::string_view(key).substr(key_prefix.size());
  const std::size_t end = service.find('\n');
  const known_protocol found = find_protocol(service.substr(0, end));
  if (end == std::string_view::npos || found.descriptor == nullptr) {
    return;  // no actor of this program can ask for it
  }
  const std::string_view name = service.substr(end + 1);
  const bool is_listed = value != nullptr && is_usable(member, name, *value, *found.descriptor);
  if (is_listed) {
    known_.emplace(member, key);
  } else if (known_.erase({member, key}) == 0) {
    return;
  }
  try {
    detail::set_remote_services(detail::services_of(system_), name, found.key, member,
                                is_listed ? *value : std::string());
  } catch (const error&) {
    // The system has terminated.
  }
}

// One message with the same schema or name is enough. A message that does not fit is refused when
// it is sent.
bool shared_services::is_usable(member_id member, std::string_view name, const std::string& value,
                                const wire::protocol_descriptor& descriptor) {
  std::string reason = "none of its messages has the same schema on both nodes";
  const std::span messages(descriptor.messages, descriptor.count);
  try {
    wire::byte_reader reader(std::as_bytes(std::span(value)));
    for (std::size_t left = reader.read_count(); left != 0; --left) {
      if (std::ranges::count(messages, reader.read_number<std::uint64_t>(),
                             &wire::message_descriptor::fingerprint) != 0) {
        return true;
      }
    }
    skip_refs(reader);
    while (reader.left() != 0) {
      const auto hash = reader.read_number<std::uint64_t>();
      if (std::ranges::any_of(messages, [&](const wire::message_descriptor& each) {
            return !each.is_exact && wire::fingerprint_of_text(each.name) == hash;
          })) {
        return true;
      }
    }
  } catch (const error& failed) {
    reason = failed.what();
  }
  system_.log().warning("a service of another member cannot be used",
                        {{"member", member}, {"service", name}, {"reason", reason}});
  return false;
}

std::vector<std::string> shared_services::keys_of(member_id member) const {
  std::vector<std::string> keys;
  for (auto each = known_.lower_bound({member, ""}); each != known_.end() && each->first == member;
       ++each) {
    keys.push_back(each->second);
  }
  return keys;
}

void shared_services::member_ended(const member_ending& ending) {
  if (ending.is_terminating) {
    return;  // the actors of this node use the services until they stop
  }
  for (const auto& [member, key] : std::set(known_)) {
    record_changed(member, key, nullptr);
  }
}

}  // namespace casty::cluster
