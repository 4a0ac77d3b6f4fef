#include "sharding/list_dealer.hpp"

#include <charconv>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "casty/sharding/detail/shard_number.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::sharding {

namespace {

constexpr duration dealing_pause = duration::milliseconds(250);

// A list replies or fails when its journal does, so the asks need no timeout.
class list_dealer {
 public:
  using id_list = std::vector<std::string>;

  list_dealer(const actor_context<entity_list>& ctx, list_place place, list_factory make_list)
      : ctx_(ctx), place_(std::move(place)), make_list_(std::move(make_list)) {}

  // The shard has one open request at a time, so no other one overtakes it.
  template <class Request>
  task<behavior<entity_list>> start(Request request, journal store) {
    auto preparing = place_.shard == 0 ? deal() : wait_for_dealer();
    co_await preparing;
    ctx_.self().tell(std::move(request));
    co_return stored_entity_list(place_.name(), store);
  }

 private:
  [[nodiscard]] std::string name_of_numbers() const { return place_.type + ":num_shards"; }
  [[nodiscard]] std::string name_of(std::uint32_t shard, std::uint32_t num_shards) const {
    return list_place{place_.type, shard, num_shards}.name();
  }

  [[nodiscard]] actor_ref<entity_list> open(const std::string& name) const {
    return detail::ref_access::make<entity_list>(
        detail::spawn_own_child(detail::ref_access::get(ctx_.self()).actor, make_list_(name), {},
                                {.home = detail::own_home::beside_network}));
  }

  task<id_list> read(std::string name) {
    const actor_ref<entity_list> list = open(name);
    auto asking = ctx_.ask<get_entities>(list).within(duration::max());
    id_list entries = co_await std::move(asking);
    ctx_.stop(list);
    co_return entries;
  }

  task<void> edit(std::string name, id_list entries, bool is_added) {
    const actor_ref<entity_list> list = open(name);
    while (!entries.empty()) {
      std::vector<list_edit> edits;
      for (; !entries.empty() && edits.size() < edits_a_commit_max; entries.pop_back()) {
        edits.push_back({std::move(entries.back()), is_added});
      }
      auto asking = ctx_.ask<edit_entities>(list, std::move(edits)).within(duration::max());
      (void)co_await std::move(asking);
    }
    ctx_.stop(list);
  }

  task<void> wait_for_dealer() {
    for (bool is_first = true;; is_first = false) {
      auto reading = read(name_of_numbers());
      id_list numbers = co_await reading;
      std::erase(numbers, std::to_string(place_.num_shards));
      if (numbers.empty()) {
        co_return;
      }
      if (is_first) {
        ctx_.log().info("a shard waits until shard 0 has moved the remembered entities",
                        {{"type", place_.type}, {"former_num_shards", numbers.front()}});
      }
      auto pause = ctx_.sleep(dealing_pause);
      co_await pause;
    }
  }

  task<void> deal() {
    const std::string current = std::to_string(place_.num_shards);
    auto reading = read(name_of_numbers());
    id_list numbers = co_await reading;
    if (std::erase(numbers, current) == 0) {
      auto adding = edit(name_of_numbers(), id_list(1, current), true);
      co_await adding;
    }
    for (const std::string& each : numbers) {
      std::uint32_t former = 0;
      (void)std::from_chars(each.data(), each.data() + each.size(), former);
      co_await move_entries(former);
      auto removing = edit(name_of_numbers(), id_list(1, each), false);
      co_await removing;
    }
  }

  task<void> move_entries(std::uint32_t former) {
    std::map<std::uint32_t, id_list> sources;
    std::map<std::uint32_t, id_list> targets;
    for (std::uint32_t shard = 0; shard < former; ++shard) {
      auto reading = read(name_of(shard, former));
      const id_list entries = co_await reading;
      for (const std::string& id : entries) {
        sources[shard].push_back(id);
        targets[detail::shard_number(id, place_.num_shards)].push_back(id);
      }
    }
    for (auto& each : targets) {
      auto adding = edit(name_of(each.first, place_.num_shards), std::move(each.second), true);
      co_await adding;
    }
    for (auto& each : sources) {
      auto removing = edit(name_of(each.first, former), std::move(each.second), false);
      co_await removing;
    }
  }

  actor_context<entity_list> ctx_;
  list_place place_;
  list_factory make_list_;
};

}  // namespace

behavior<entity_list> dealt_entity_list(const list_place& place, const journal& store,
                                        const list_factory& make_list) {
  using context = actor_context<entity_list>;
  return behaviors::setup<entity_list>([=](context& ctx) {
    const auto dealer = std::make_shared<list_dealer>(ctx, place, make_list);
    return behaviors::receive<entity_list>(
        [dealer, store](context& /*ctx*/, edit_entities&& request) {
          return dealer->start(std::move(request), store);
        },
        [dealer, store](context& /*ctx*/, get_entities&& request) {
          return dealer->start(std::move(request), store);
        });
  });
}

}  // namespace casty::sharding
