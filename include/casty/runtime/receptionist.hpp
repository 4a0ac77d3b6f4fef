/// @file
/// The receptionist: a registry in which actors find services by key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/type_key.hpp"
#include "casty/core/ref.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/system.hpp"

namespace casty {

class receptionist;

namespace detail {

struct key_record;
struct snapshot;

void retain(const key_record* key) noexcept;
void release(const key_record* key) noexcept;
[[nodiscard]] const key_record* make_key(std::string_view name, const void* protocol);
[[nodiscard]] std::string_view name_of(const key_record* key) noexcept;
[[nodiscard]] bool are_same(const key_record* left, const key_record* right) noexcept;

void retain(const snapshot* shown) noexcept;
void release(const snapshot* shown) noexcept;
[[nodiscard]] const key_record* key_of(const snapshot* shown) noexcept;
[[nodiscard]] std::uint32_t size_of(const snapshot* shown) noexcept;
[[nodiscard]] const actor_handle& entry_of(const snapshot* shown, std::uint32_t position) noexcept;

// A reference-counted pointer to an immutable object.
template <class Thing>
class shared {
 public:
  // Takes ownership of one reference.
  explicit shared(const Thing* held) noexcept : held_(held) {}
  shared(const shared& other) noexcept : held_(other.held_) {
    if (held_ != nullptr) {
      detail::retain(held_);
    }
  }
  shared(shared&& other) noexcept : held_(std::exchange(other.held_, nullptr)) {}
  shared& operator=(shared other) noexcept {
    std::swap(held_, other.held_);
    return *this;
  }
  ~shared() {
    if (held_ != nullptr) {
      detail::release(held_);
    }
  }
  [[nodiscard]] const Thing* get() const noexcept { return held_; }

 private:
  const Thing* held_;
};

// Functions that send a listing to a subscriber, or reply with it to a `find`.
using tell_listing = void (*)(const actor_handle& to, const shared<snapshot>& shown);
using reply_listing = void (*)(ask_state* to, const shared<snapshot>& shown);

void register_service(system_services* system, const shared<key_record>& key,
                      const actor_handle& actor);
void deregister_service(system_services* system, const shared<key_record>& key,
                        const actor_handle& actor);
void subscribe_service(system_services* system, const shared<key_record>& key,
                       const actor_handle& to, tell_listing tell);
void unsubscribe_service(system_services* system, const shared<key_record>& key,
                         const actor_handle& to);
void find_services(system_services* system, const shared<key_record>& key, ask_state* ask,
                   reply_listing reply);

struct service_access;

}  // namespace detail

/// Names a service that actors of `Protocol` offer. Two keys are equal if both their names and
/// their protocols are equal.
template <class Protocol>
class service_key {
 public:
  explicit service_key(std::string_view name)
      : key_(detail::make_key(name, detail::identity_of<Protocol>())) {
    register_protocol(detail::protocol_tag<Protocol>{});
  }

  [[nodiscard]] std::string_view name() const noexcept { return detail::name_of(key_.get()); }

  friend bool operator==(const service_key& left, const service_key& right) noexcept {
    return detail::are_same(left.key_.get(), right.key_.get());
  }

 private:
  friend detail::service_access;
  explicit service_key(detail::shared<detail::key_record> key) noexcept : key_(std::move(key)) {}

  detail::shared<detail::key_record> key_;
};

/// The actors that were registered under one key at one moment: those of this node in the order of
/// their registration, then those of other members of the cluster. A listing is a value, and a
/// message. Copies share their content.
template <class Protocol>
class listing {
 public:
  class iterator {
   public:
    // std::iterator_traits derives the other types from these two. To name them here would need
    // `<iterator>`, which takes as long to compile as all of casty.
    using value_type = actor_ref<Protocol>;
    using difference_type = std::ptrdiff_t;

    iterator(const detail::snapshot* listing, std::uint32_t at) noexcept
        : listing_(listing), at_(at) {}
    [[nodiscard]] actor_ref<Protocol> operator*() const noexcept {
      return detail::ref_access::make<Protocol>(detail::entry_of(listing_, at_));
    }
    iterator& operator++() noexcept {
      ++at_;
      return *this;
    }
    iterator operator++(int) noexcept { return {listing_, at_++}; }
    friend bool operator==(const iterator&, const iterator&) noexcept = default;

   private:
    const detail::snapshot* listing_;
    std::uint32_t at_;
  };

  [[nodiscard]] service_key<Protocol> key() const noexcept;
  [[nodiscard]] std::uint32_t size() const noexcept { return detail::size_of(shown_.get()); }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  /// @param position  Less than `size()`.
  [[nodiscard]] actor_ref<Protocol> operator[](std::uint32_t position) const noexcept {
    return *iterator(shown_.get(), position);
  }
  [[nodiscard]] bool contains(const any_ref& actor) const noexcept {
    for (const actor_ref<Protocol>& each : *this) {
      if (actor == each) {
        return true;
      }
    }
    return false;
  }
  [[nodiscard]] iterator begin() const noexcept { return {shown_.get(), 0}; }
  [[nodiscard]] iterator end() const noexcept { return {shown_.get(), size()}; }

 private:
  friend detail::service_access;
  explicit listing(detail::shared<detail::snapshot> shown) noexcept : shown_(std::move(shown)) {}

  detail::shared<detail::snapshot> shown_;
};

namespace detail {

struct service_access {
  template <class Protocol>
  [[nodiscard]] static const shared<key_record>& get(const service_key<Protocol>& key) noexcept {
    return key.key_;
  }
  template <class Protocol>
  [[nodiscard]] static service_key<Protocol> make_key(const key_record* key) noexcept {
    retain(key);
    return service_key<Protocol>(shared<key_record>(key));
  }
  template <class Protocol>
  static void tell(const actor_handle& to, const shared<snapshot>& shown) {
    ref_access::reply<listing<Protocol>>(to, listing<Protocol>(shown));
  }
  template <class Protocol>
  static void reply(ask_state* to, const shared<snapshot>& shown) {
    reply_access::make<listing<Protocol>>(to).tell(listing<Protocol>(shown));
  }
};

// A variable instead of a concept, for a short error message: see `can_ask`.
template <class Part, class Whole>
inline constexpr bool serves = part_of<Part, Whole>;

}  // namespace detail

template <class Protocol>
service_key<Protocol> listing<Protocol>::key() const noexcept {
  return detail::service_access::make_key<Protocol>(detail::key_of(shown_.get()));
}

/// Registers and finds services: `casty::receptionist(system).register_service(key, ref)`. An
/// object of this class is a small handle. None of its functions blocks. Calls from one thread or
/// actor take effect in their order.
///
/// Members of a cluster share their services: a listing also contains the actors that other members
/// have registered. This needs `casty/cluster.hpp` in a source file that creates a key of the
/// protocol, and messages that can be sent between nodes. Other services stay within their node.
///
/// @thread  Any, including threads that run actors.
class receptionist {
 public:
  explicit receptionist(actor_system& system) noexcept : system_(detail::services_of(system)) {}

  /// Registers `actor` under `key` until it is deregistered or stops. Registering it again has no
  /// effect.
  ///
  /// @throws  The first call of any function of the receptionist in a system: `casty::error` with
  ///          system_terminated.
  template <class Protocol, class Other>
    requires detail::serves<Protocol, Other>
  void register_service(const service_key<Protocol>& key, const actor_ref<Other>& actor) const {
    detail::register_service(system_, detail::service_access::get(key),
                             detail::ref_access::get(actor_ref<Protocol>(actor)));
  }
  template <class Protocol, class LacksMessagesOfTheKey>
    requires(!detail::serves<Protocol, LacksMessagesOfTheKey>)
  void register_service(const service_key<Protocol>& key,
                        const actor_ref<LacksMessagesOfTheKey>& actor) const = delete;

  /// Removes `actor` from the listing of `key`. Does nothing if it is not registered.
  template <class Protocol, class Other>
  void deregister(const service_key<Protocol>& key, const actor_ref<Other>& actor) const {
    detail::deregister_service(system_, detail::service_access::get(key),
                               detail::ref_access::get(actor));
  }

  /// Returns the actors registered under `key`. In an actor, `co_await` the future or pass it to
  /// `pipe_to_self`.
  template <class Protocol>
  [[nodiscard]] future<listing<Protocol>> find(const service_key<Protocol>& key) const {
    detail::ask_state* ask = detail::open_ask_for<listing<Protocol>>(system_);
    auto made = detail::ask_access::make<future<listing<Protocol>>>(ask);
    detail::find_services(system_, detail::service_access::get(key), ask,
                          &detail::service_access::reply<Protocol>);
    return made;
  }

  /// Sends the listing of `key` to `subscriber` immediately, and again after each change, until the
  /// subscriber unsubscribes or stops. Changes that occur together may share one listing. If the
  /// mailbox of the subscriber is full, the listing becomes a dead letter.
  template <class Protocol, class Subscriber>
    requires accepts<Subscriber, listing<Protocol>>
  void subscribe(const service_key<Protocol>& key, const actor_ref<Subscriber>& subscriber) const {
    detail::subscribe_service(system_, detail::service_access::get(key),
                              detail::ref_access::get(actor_ref<listing<Protocol>>(subscriber)),
                              &detail::service_access::tell<Protocol>);
  }
  template <class Protocol, class LacksTheListing>
    requires(!accepts<LacksTheListing, listing<Protocol>>)
  void subscribe(const service_key<Protocol>& key,
                 const actor_ref<LacksTheListing>& subscriber) const = delete;

  template <class Protocol, class Subscriber>
  void unsubscribe(const service_key<Protocol>& key,
                   const actor_ref<Subscriber>& subscriber) const {
    detail::unsubscribe_service(system_, detail::service_access::get(key),
                                detail::ref_access::get(subscriber));
  }

 private:
  detail::system_services* system_;
};

}  // namespace casty
