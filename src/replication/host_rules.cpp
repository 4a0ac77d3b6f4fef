#include "replication/host_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <tuple>
#include <utility>

#include "replication/stream_context.hpp"

namespace casty::replication {

namespace {

using cluster::store_row;

constexpr std::ptrdiff_t hosts_of_a_floor = 3;

bool is_established(const listed_host& host) noexcept { return host.status >= host_status::left; }

void set_status(listed_host& host, host_status status) noexcept {
  host.step += std::exchange(host.status, status) == status ? 0U : 1U;
}

void add_store(listed_host& host, store_id store) {
  if (const auto place = std::ranges::lower_bound(host.stores, store);
      place == host.stores.end() || *place != store) {
    host.stores.insert(place, store);
  }
}

// One application of the rules.
class host_review {
 public:
  host_review(host_list& list, const copy_view& view)
      : list_(list), view_(view), has_all_sets_(has_all_sets(view)) {
    for (const cluster::shard_copies& each : view.shards) {
      in_sets_.insert(each.copies.in_sync.begin(), each.copies.in_sync.end());
      has_lone_copy_ = has_lone_copy_ || each.copies.in_sync.size() == 1;
      is_recovering_ = is_recovering_ || (each.copies.in_sync.empty() && each.copies.lost_at != 0);
    }
  }

  void apply(host_settings settings) {
    for (const auto& [member, record] : view_.records) {
      if (member != view_.self) {
        merge(record->list);
      }
    }
    if (in_sets_.empty() && view_.outside) {
      merge(view_.outside->hosts);
    }
    list_stores();
    const bool has_retired = retire();
    establish();
    move_floor(settings, has_retired);
    if (has_all_sets_) {
      unlist();
      // A host that leaves stores this before the last one continues alone.
      const bool leaves_one = staying() == 1 && !view_.leaving.empty();
      list_.is_doubled = list_.has_floor() && !has_lone_copy_ && !leaves_one &&
                         view_.rules.min_acks.value_or(0) != 0;
    }
  }

 private:
  listed_host& entry_of(const std::string& address) {
    const auto place = std::ranges::lower_bound(list_.hosts, address, {}, &listed_host::address);
    return place != list_.hosts.end() && place->address == address
               ? *place
               : *list_.hosts.insert(place, {.address = address});
  }
  [[nodiscard]] std::ptrdiff_t established() const {
    return std::ranges::count_if(list_.hosts, is_established);
  }
  [[nodiscard]] std::ptrdiff_t staying() const {
    return std::ranges::count_if(list_.hosts, [this](const listed_host& each) {
      return each.status == host_status::established ||
             (each.status == host_status::listed && present_at(view_, each.address) != nullptr);
    });
  }
  [[nodiscard]] bool is_in_view(const listed_host& host) const {
    return std::ranges::find(view_.stores, host.address, &store_row::address) != view_.stores.end();
  }
  [[nodiscard]] bool is_drained(const store_row& store) const {
    return store.is_draining && !has(view_.leaving, store.member) && !in_sets_.contains(store.id);
  }
  // Null until gossip has brought it.
  [[nodiscard]] const host_list* stored_by(const store_row& store) const {
    const auto found = view_.records.find(store.member);
    return found == view_.records.end() || found->second->store != store.id ? nullptr
                                                                            : &found->second->list;
  }

  // While a shard has no set, lists only grow: it may wait for any store of an earlier cluster.
  void merge(const host_list& other) {
    list_.floor_step = std::max(list_.floor_step, other.floor_step);
    for (const listed_host& theirs : other.hosts) {
      if (has_all_sets_ && !is_established(theirs) && find_host(list_, theirs.address) == nullptr) {
        continue;
      }
      listed_host& own = entry_of(theirs.address);
      if (std::tie(theirs.step, theirs.status) > std::tie(own.step, own.status)) {
        own.step = theirs.step;
        own.status = theirs.status;
      }
      if (!has_all_sets_ || own.stores.empty()) {
        std::ranges::for_each(theirs.stores, [&own](store_id each) { add_store(own, each); });
      }
    }
  }

  void list_stores() {
    for (listed_host& each : list_.hosts) {
      if (has_all_sets_ && is_in_view(each)) {
        each.stores.clear();
      }
    }
    for (const store_row& each : view_.stores) {
      listed_host& host = entry_of(each.address);
      add_store(host, each.id);
      if (host.status == host_status::retired && each.member != 0 && !each.is_draining) {
        set_status(host, host_status::listed);
      }
      if (host.status == host_status::listed && in_sets_.contains(each.id)) {
        set_status(host, host_status::established);
      }
      if (is_established(host) && each.member != 0) {
        set_status(host,
                   has(view_.leaving, each.member) ? host_status::left : host_status::established);
      }
    }
  }

  // A recovery gives up the absent hosts, unless the others can continue without that. Returns
  // whether the type has fewer hosts now.
  [[nodiscard]] bool retire() {
    const auto is_here = [this](const listed_host& each) {
      return is_established(each) && present_at(view_, each.address) != nullptr;
    };
    const bool gives_up_absent = is_recovering_ && std::ranges::count_if(list_.hosts, is_here) < 2;
    bool has_retired = false;
    for (listed_host& host : list_.hosts) {
      const store_row* const store = present_at(view_, host.address);
      const auto has_moved = [&host](const store_row& each) {
        return each.member != 0 && has(host.stores, each.id);
      };
      if (store == nullptr ? gives_up_absent || is_forgotten(view_.orders, host.address)
                           : is_drained(*store)) {
        has_retired = has_retired || host.status != host_status::retired;
        set_status(host, host_status::retired);
      } else if (store == nullptr && std::ranges::any_of(view_.stores, has_moved)) {
        set_status(host, host_status::retired);
      }
    }
    return has_retired;
  }

  // An outside log counts as one host that has stored the list.
  void establish() {
    const std::ptrdiff_t needed = view_.may_be_restored || established() < 2 ? 1 : 2;
    for (listed_host& host : list_.hosts) {
      const auto has_stored = [&](const store_row& each) {
        const host_list* const stored = stored_by(each);
        return is_established(*find_host(list_, each.address)) && stored != nullptr &&
               find_host(*stored, host.address) != nullptr;
      };
      if (host.status == host_status::listed && present_at(view_, host.address) != nullptr &&
          std::ranges::count_if(view_.stores, has_stored) >= needed) {
        set_status(host, host_status::established);
      }
    }
  }

  void move_floor(host_settings settings, bool has_retired) {
    const std::ptrdiff_t eligible =
        std::ranges::count_if(view_.stores, [this](const store_row& each) {
          return each.member != 0 && !each.is_draining && !has(view_.leaving, each.member);
        });
    if (!list_.has_floor()) {
      list_.floor_step +=
          settings.wants_floor && eligible >= hosts_of_a_floor && !has_lone_copy_ ? 1U : 0U;
      return;
    }
    const std::ptrdiff_t hosts =
        staying() + std::ranges::count(list_.hosts, host_status::left, &listed_host::status);
    const bool is_last =
        settings.has_seen_leaving && staying() == 1 && eligible == 1 &&
        std::ranges::count(view_.stores, 0, &store_row::member) + 1 == std::ssize(view_.stores);
    list_.floor_step += (has_retired && hosts < hosts_of_a_floor) || is_last ? 1U : 0U;
  }

  // In two steps, so that no list lacks a host that another store still lets into a set.
  void unlist() {
    for (const host_status first : {host_status::left, host_status::established}) {
      for (listed_host& host : list_.hosts) {
        if (host.status == first && !is_in_view(host) &&
            (!list_.has_floor() || established() > hosts_of_a_floor)) {
          set_status(host, host_status::listed);
        }
      }
    }
    std::erase_if(list_.hosts, [this](const listed_host& host) {
      const auto may_admit = [&](const store_row& each) {
        const host_list* const stored = stored_by(each);
        const listed_host* const known =
            stored == nullptr ? nullptr : find_host(*stored, host.address);
        return stored == nullptr || (known != nullptr && is_established(*known));
      };
      return !is_established(host) && !is_in_view(host) &&
             std::ranges::none_of(view_.stores, may_admit);
    });
  }

  host_list& list_;
  const copy_view& view_;
  bool has_all_sets_;
  bool has_lone_copy_ = false;
  bool is_recovering_ = false;
  std::set<store_id> in_sets_;
};

}  // namespace

host_list next_hosts(host_list own, const copy_view& view, host_settings settings) {
  host_review(own, view).apply(settings);
  return own;
}

bool may_enter_set(const host_list& list, const std::string& address) noexcept {
  const listed_host* const host = find_host(list, address);
  return !list.has_floor() || (host != nullptr && is_established(*host)) ||
         std::ranges::count_if(list.hosts, is_established) < hosts_of_a_floor;
}

std::string absent_hosts_text(const host_list& list, const copy_view& view,
                              cluster::forget_advice& advice) {
  std::string addresses;
  std::string running;  // a member without an open store must be neither started nor forgotten
  for (const listed_host& each : list.hosts) {
    if (!is_established(each) || present_at(view, each.address) != nullptr) {
      continue;
    }
    if (std::ranges::count(view.members, each.address) != 0) {
      running = "let " + each.address + " open its store";
    } else {
      addresses += (addresses.empty() ? "" : " or ") + each.address;
      advice = {each.address, "for a host that is gone for good"};
    }
  }
  return addresses.empty() ? running
                           : running + (running.empty() ? "start " : ", or start ") + addresses;
}

const listed_host* find_host(const host_list& list, const std::string& address) noexcept {
  const auto found = std::ranges::lower_bound(list.hosts, address, {}, &listed_host::address);
  return found == list.hosts.end() || found->address != address ? nullptr : &*found;
}

const store_row* present_at(const copy_view& view, const std::string& address) noexcept {
  const auto found = std::ranges::find_if(view.stores, [&](const store_row& each) {
    return each.member != 0 && each.address == address;
  });
  return found == view.stores.end() ? nullptr : &*found;
}

bool has_all_sets(const copy_view& view) noexcept {
  return std::ranges::none_of(
      view.shards, [](const cluster::shard_copies& each) { return each.copies.in_sync.empty(); });
}

}  // namespace casty::replication
