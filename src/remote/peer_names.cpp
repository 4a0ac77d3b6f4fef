#include "remote/peer_names.hpp"

#include <algorithm>
#include <string_view>

#include "wire/field_plan.hpp"

namespace casty::remote {

namespace {

constexpr std::size_t entry_bytes = 100;

}  // namespace

void peer_names::add(std::uint64_t fingerprint, std::string signature) {
  const std::size_t size = entry_bytes + signature.size();
  if (signatures_[fingerprint].insert(std::move(signature)).second) {
    bytes_ += size;
    std::erase_if(plans_, [&](const auto& each) { return each.first.first == fingerprint; });
  }
}

const peer_names::shared_plan& peer_names::add_plan(std::uint64_t fingerprint,
                                                    const wire::message_descriptor& ours,
                                                    const wire::field_plan* fields) {
  shared_plan& plan = plans_[{fingerprint, &ours}];
  bytes_ += entry_bytes;
  const auto theirs = signatures_.find(fingerprint);
  if (theirs == signatures_.end() || ours.names == nullptr) {
    return plan;
  }
  const std::string own = wire::signature_of(ours.description, ours.names);
  if (fields == nullptr && theirs->second.contains(own)) {
    return plan;
  }
  const auto likeness = [&own](const std::string& each) {
    return wire::count_common_words(own, each);
  };
  auto made = std::make_shared<const wire::field_plan>(
      ours.description, fields == nullptr ? ours.description : fields->other_schema(),
      wire::detail::origin::peer, ours.names,
      *std::ranges::max_element(theirs->second, {}, likeness));
  if (made->names().affects_values() || !made->names().refusal().empty()) {
    bytes_ += made->bytes();
    plan = std::move(made);
  }
  return plan;
}

std::string peer_names::refusal_of(std::uint64_t fingerprint) const {
  for (const auto& [key, plan] : plans_) {
    if (key.first == fingerprint && plan != nullptr && !plan->names().refusal().empty()) {
      return plan->names().refusal();
    }
  }
  return {};
}

}  // namespace casty::remote
