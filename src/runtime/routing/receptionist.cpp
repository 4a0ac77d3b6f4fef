#include "casty/runtime/receptionist.hpp"

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "casty/runtime/system.hpp"
#include "runtime/routing/remote_services.hpp"
#include "runtime/routing/routers.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

struct key_record {
  mutable std::atomic<std::uint32_t> ref_count;
  const void* protocol;
  std::string name;
};

namespace {

struct entry {
  actor_handle actor;
  std::uint64_t id;
};

}  // namespace

struct snapshot {
  mutable std::atomic<std::uint32_t> ref_count;
  shared<key_record> key;
  std::vector<entry> entries;
};

void retain(const key_record* key) noexcept {
  key->ref_count.fetch_add(1, std::memory_order_relaxed);
}
void release(const key_record* key) noexcept {
  if (key->ref_count.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    delete key;
  }
}
const key_record* make_key(std::string_view name, const void* protocol) {
  return new key_record{{1}, protocol, std::string(name)};
}
std::string_view name_of(const key_record* key) noexcept { return key->name; }
bool are_same(const key_record* left, const key_record* right) noexcept {
  return left->protocol == right->protocol && left->name == right->name;
}

void retain(const snapshot* shown) noexcept {
  shown->ref_count.fetch_add(1, std::memory_order_relaxed);
}
void release(const snapshot* shown) noexcept {
  if (shown->ref_count.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    delete shown;
  }
}
const key_record* key_of(const snapshot* shown) noexcept { return shown->key.get(); }
std::uint32_t size_of(const snapshot* shown) noexcept {
  return static_cast<std::uint32_t>(shown->entries.size());
}
const actor_handle& entry_of(const snapshot* shown, std::uint32_t position) noexcept {
  return shown->entries[position].actor;
}
std::uint64_t id_of(const snapshot* shown, std::uint32_t position) noexcept {
  return shown->entries[position].id;
}

namespace {

// The right to reply to a `find`. If it is destroyed without a reply, the ask fails.
class listing_reply {
 public:
  listing_reply(ask_state* to, reply_listing reply_function) noexcept
      : to_(to), reply_function_(reply_function) {}
  listing_reply(listing_reply&& other) noexcept
      : to_(std::exchange(other.to_, nullptr)), reply_function_(other.reply_function_) {}
  listing_reply& operator=(listing_reply&&) = delete;
  ~listing_reply() {
    if (to_ != nullptr) {
      drop_reference(to_);
    }
  }
  void reply(const shared<snapshot>& shown) && {
    reply_function_(std::exchange(to_, nullptr), shown);
  }

 private:
  ask_state* to_;
  reply_listing reply_function_;
};

struct add_service {
  shared<key_record> key;
  actor_handle actor;
};
struct remove_service {
  shared<key_record> key;
  actor_handle actor;
};
struct add_subscriber {
  shared<key_record> key;
  actor_handle to;
  tell_listing tell;
};
struct remove_subscriber {
  shared<key_record> key;
  actor_handle to;
};
struct show_services {
  shared<key_record> key;
  listing_reply from;
};
struct set_services {
  shared<key_record> key;
  std::uint64_t member;
  std::string encoded;
};
struct join_cluster {
  service_sharing* cluster;
};
struct actor_ended {
  actor_handle actor;
};
// The receptionist sends this to itself when subscribers or other nodes must be notified of
// changes.
struct changes_due {};
struct reception : protocol<add_service, remove_service, add_subscriber, remove_subscriber,
                            show_services, set_services, join_cluster, actor_ended, changes_due> {};

struct key_hash {
  std::size_t operator()(const shared<key_record>& key) const noexcept {
    return std::hash<std::string_view>()(key.get()->name) ^
           std::hash<const void*>()(key.get()->protocol);
  }
};
struct same_key {
  bool operator()(const shared<key_record>& left, const shared<key_record>& right) const noexcept {
    return are_same(left.get(), right.get());
  }
};

bool is_gone(const actor_handle& actor) noexcept {
  return load(actor.actor->generation) != actor.generation;
}

// One value per actor, in the order in which the actors were added.
template <class Value>
class actor_list {
 public:
  // False if the actor has a value already.
  bool add(const actor_handle& actor, const Value& value) {
    const auto [place, is_new] = places_.try_emplace(actor_key_of(actor));
    if (is_new) {
      place->second = values_.insert(values_.end(), value);
    }
    return is_new;
  }
  // False if the actor has no value.
  bool remove(const actor_handle& actor) noexcept {
    const auto place = places_.find(actor_key_of(actor));
    if (place == places_.end()) {
      return false;
    }
    values_.erase(place->second);
    places_.erase(place);
    return true;
  }
  [[nodiscard]] bool contains(const actor_handle& actor) const noexcept {
    return places_.count(actor_key_of(actor)) != 0;
  }
  [[nodiscard]] std::list<Value>& values() noexcept { return values_; }

 private:
  std::list<Value> values_;
  std::unordered_map<actor_key, typename std::list<Value>::iterator, actor_key_hash> places_;
};

struct subscriber_of_service {
  actor_handle to;
  tell_listing tell;
  std::uint64_t notified_changes;  // the number of changes when it was last notified
};

// The actors of another member. They are resolved when this node first needs them.
struct remote_services {
  std::string encoded;
  std::optional<std::vector<entry>> entries = {};
};

struct service {
  actor_list<entry> entries;
  std::map<std::uint64_t, remote_services> remote;  // by member
  actor_list<subscriber_of_service> subscribers;
  shared<snapshot> current{nullptr};  // null if it must be built again
  std::uint64_t changes = 0;
  bool is_due = false;       // `changes_due` is on its way
  bool is_unshared = false;  // other members do not know the current entries
  std::unordered_set<actor_key, actor_key_hash> visitors;  // living actors that have used this key
};

using services = std::unordered_map<shared<key_record>, service, key_hash, same_key>;
using named_service = services::value_type;

// The state of the receptionist.
class register_of_services {
 public:
  using context = actor_context<reception>;

  void add(context& ctx, const add_service& m);
  void remove(context& ctx, const remove_service& m);
  void add(context& ctx, const add_subscriber& m);
  void remove(const remove_subscriber& m);
  void show(context& ctx, show_services&& m);
  void set(context& ctx, set_services&& m);
  void join(context& ctx, const join_cluster& m);
  void end(context& ctx, const actor_handle& actor);
  void tell_changes(context& ctx);

 private:
  named_service& known(const shared<key_record>& key) { return *services_.try_emplace(key).first; }
  void record_change(context& ctx, const actor_handle& actor, named_service& named);
  void forget_if_unused(named_service& service);
  [[nodiscard]] const shared<snapshot>& snapshot_of(context& ctx, named_service& service);
  void add_remote(context& ctx, named_service& service, std::vector<entry>& entries);
  void share(named_service& service);
  [[nodiscard]] std::uint64_t stable_id_of(const actor_handle& actor) const;
  void change(context& ctx, named_service& changed);
  void change_entries(context& ctx, named_service& changed);

  service_sharing* cluster_ = nullptr;  // null if this system is not a member of a cluster
  services services_;
  std::unordered_map<actor_key, std::vector<named_service*>, actor_key_hash> services_of_;
  std::vector<shared<key_record>> due_;  // keys of the services that are due
};

// Identifies an actor in consistent hashes. All members of a cluster compute the same value: the
// path of a remote actor begins with the address of its node.
std::uint64_t register_of_services::stable_id_of(const actor_handle& actor) const {
  std::string path(any_ref(actor).path().view());
  if (cluster_ != nullptr && path.starts_with('/')) {
    path.insert(0, cluster_->address());
  }
  return hash_of(path);
}

const shared<snapshot>& register_of_services::snapshot_of(context& ctx, named_service& service) {
  if (service.second.current.get() == nullptr) {
    const std::list<entry>& local = service.second.entries.values();
    std::vector<entry> entries(local.begin(), local.end());
    if (!service.second.remote.empty()) {
      add_remote(ctx, service, entries);
    }
    service.second.current = shared<snapshot>(new snapshot{{1}, service.first, std::move(entries)});
  }
  return service.second.current;
}

// An actor may be registered on several nodes, but is listed once. If a remote actor has stopped,
// its node withdraws it later.
void register_of_services::add_remote(context& ctx, named_service& service,
                                      std::vector<entry>& entries) {
  std::unordered_set<actor_key, actor_key_hash> listed;
  for (const entry& each : entries) {
    listed.insert(actor_key_of(each.actor));
  }
  for (auto& [member, known] : service.second.remote) {
    if (!known.entries) {
      known.entries.emplace();
      for (const actor_handle& actor :
           cluster_->resolve(service.first.get()->protocol, known.encoded)) {
        known.entries->push_back({actor, stable_id_of(actor)});
        record_change(ctx, actor, service);
      }
    }
    for (const entry& each : *known.entries) {
      if (!is_gone(each.actor) && listed.insert(actor_key_of(each.actor)).second) {
        entries.push_back(each);
      }
    }
  }
}

void register_of_services::share(named_service& service) {
  if (std::exchange(service.second.is_unshared, false)) {
    std::vector<actor_handle> actors;
    for (const entry& each : service.second.entries.values()) {
      actors.push_back(each.actor);
    }
    cluster_->share(service.first.get()->name, service.first.get()->protocol, actors);
  }
}

// A listing takes time and memory for each of its entries. So subscribers are notified only after
// the messages that are in the mailbox now. If many actors register or stop at once, few listings
// are built.
void register_of_services::change(context& ctx, named_service& changed) {
  service& listed = changed.second;
  listed.current = shared<snapshot>(nullptr);
  ++listed.changes;
  // When the system terminates, all services end, and nobody needs to be notified.
  if (listed.is_due || (listed.subscribers.values().empty() && !listed.is_unshared) ||
      worker::current()->system.terminated.load(std::memory_order_relaxed)) {
    return;
  }
  listed.is_due = true;
  due_.push_back(changed.first);
  if (due_.size() == 1) {
    ctx.self().tell(changes_due{});
  }
}

// A node without seeds may have services before it becomes a cluster.
void register_of_services::join(context& ctx, const join_cluster& m) {
  cluster_ = m.cluster;
  for (named_service& each : services_) {
    if (!each.second.entries.values().empty()) {
      change_entries(ctx, each);
    }
  }
}

void register_of_services::change_entries(context& ctx, named_service& changed) {
  changed.second.is_unshared = cluster_ != nullptr;
  change(ctx, changed);
}

void register_of_services::tell_changes(context& ctx) {
  for (const shared<key_record>& key : std::exchange(due_, {})) {
    const auto found = services_.find(key);
    if (found == services_.end()) {
      continue;
    }
    found->second.is_due = false;
    share(*found);
    for (subscriber_of_service& each : found->second.subscribers.values()) {
      if (std::exchange(each.notified_changes, found->second.changes) != found->second.changes) {
        each.tell(each.to, snapshot_of(ctx, *found));
      }
    }
    forget_if_unused(*found);
  }
}

// An actor is watched from its first registration or subscription until it stops, even if it
// withdraws all of them.
void register_of_services::record_change(context& ctx, const actor_handle& actor,
                                         named_service& named) {
  const auto [found, is_new] = services_of_.try_emplace(actor_key_of(actor));
  if (named.second.visitors.insert(actor_key_of(actor)).second) {
    found->second.push_back(&named);
  }
  if (is_new) {
    ctx.watch_with(ref_access::make<protocol<>>(actor), actor_ended{actor});
  }
}

void register_of_services::forget_if_unused(named_service& service) {
  if (service.second.visitors.empty() && service.second.remote.empty() &&
      !service.second.is_unshared) {
    services_.erase(services_.find(service.first));  // the key is destroyed, too
  }
}

void register_of_services::add(context& ctx, const add_service& m) {
  if (is_gone(m.actor)) {
    return;
  }
  named_service& service = known(m.key);
  if (service.second.entries.contains(m.actor)) {
    return;
  }
  record_change(ctx, m.actor, service);
  service.second.entries.add(m.actor, {m.actor, stable_id_of(m.actor)});
  change_entries(ctx, service);
}

void register_of_services::remove(context& ctx, const remove_service& m) {
  const auto found = services_.find(m.key);
  if (found != services_.end() && found->second.entries.remove(m.actor)) {
    change_entries(ctx, *found);
  }
}

void register_of_services::add(context& ctx, const add_subscriber& m) {
  if (is_gone(m.to)) {
    return;
  }
  named_service& service = known(m.key);
  record_change(ctx, m.to, service);
  service.second.subscribers.remove(m.to);
  service.second.subscribers.add(m.to, {m.to, m.tell, service.second.changes});
  m.tell(m.to, snapshot_of(ctx, service));
}

void register_of_services::remove(const remove_subscriber& m) {
  if (const auto found = services_.find(m.key); found != services_.end()) {
    found->second.subscribers.remove(m.to);
  }
}

void register_of_services::show(context& ctx, show_services&& m) {
  named_service& service = known(m.key);
  std::move(m.from).reply(snapshot_of(ctx, service));
  forget_if_unused(service);
}

void register_of_services::set(context& ctx, set_services&& m) {
  named_service& service = known(m.key);
  if (m.encoded.empty()) {
    service.second.remote.erase(m.member);
  } else {
    service.second.remote.insert_or_assign(m.member, remote_services{std::move(m.encoded)});
  }
  change(ctx, service);
  forget_if_unused(service);
}

void register_of_services::end(context& ctx, const actor_handle& actor) {
  const auto found = services_of_.find(actor_key_of(actor));
  if (found == services_of_.end()) {
    return;
  }
  const std::vector<named_service*> services = std::move(found->second);
  services_of_.erase(found);
  for (named_service* each : services) {
    each->second.subscribers.remove(actor);
    if (each->second.entries.remove(actor)) {
      change_entries(ctx, *each);
    } else if (!each->second.remote.empty()) {
      change(ctx, *each);
    }
    each->second.visitors.erase(actor_key_of(actor));
    forget_if_unused(*each);
  }
}

// With a setup, the receptionist starts in its own turn. Otherwise the thread that spawns it would
// publish the event of its start, and call subscribers.
behavior<reception> receives() {
  using state = register_of_services;
  using context = actor_context<reception>;
  return behaviors::setup<reception>([](context&) {
    return behaviors::with_state<reception>(
        state{},
        [](context& ctx, state& services, const add_service& m) {
          services.add(ctx, m);
          return behaviors::same;
        },
        [](context& ctx, state& services, const remove_service& m) {
          services.remove(ctx, m);
          return behaviors::same;
        },
        [](context& ctx, state& services, const add_subscriber& m) {
          services.add(ctx, m);
          return behaviors::same;
        },
        [](state& services, const remove_subscriber& m) {
          services.remove(m);
          return behaviors::same;
        },
        [](context& ctx, state& services, show_services&& m) {
          services.show(ctx, std::move(m));
          return behaviors::same;
        },
        [](context& ctx, state& services, set_services&& m) {
          services.set(ctx, std::move(m));
          return behaviors::same;
        },
        [](context& ctx, state& services, const join_cluster& m) {
          services.join(ctx, m);
          return behaviors::same;
        },
        [](context& ctx, state& services, const actor_ended& m) {
          services.end(ctx, m.actor);
          return behaviors::same;
        },
        [](context& ctx, state& services, changes_due) {
          services.tell_changes(ctx);
          return behaviors::same;
        });
  });
}

// Nothing but the spawn happens under the lock, and the spawn calls no callbacks.
actor_ref<reception> receptionist_of(system_services* system) {
  engine& engine = engine_of(*system);
  const std::lock_guard lock(engine.receptionist_mutex);
  if (engine.receptionist.actor == nullptr) {
    constexpr spawn_options options{.mailbox = {}, .dispatcher = dispatcher::shared};
    engine.receptionist = spawn_internal(system, receives(), {}, options);
  }
  return ref_access::make<reception>(engine.receptionist);
}

}  // namespace

void register_service(system_services* system, const shared<key_record>& key,
                      const actor_handle& actor) {
  receptionist_of(system).tell<add_service>(key, actor);
}

void deregister_service(system_services* system, const shared<key_record>& key,
                        const actor_handle& actor) {
  receptionist_of(system).tell<remove_service>(key, actor);
}

void subscribe_service(system_services* system, const shared<key_record>& key,
                       const actor_handle& to, tell_listing tell) {
  receptionist_of(system).tell<add_subscriber>(key, to, tell);
}

void unsubscribe_service(system_services* system, const shared<key_record>& key,
                         const actor_handle& to) {
  receptionist_of(system).tell<remove_subscriber>(key, to);
}

void find_services(system_services* system, const shared<key_record>& key, ask_state* ask,
                   reply_listing reply) {
  listing_reply from(ask, reply);
  receptionist_of(system).tell<show_services>(key, std::move(from));
}

void share_services(system_services* system, service_sharing& cluster) {
  receptionist_of(system).tell<join_cluster>(&cluster);
}

void set_remote_services(system_services* system, std::string_view name, const void* protocol,
                         std::uint64_t member, std::string encoded) {
  receptionist_of(system).tell<set_services>(shared<key_record>(make_key(name, protocol)), member,
                                             std::move(encoded));
}

}  // namespace casty::detail
