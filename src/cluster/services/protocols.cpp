#include "cluster/services/protocols.hpp"

#include <algorithm>
#include <map>
#include <mutex>

#include "casty/cluster/system.hpp"
#include "core/fork_locks.hpp"
#include "os/keep_loaded.hpp"

namespace casty {

namespace {

struct protocol_table {
  std::mutex mutex;
  std::map<const void*, const wire::protocol_descriptor*> by_key;
};

// Files describe their protocols before `main`, in any order. Nodes may outlive static objects.
protocol_table& protocols() {
  static auto* const table = new protocol_table;
  return *table;
}

[[gnu::constructor]] void hold_protocols_during_fork() {
  detail::hold_during_fork(protocols().mutex);
}

}  // namespace

const wire::protocol_descriptor* detail::description_of(const void* protocol) {
  protocol_table& table = protocols();
  const std::lock_guard lock(table.mutex);
  const auto found = table.by_key.find(protocol);
  return found == table.by_key.end() ? nullptr : found->second;
}

cluster::known_protocol cluster::find_protocol(std::string_view name) {
  protocol_table& table = protocols();
  const std::lock_guard lock(table.mutex);
  const auto found = std::ranges::find_if(
      table.by_key, [&](const auto& each) { return each.second->name == name; });
  return found == table.by_key.end() ? known_protocol()
                                     : known_protocol{found->first, found->second};
}

void detail::describe_protocol(const wire::protocol_descriptor& descriptor) {
  const void* const protocol = identify(*descriptor.type);
  protocol_table& table = protocols();
  std::unique_lock lock(table.mutex);
  if (table.by_key.try_emplace(protocol, &descriptor).second) {
    lock.unlock();  // another thread may hold the lock of the loader, and describe a protocol
    // The table outlives `dlclose`, and the actors of other binaries use its descriptors, too.
    os::keep_loaded(&descriptor);
  }
}

}  // namespace casty
