// A program's own hashes and operators for refs take precedence. They are only declared, because
// the other tests of this program use casty's.
#include "casty/sharding/entity_ref.hpp"

#include <functional>
#include <type_traits>
#include <utility>

namespace own_operators {
struct Ping {};
struct Own {};
}  // namespace own_operators

using own_operators::Own;
using own_operators::Ping;

template <class Protocol>
struct std::hash<casty::actor_ref<Protocol>> : Own {};
template <class Protocol>
struct std::hash<casty::entity_ref<Protocol>> : Own {};
template <>
struct std::hash<casty::any_ref> : Own {};

static_assert(std::is_base_of_v<Own, std::hash<casty::actor_ref<Ping>>>);
static_assert(std::is_base_of_v<Own, std::hash<casty::entity_ref<Ping>>>);
static_assert(std::is_base_of_v<Own, std::hash<casty::any_ref>>);

namespace casty {
Own operator<(const any_ref& left, const any_ref& right);
Own operator<=>(const any_ref& left, const any_ref& right);
template <class Protocol>
Own operator>(const actor_ref<Protocol>& left, const actor_ref<Protocol>& right);
template <class Protocol>
Own operator<(const entity_ref<Protocol>& left, const entity_ref<Protocol>& right);
template <class Protocol>
Own operator<=>(const entity_ref<Protocol>& left, const entity_ref<Protocol>& right);
}  // namespace casty

template <class Ref>
concept uses_own_operators = requires(Ref left, Ref right) {
  { left < right } -> std::same_as<Own>;
  { left <=> right } -> std::same_as<Own>;
};

static_assert(uses_own_operators<casty::any_ref>);
static_assert(uses_own_operators<casty::actor_ref<Ping>>);
static_assert(uses_own_operators<casty::entity_ref<Ping>>);
static_assert(std::is_same_v<Own, decltype(std::declval<casty::actor_ref<Ping>>() >
                                           std::declval<casty::actor_ref<Ping>>())>);
