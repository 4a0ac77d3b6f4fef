#include "sharding/storage/journal_claims.hpp"

#include <algorithm>
#include <ranges>

#include "casty/wire/codec.hpp"
#include "persistence/admission.hpp"

namespace casty::sharding {

namespace {

constexpr std::uint64_t claimed_epochs = std::uint64_t{1} << 16U;
// Also keeps the request numbers of a cluster below those of its successor.
constexpr std::uint64_t ceiling_margin = std::uint64_t{1} << 10U;
// The first step over epochs that a release without claims has used: 17 minutes of its clock.
constexpr std::uint64_t first_pass = std::uint64_t{1} << 20U;

claim_step append_claim(std::span<const claim> claims, const claim_request& request,
                        std::uint64_t floor) {
  const cluster::claimant& self = request.self;
  const claim* const own = claim_of(claims, self.cluster_id);
  if (floor > cluster::epoch_max) {
    return {.next = claim_step::action::refuse};
  }
  return {.next = claim_step::action::append,
          .appended = {.cluster_id = self.cluster_id,
                       .origin = self.origin,
                       .take_overs = self.take_overs,
                       .floor = floor,
                       .ceiling = std::max(floor, request.epoch) + claimed_epochs,
                       .journal_id = own == nullptr ? request.new_journal_id : own->journal_id}};
}

// Doubles with each gap that the cluster has left before one of its claims.
std::uint64_t next_pass(std::span<const claim> claims, std::uint64_t cluster_id) {
  std::uint64_t step = first_pass;
  for (std::size_t at = 1; at < claims.size() && step <= cluster::epoch_max; ++at) {
    if (claims[at].cluster_id == cluster_id && claims[at].floor > claims[at - 1].ceiling) {
      step *= 2;
    }
  }
  return step;
}

}  // namespace

std::string claims_entity(std::string_view system, std::string_view type) {
  return std::string(detail::claims_prefix).append(system).append("/").append(type);
}

stored_value stored_claim(const claim& stored) { return stored_value::of(stored); }

claim claim_in(const stored_value& stored) {
  return wire::decode_stored<claim>(stored.type.label(), stored.bytes);
}

std::uint64_t key_of(const claim& identified) noexcept {
  return (identified.cluster_id ^ identified.ceiling) | 1U;
}

const claim* claim_of(std::span<const claim> claims, std::uint64_t cluster_id) {
  const auto newest_first = std::views::reverse(claims);
  const auto found = std::ranges::find(newest_first, cluster_id, &claim::cluster_id);
  return found == newest_first.end() ? nullptr : &*found;
}

std::span<const claim> successors_of(std::span<const claim> claims, const cluster::claimant& self) {
  if (const claim* const own = claim_of(claims, self.cluster_id)) {
    return claims.subspan(static_cast<std::size_t>(own - claims.data()) + 1);
  }
  const auto has_taken_over = [&](const claim& each) {
    return each.origin == self.origin && each.take_overs > self.take_overs;
  };
  return {std::ranges::find_if(claims, has_taken_over), claims.end()};
}

claim_step next_step(std::span<const claim> claims, const claim_request& request) {
  using enum claim_step::action;
  const claim* const own = claim_of(claims, request.self.cluster_id);
  const bool is_replaced = !successors_of(claims, request.self).empty();
  if (is_replaced ? request.may_replace : own == nullptr) {
    return append_claim(claims, request, claims.empty() ? 0 : claims.back().ceiling);
  }
  if (own == nullptr) {
    return {.next = refuse};
  }
  if (request.epoch < own->floor) {
    return {.next = raise, .floor = own->floor};
  }
  if (!request.is_refused && request.epoch + ceiling_margin < own->ceiling) {
    return {.next = admit, .floor = own->floor};
  }
  if (is_replaced) {
    return {.next = refuse};
  }
  return append_claim(
      claims, request,
      request.is_refused ? own->ceiling + next_pass(claims, own->cluster_id) : own->floor);
}

}  // namespace casty::sharding
