#include "cluster/membership/gossip.hpp"

#include <algorithm>

#include "casty/core/error.hpp"
#include "core/mix_bits.hpp"

namespace casty::cluster {

namespace {

constexpr std::size_t deletions_max = 64;  // remembered for each member
// A faulty member must not fill the memory of the others. They may remember more deletions than the
// writer, and a change may replace all records.
constexpr std::size_t received_bytes_max = 4 * gossip::bytes_max;

std::size_t bytes_of(const std::map<std::string, gossip_record>& records) noexcept {
  std::size_t bytes = 0;
  for (const auto& [key, record] : records) {
    bytes += key.size() + (record.value ? record.value->size() : 0);
  }
  return bytes;
}

}  // namespace

void gossip::set_members(member_id self, std::vector<member_id> members) {
  if (self != self_) {
    auto own = written_.extract(self_);
    if (!own.empty()) {
      own.key() = self;
      written_.insert(std::move(own));
    }
    self_ = self;
  }
  const bool is_growing = std::ranges::includes(members, members_);
  members_ = std::move(members);
  if (is_growing) {
    return;
  }
  for (auto each = written_.begin(); each != written_.end();) {
    if (each->first == self_ || std::ranges::binary_search(members_, each->first)) {
      ++each;
      continue;
    }
    for (const auto& [key, record] : each->second.records) {
      if (record.value) {
        changes_.emplace_back(each->first, key);
      }
    }
    each = written_.erase(each);
  }
}

void gossip::write(const std::string& key, std::optional<std::string> value) {
  refused_.erase(key);
  const std::size_t bytes = own_bytes_with(key, value ? value->size() : 0);
  if (value && bytes > bytes_max) {
    refused_[key] = std::move(*value);
    throw error(errc::full, "the services and metadata of this node would take " +
                                std::to_string(bytes) + " bytes; at most " +
                                std::to_string(bytes_max) + " are shared with other members");
  }
  replace(key, std::move(value));
  for (auto each = refused_.begin(); each != refused_.end();) {
    if (own_bytes_with(each->first, each->second.size()) > bytes_max) {
      ++each;
      continue;
    }
    replace(each->first, std::move(each->second));
    each = refused_.erase(each);
  }
}

std::size_t gossip::own_bytes_with(const std::string& key, std::size_t value_bytes) const {
  std::size_t bytes = key.size() + value_bytes;
  if (const auto own = written_.find(self_); own != written_.end()) {
    for (const auto& [other, record] : own->second.records) {
      bytes += other == key ? 0 : other.size() + (record.value ? record.value->size() : 0);
    }
  }
  return bytes;
}

void gossip::replace(const std::string& key, std::optional<std::string> value) {
  written& own = written_[self_];
  const auto old = own.records.find(key);
  if (old == own.records.end() ? !value : old->second.value == value) {
    return;
  }
  own.records[key] = {++own.version, std::move(value)};
  forget_deletions(own);
}

// A member that has missed a forgotten deletion gets all records again. A faulty member can send
// many deletions at once, so this must take linear time.
void gossip::forget_deletions(written& known) {
  std::vector<std::uint64_t> versions;
  for (const auto& [key, record] : known.records) {
    if (!record.value) {
      versions.push_back(record.version);
    }
  }
  if (versions.size() <= deletions_max) {
    return;
  }
  const auto newest_forgotten = versions.end() - std::ptrdiff_t{deletions_max} - 1;
  std::ranges::nth_element(versions, newest_forgotten);
  known.complete_from = std::max(known.complete_from, *newest_forgotten);
  std::erase_if(known.records, [&](const auto& each) {
    return !each.second.value && each.second.version <= *newest_forgotten;
  });
}

const std::string* gossip::find(member_id writer, const std::string& key) const noexcept {
  const auto known = written_.find(writer);
  if (known == written_.end()) {
    return nullptr;
  }
  const auto record = known->second.records.find(key);
  return record == known->second.records.end() || !record->second.value ? nullptr
                                                                        : &*record->second.value;
}

// Members at the distances 1, 2, 4 and so on in the order of ids. This limits the number of
// connections.
std::vector<member_id> gossip::next_partners(std::size_t fanout) {
  const auto own = std::ranges::lower_bound(members_, self_);
  if (own == members_.end() || *own != self_) {
    return {};
  }
  std::vector<member_id> near;
  const auto position = static_cast<std::size_t>(own - members_.begin());
  for (std::size_t distance = 1; distance < members_.size(); distance *= 2) {
    near.push_back(members_[(position + distance) % members_.size()]);
  }
  std::vector<member_id> partners;
  while (partners.size() < std::min(fanout, near.size())) {
    partners.push_back(near[round_++ % near.size()]);
  }
  return partners;
}

gossip_versions gossip::versions() const {
  gossip_versions known;
  for (const auto& [writer, each] : written_) {
    known.versions[writer] = each.version;
  }
  return known;
}

gossip_digest gossip::digest() const noexcept {
  std::uint64_t hash = 0;
  for (const auto& [writer, each] : written_) {
    if (each.version != 0) {
      hash += detail::mix_bits(detail::mix_bits(writer) + each.version);
    }
  }
  return {hash};
}

std::optional<gossip_versions> gossip::receive(const gossip_digest& received) const {
  return received.hash == digest().hash ? std::nullopt : std::optional(versions());
}

gossip_records gossip::missing(member_id writer, const written& known, std::uint64_t base) {
  gossip_records result{.writer = writer, .base = base, .version = known.version};
  result.is_complete = base < known.complete_from;
  for (const auto& [key, record] : known.records) {
    if (result.is_complete ? record.value.has_value() : record.version > base) {
      result.records.emplace(key, record);
    }
  }
  return result;
}

gossip::reply gossip::receive(const gossip_versions& received) const {
  reply result;
  for (const auto& [writer, known] : written_) {
    const auto peer_version = received.versions.find(writer);
    const std::uint64_t base = peer_version == received.versions.end() ? 0 : peer_version->second;
    if (known.version > base) {
      result.records.push_back(missing(writer, known, base));
    }
  }
  const bool lacks_any = std::ranges::any_of(received.versions, [&](const auto& peer_version) {
    const auto known = written_.find(peer_version.first);
    return peer_version.second > (known == written_.end() ? 0 : known->second.version);
  });
  if (lacks_any && !received.is_reply) {
    result.versions = versions();
    result.versions->is_reply = true;
  }
  return result;
}

void gossip::receive(const gossip_records& received) {
  const bool is_member = std::ranges::binary_search(members_, received.writer);
  if (received.writer == self_ || !is_member) {
    return;
  }
  written& known = written_[received.writer];
  if (known.version != received.base || received.version <= received.base) {
    return;  // another member was faster
  }
  const std::size_t kept_bytes = received.is_complete ? 0 : bytes_of(known.records);
  if (kept_bytes + bytes_of(received.records) > received_bytes_max) {
    return;
  }
  if (received.is_complete) {
    for (const auto& [key, record] : std::exchange(known.records, {})) {
      if (record.value && !received.records.contains(key)) {
        changes_.emplace_back(received.writer, key);
      }
    }
    known.complete_from = received.version;
  }
  known.version = received.version;
  for (const auto& [key, record] : received.records) {
    known.records[key] = record;
    changes_.emplace_back(received.writer, key);
  }
  forget_deletions(known);
}

}  // namespace casty::cluster
