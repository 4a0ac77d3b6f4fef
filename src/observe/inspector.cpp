#include "observe/inspector.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "casty/config/settings.hpp"
#include "casty/core/version.hpp"
#include "observe/actor_tree.hpp"
#include "observe/json_text.hpp"
#include "os/process.hpp"

namespace casty::observe {

namespace {

// Views are reused for this time, so many clients cost no more than one.
constexpr std::int64_t reuse_ns = 500'000'000;
// A survey of many actors is reused for longer, so that workers spend at most 5 % on surveys.
constexpr std::int64_t reuse_factor = 20;
constexpr std::int64_t reuse_ns_max = 10'000'000'000;
constexpr std::uint64_t tree_depth_max = 64;
constexpr std::size_t waiting_rows_max = 20;

std::string json_of(const finding& found) {
  return json_object({{"kind", json_string(found.kind)},
                      {"is_problem", json_bool(found.is_problem)},
                      {"text", json_string(found.text)}});
}

std::string json_of(const std::optional<finding>& found) {
  return found ? json_of(*found) : "null";
}

// Problems come first.
std::string json_of(const std::vector<finding>& findings) {
  std::vector<std::string> values;
  for (const bool is_problem : {true, false}) {
    for (const finding& each : findings) {
      if (each.is_problem == is_problem) {
        values.push_back(json_of(each));
      }
    }
  }
  return json_array(values);
}

}  // namespace

client_source::~client_source() = default;
finding_source::~finding_source() = default;

inspector::inspector(actor_system& system, std::string name)
    : system_(system),
      pool_(detail::pool_of(*detail::services_of(system))),
      name_(std::move(name)),
      began_(pool_.now().count()),
      last_reading_{metrics_of(system), began_} {}

void inspector::set_node(const std::shared_ptr<node_source>& node) {
  node_.change([&](std::shared_ptr<node_source>& current) { current = node; });
  enlist(pool_.measures.sources, node);
}

std::shared_ptr<node_source> inspector::member() const {
  const std::shared_ptr<node_source> node = node_.get();
  return node != nullptr && node->has_cluster() ? node : nullptr;
}

std::shared_ptr<const node_report> inspector::report() const {
  if (const std::shared_ptr<node_source> node = member()) {
    return node->report();
  }
  for (const auto& each : living(pool_.measures.sources)) {
    if (auto* const client = dynamic_cast<client_source*>(each.get())) {
      return std::make_shared<const node_report>(client->report());
    }
  }
  return nullptr;
}

std::optional<finding> inspector::check_alive() const {
  return death_of(pool_, pool_.now().count());
}

std::optional<finding> inspector::check_ready() const {
  return conditions_.obstacle(pool_, report().get());
}

std::string inspector::view(const query& request) {
  const std::string& path = request.path();
  const std::shared_ptr<node_source> node = member();
  if (path == "/api/program") {
    return program();
  }
  if (path == "/api/overview") {
    return overview();
  }
  if (path == "/api/tree") {
    const std::uint64_t depth = request.number("depth", 1);
    if (depth == 0 || depth > tree_depth_max) {
      throw query_failure{400, "depth is " + std::to_string(depth) + "; allowed are 1 to 64"};
    }
    return tree_json(pool_, request.text("path"), depth, survey()->actors);
  }
  if (path == "/api/entities") {
    return entities(request.text("type"), request.text("prefix"));
  }
  if (path == "/api/entity") {
    return entity(request.text("type"), request.text("id"));
  }
  if (path == "/api/entity-data" && node != nullptr) {
    return entity_data(*node, request);
  }
  if (path == "/api/losses") {
    return losses_json(pool_);
  }
  if (path == "/api/cluster") {
    return node == nullptr ? "null" : node->reply("casty 1 status");
  }
  if (path == "/api/data") {
    return node == nullptr ? "[]" : node->data();
  }
  throw query_failure{404, "unknown request " + path};
}

// The program casty uses the same two requests of the node, without this key.
std::string inspector::entity_data(node_source& node, const query& request) const {
  if (const configuration* const config = pool_.config.get();
      config == nullptr || !config->observe.shows_entity_data) {
    throw query_failure{403,
                        "casty entity TYPE ID --show prints its state and events. This page shows "
                        "them with shows_entity_data in [observe]."};
  }
  return node.reply(
      request.has("listing")
          ? "casty 1 entities-page " + percent_encoded(request.text("listing"))
          : "casty 1 work ?action=show&type=" + percent_encoded(request.text("type")) +
                "&id=" + percent_encoded(request.text("id")));
}

std::shared_ptr<const inspector::timed_survey> inspector::survey() {
  const std::lock_guard lock(survey_mutex_);
  const std::int64_t begin = pool_.now().count();
  if (survey_ == nullptr || begin >= survey_->valid_until) {
    actor_survey actors = survey_actors(pool_);
    const std::int64_t end = pool_.now().count();
    const std::int64_t reuse = std::clamp((end - begin) * reuse_factor, reuse_ns, reuse_ns_max);
    survey_ =
        std::make_shared<const timed_survey>(timed_survey{std::move(actors), end, end + reuse});
  }
  return survey_;
}

std::string inspector::program() const {
  return json_object(
      {{"name", json_string(name_)},
       {"system", json_string(pool_.name)},
       {"pid", std::to_string(os::this_process())},
       {"casty", json_string(version())},
       {"has_cluster", json_bool(member() != nullptr)},
       {"uptime_seconds", std::to_string((pool_.now().count() - began_) / 1'000'000'000)}});
}

std::string inspector::overview() {
  const std::lock_guard lock(overview_mutex_);
  if (!last_overview_.empty() && pool_.now().count() - last_reading_.taken_at < reuse_ns) {
    return last_overview_;
  }
  const std::shared_ptr<const timed_survey> surveyed = survey();
  std::vector<finding> findings = finder_.findings_of(pool_, surveyed->actors, surveyed->taken_at);
  if (const std::shared_ptr<const node_report> reported = report()) {
    // A fault of another node is often the cause of slow journals and failed asks here.
    const auto place = std::ranges::find_if(findings, [](const finding& each) {
      return each.kind != "blocked_handler" && each.kind != "overloaded_workers";
    });
    findings.insert(place, reported->findings.begin(), reported->findings.end());
  }
  const std::optional<finding> unready = check_ready();
  const std::int64_t now = pool_.now().count();
  reading current{metrics_of(system_), now};
  last_overview_ = json_object(
      {{"program", program()},
       {"findings", json_of(findings)},
       {"not_alive", json_of(check_alive())},
       {"not_ready", json_of(unready)},
       {"activity", activity_json(pool_, last_reading_, current)},
       {"mailboxes", observe::json_of(surveyed->actors.mailboxes)},
       {"waiting", observe::json_of(at_most(waiting_rows_max, surveyed->actors.waiting))},
       {"is_complete", json_bool(surveyed->actors.is_complete)}});
  last_reading_ = std::move(current);
  return last_overview_;
}

std::string inspector::entities(const std::string& type, const std::string& prefix) {
  const found_entities found = find_entities(pool_, {type, prefix}, survey()->actors);
  return json_object({{"entities", observe::json_of(found.rows)},
                      {"count", std::to_string(found.count)},
                      {"is_complete", json_bool(found.is_complete)}});
}

std::string inspector::entity(const std::string& type, const std::string& id) {
  const std::shared_ptr<node_source> node = member();
  if (node == nullptr) {
    throw query_failure{404, name_ + " is not a node of a cluster, so it has no entities"};
  }
  const auto types = living(pool_.measures.entity_types);
  const auto used = std::ranges::find(types, type, &detail::entity_meter::type);
  if (used == types.end()) {
    throw query_failure{
        404, name_ + " does not use the type '" + type + "'; casty cluster shards lists the types"};
  }
  const std::uint32_t shard = (*used)->shard_of(id);
  const std::optional<entity_place> place = node->place_of(type, shard);
  if (!place) {
    throw query_failure{503, name_ + " has no shard table yet; see casty cluster members"};
  }
  const found_entities found = find_entities(pool_, {type, id, shard}, survey()->actors);
  return json_object({{"type", json_string(type)},
                      {"id", json_string(id)},
                      {"shard", std::to_string(shard)},
                      {"owner", place->owner.empty() ? "null" : json_string(place->owner)},
                      {"is_local", json_bool(place->is_local)},
                      {"obstacle", json_string(place->obstacle)},
                      {"page", json_string(place->page)},
                      {"actor", found.rows.empty() ? "null" : observe::json_of(found.rows.front())},
                      {"is_complete", json_bool(found.is_complete)}});
}

}  // namespace casty::observe
