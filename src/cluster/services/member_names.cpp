#include "cluster/services/member_names.hpp"

#include <cstddef>
#include <span>
#include <string_view>

#include "casty/wire/codec.hpp"

namespace casty::cluster {

namespace {

constexpr std::string_view names_key_prefix = "names/";
// All records of a member share 256 KiB. A digest of 8 KiB has about 1,500 names.
constexpr std::size_t digest_bytes_max = 8U << 10U;

}  // namespace

void member_names::publish(const std::string& type,
                           std::shared_ptr<const observe::known_names> names) {
  wire::names_digest digest;
  for (const wire::detail::named_value& each : *names) {
    if (each.label != nullptr && &each != &names->front()) {  // each program has its own snapshots
      wire::add_to_digest(digest, each);
    }
  }
  wire::byte_buffer bytes;
  wire::encode(bytes, digest);
  if (bytes.size() <= digest_bytes_max) {
    host_->write_record(
        std::string(names_key_prefix) + type,
        std::string(reinterpret_cast<const char*>(bytes.view().data()), bytes.size()));
  }
  own_[type] = std::move(names);
  for (const auto& [key, other] : others_) {
    if (key.first == type) {
      compare(type, key.second, other);
    }
  }
}

void member_names::record_changed(member_id writer, const std::string& key,
                                  const std::string* value) {
  if (!key.starts_with(names_key_prefix)) {
    return;
  }
  const std::string type = key.substr(names_key_prefix.size());
  others_.erase({type, writer});
  if (value == nullptr || writer == host_->self()) {
    return;
  }
  try {
    wire::names_digest& other = others_[{type, writer}];
    other = wire::decode<wire::names_digest>(std::as_bytes(std::span(*value)));
    compare(type, writer, other);
  } catch (const error&) {
    return;  // a later release may have another form
  }
}

void member_names::compare(const std::string& type, member_id writer,
                           const wire::names_digest& other) {
  const cluster_state* const state = host_->state();
  const member* const peer = state == nullptr ? nullptr : state->find(writer);
  if (!own_.contains(type) || peer == nullptr) {
    return;
  }
  for (const wire::detail::named_value& each : *own_.at(type)) {
    const std::string moved = each.label == nullptr ? "" : wire::first_moved_name(each, other);
    if (!moved.empty() && logged_.emplace(type, moved).second) {
      log_.error(
          "another member has a name at another place, so the two misread each other's values; "
          "stop the update, and add new names at the end",
          {{"type", type},
           {"value", each.label->name},
           {"address", peer->node.address},
           {"reason", moved}});
    }
  }
}

}  // namespace casty::cluster
