#include "observe/actor_tree.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "observe/json_text.hpp"
#include "observe/query.hpp"

namespace casty::observe {

namespace {

using detail::cell;

constexpr std::size_t siblings_max = 200;

// A census visits siblings in a row, so the last path is enough.
class parent_paths {
 public:
  const std::string& of_child(const cell& child) {
    const std::uint64_t number = child.parent == nullptr ? 0 : number_of(child.parent);
    if (std::exchange(number_, number) != number) {
      path_ = number == 0 ? "/user" : std::string(any_ref(handle_of(child.parent)).path().view());
    }
    return path_;
  }

 private:
  std::uint64_t number_ = 0;
  std::string path_ = "/user";
};

// "accounts" for the name "accounts:70".
std::string type_in(const std::string& shard_name) {
  const std::size_t colon = shard_name.rfind(':');
  return colon == std::string::npos ? "" : shard_name.substr(0, colon);
}

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

void mark_cycles(std::vector<actor_row>& rows, const actor_survey& survey) {
  for (const std::vector<actor_row>& cycle : survey.cycles) {
    for (actor_row& row : rows) {
      row.is_in_cycle |= row.state == "waiting" &&
                         std::ranges::find(cycle, row.key, &actor_row::key) != cycle.end();
    }
  }
}

// "accounts:9" comes before "accounts:10".
void sort_by_name(std::vector<actor_row>& rows) {
  std::ranges::sort(rows, {}, [](const actor_row& row) {
    const std::string_view name = row.name;
    return std::tuple(name.substr(0, name.find_last_not_of("0123456789") + 1), name.size(), name);
  });
}

class tree_builder {
 public:
  tree_builder(const detail::system_measures& measures, std::string root, std::uint64_t depth)
      : root_(std::move(root)), depth_(depth), is_found_(root_ == "/user") {
    for (const auto& each : living(measures.entity_types)) {
      entity_types_.insert(each->type);
    }
  }

  bool visit(detail::worker& worker, const cell& actor, std::uint64_t mailbox) {
    const std::string& parent = parents_.of_child(actor);
    const std::uint64_t level = level_below(parent);
    if (level == 0) {
      const detail::path_step* const step = actor.rare == nullptr ? nullptr : actor.rare->path;
      const bool is_named = step != nullptr && step->name_length != 0;
      const std::string path =
          parent + '/' +
          (is_named ? std::string(step->name()) : '$' + std::to_string(number_of(&actor)));
      if (path == root_) {
        is_found_ = true;
        top_.push_back(row_of(worker, actor, mailbox));
      }
      return (root_ + '/').starts_with(path + '/');
    }
    if (level > depth_) {
      return false;
    }
    std::string group = group_of(worker, actor, mailbox);
    if (group.empty() && (shown_[parent] >= siblings_max || rows_.size() >= rows_max)) {
      group = "more actors";
    }
    if (!group.empty()) {
      if (groups_.size() < rows_max || groups_.contains({parent, group})) {
        ++groups_[{parent, group}];
      }
      return false;
    }
    ++shown_[parent];
    rows_.push_back(row_of(worker, actor, mailbox));
    return level < depth_;
  }

  std::string finish(const census_result& census, const actor_survey& survey) {
    std::vector<actor_row> running = census.running;
    std::erase_if(running, [&](const actor_row& row) {
      return !(row.path + '/').starts_with(root_ + '/') ||
             std::ranges::find(rows_, row.key, &actor_row::key) != rows_.end();
    });
    if (!is_found_ && running.empty() && census.is_complete) {
      throw query_failure{404, "no actor has the path '" + root_ + "'; paths begin with /user"};
    }
    mark_cycles(rows_, survey);
    mark_cycles(top_, survey);
    sort_by_name(rows_);
    const std::string groups = json_array(groups_, [](const auto& each) {
      const auto& [key, count] = each;
      return json_object({{"parent", json_string(key.first)},
                          {"name", json_string(key.second)},
                          {"count", std::to_string(count)}});
    });
    return json_object({{"path", json_string(root_)},
                        {"root", top_.empty() ? "null" : json_of(top_.front())},
                        {"actors", json_of(rows_)},
                        {"groups", groups},
                        {"running", json_of(running)},
                        {"is_complete", json_bool(census.is_complete)}});
  }

 private:
  // The level of the children of `parent`: 1 for those of the root, and 0 outside of it.
  [[nodiscard]] std::uint64_t level_below(const std::string& parent) const {
    if (!parent.starts_with(root_) ||
        (parent.size() > root_.size() && parent[root_.size()] != '/')) {
      return 0;
    }
    const std::string_view steps = std::string_view(parent).substr(root_.size());
    return 1 + static_cast<std::uint64_t>(std::ranges::count(steps, '/'));
  }

  // Empty if the actor gets a row of its own.
  [[nodiscard]] std::string group_of(detail::worker& worker, const cell& actor,
                                     std::uint64_t mailbox) const {
    const detail::rare_data* const rare = actor.rare;
    if (rare != nullptr && rare->path != nullptr && rare->path->above == nullptr) {
      return "proxies of remote actors";
    }
    if (mailbox > 1 || (actor.flags & (detail::waiting | detail::restarting)) != 0 ||
        (rare != nullptr && (rare->children != 0 || rare->stash_size != 0))) {
      return {};
    }
    const std::optional<std::string> name = name_of(worker, actor);
    if (!name) {
      return "actors without a name";
    }
    const std::string type = actor.parent == nullptr ? type_in(*name) : "";
    return entity_types_.contains(type) ? "shards of '" + type + "' without entities here" : "";
  }

  std::string root_;
  std::uint64_t depth_;
  bool is_found_;
  std::set<std::string> entity_types_;
  parent_paths parents_;
  std::vector<actor_row> top_;
  std::vector<actor_row> rows_;
  std::unordered_map<std::string, std::size_t> shown_;
  std::map<std::pair<std::string, std::string>, std::uint64_t> groups_;
};

}  // namespace

std::string tree_json(detail::worker_pool& system, const std::string& path, std::uint64_t depth,
                      const actor_survey& survey) {
  const std::string root = path.substr(0, path.find_last_not_of('/') + 1);
  tree_builder builder(system.measures, root.empty() ? "/user" : root, depth);
  const census_result census =
      take_census(system, [&](detail::worker& worker, const cell& actor, std::uint64_t mailbox) {
        return builder.visit(worker, actor, mailbox);
      });
  return builder.finish(census, survey);
}

found_entities find_entities(detail::worker_pool& system, const entity_search& search,
                             const actor_survey& survey) {
  const auto is_shard = [&](const std::string& path) {
    return search.shard ? path == "/user/" + search.type + ':' + std::to_string(*search.shard)
                        : parent_of(path) == "/user" && type_in(path) == "/user/" + search.type;
  };
  const auto matches = [&](const std::string& id) {
    return search.shard ? id == search.id : id.starts_with(search.id);
  };
  found_entities found;
  parent_paths parents;
  const census_result census =
      take_census(system, [&](detail::worker& worker, const cell& actor, std::uint64_t mailbox) {
        if (actor.parent != nullptr && !is_shard(parents.of_child(actor))) {
          return false;
        }
        const std::optional<std::string> name = name_of(worker, actor);
        if (actor.parent == nullptr) {
          return name && is_shard("/user/" + *name);
        }
        if (name && matches(*name) && ++found.count <= rows_max) {
          found.rows.push_back(row_of(worker, actor, mailbox));
        }
        return false;
      });
  for (const actor_row& each : census.running) {
    if (is_shard(parent_of(each.path)) && matches(each.name)) {
      found.count +=
          1 - std::erase_if(found.rows, [&](const auto& row) { return row.key == each.key; });
      found.rows.resize(std::min(found.rows.size(), rows_max - 1));
      found.rows.push_back(each);
    }
  }
  found.is_complete = census.is_complete;
  mark_cycles(found.rows, survey);
  sort_by_name(found.rows);
  return found;
}

}  // namespace casty::observe
