#include "observe/station.hpp"

#include <algorithm>
#include <exception>

#include "casty/config/settings.hpp"
#include "core/reject_if.hpp"
#include "observe/journal_views.hpp"
#include "observe/json_text.hpp"
#include "observe/routes.hpp"
#include "os/process.hpp"
#include "persistence/admission.hpp"
#include "persistence/commit_counter.hpp"

namespace casty::observe {

namespace {

constexpr std::string_view get_prefix = "casty 1 get ";
constexpr duration journal_read_timeout = duration::seconds(3);

lane lane_of_line(std::string_view line) {
  const bool is_inspection = line.starts_with(get_prefix) && !line.ends_with(" /api/program");
  return is_inspection ? lane::inspections : lane::checks;
}

std::string refusal_line(const std::string& reason, bool has_cluster) {
  return json_object({{"version", "1"},
                      {"error", json_string(reason)},
                      {"has_cluster", json_bool(has_cluster)}}) +
         '\n';
}

// A name keeps its number, so that its counters never begin again. Further names count as `other`.
void name_in_metrics(detail::system_measures& measures, const journal& store,
                     const std::string& name) {
  const auto commits = [weak = detail::journal_access::weak(store)] {
    const auto counter = std::dynamic_pointer_cast<detail::commit_counter>(weak.lock());
    return counter == nullptr ? std::nullopt : std::optional(counter->commits());
  };
  measures.journal_names.change([&](std::vector<detail::journal_name>& names) {
    const auto at = static_cast<std::size_t>(
        std::ranges::find(names, name, &detail::journal_name::name) - names.begin());
    if (at < detail::named_journals_max) {
      names.resize(std::max(names.size(), at + 1));
      names[at] = {name, commits};
      measures.named_journals.at(at) = &*store;
    }
  });
}

}  // namespace

std::shared_ptr<station> station::of_system(actor_system& system, const std::string& name) {
  detail::system_services& services = *detail::services_of(system);
  reject_if(services.owned_platform == nullptr,
            "an observer needs a system with threads; in tests, use casty::metrics_of");
  return services.measures.observer.change([&](std::weak_ptr<void>& known) {
    auto shared = std::static_pointer_cast<station>(known.lock());
    if (shared == nullptr) {
      shared = std::make_shared<station>(
          system, name.empty() ? services.name + ':' + std::to_string(os::this_process()) : name);
      known = shared;
    }
    return shared;
  });
}

station::station(actor_system& system, const std::string& name)
    : views_(system, name), threads_([log = system.log()](const char* reason) {
        log.error("the observer has lost a request", {{"reason", reason}});
      }) {
  detail::services_of(system)->measures.is_observed = true;
  try {
    socket_.emplace(
        threads_, name, [this](std::string_view line) { return reply_to_line(line); },
        local_server::options{.lane_of = lane_of_line});
  } catch (const error& failed) {
    system.log().warning("the program casty cannot reach this node", {{"reason", failed.what()}});
  }
}

std::shared_ptr<http_server> station::serve_http(const observer_options& options) {
  const configuration* const config = detail::services_of(views_.system())->config.get();
  const observe_settings section = config == nullptr ? observe_settings() : config->observe;
  const bool is_configured = !options.port && options.host.empty() && options.token_file.empty();
  const std::optional<std::uint32_t> port =
      options.port ? std::optional<std::uint32_t>(*options.port) : section.port;
  if (!port) {
    return nullptr;
  }
  const std::lock_guard lock(http_mutex_);
  if (std::shared_ptr<http_server> running = configured_http_.lock(); running && is_configured) {
    return running;
  }
  const access_rules rules(
      options.host.empty() ? section.host : options.host,
      options.token_file.empty() ? section.token_file.value_or("") : options.token_file);
  auto server = serve_routes(threads_, views_, rules, static_cast<std::uint16_t>(*port));
  if (is_configured) {
    configured_http_ = server;
  }
  if (const std::shared_ptr<node_source> node = views_.member()) {
    node->announce_page(rules.address(), server->port());
  }
  views_.system().log().info("the observer serves HTTP",
                             {{"host", rules.address()}, {"port", server->port()}});
  return server;
}

void station::add_journal(const void* observer, const journal& store, const std::string& name) {
  if (name.empty() || name == "other") {
    throw error(errc::bad_name, "a journal needs a name, and 'other' stands for those without one");
  }
  journals_.change([&](auto& journals) {
    if (!journals.try_emplace(name, added_journal{observer, store}).second) {
      throw error(errc::name_taken, "the observer has a journal '" + name + "' already");
    }
  });
  name_in_metrics(detail::services_of(views_.system())->measures, store, name);
}

void station::forget(const void* observer) {
  views_.conditions().forget(observer);
  journals_.change([&](auto& journals) {
    std::erase_if(journals, [&](const auto& each) { return each.second.observer == observer; });
  });
}

journal station::journal_named(const std::string& name) const {
  const std::map<std::string, added_journal> journals = journals_.get();
  if (journals.empty() && views_.member() != nullptr) {
    throw query_failure{404, views_.name() +
                                 " has added no journal to its observer. For the entities of a "
                                 "cluster, use casty dump TYPE --events, or casty entities TYPE"};
  }
  if (journals.empty()) {
    throw query_failure{404,
                        views_.name() +
                            " has added no journal to its observer; call observer.add(journal, "
                            "\"name\"), or use --file for a closed journal"};
  }
  const auto found = name.empty() && journals.size() == 1 ? journals.begin() : journals.find(name);
  if (found != journals.end()) {
    return found->second.store;
  }
  std::string names;
  for (const auto& [known, added] : journals) {
    names += (names.empty() ? "" : ", ") + known;
  }
  throw query_failure{404, "choose a journal with --journal: " + names};
}

std::string station::reply_to_line(std::string_view line) {
  const std::shared_ptr<node_source> node = views_.member();
  try {
    if (!line.starts_with(get_prefix)) {
      return node != nullptr ? node->reply(line)
                             : refusal_line(views_.name() + " is not a node of a cluster", false);
    }
    const query request(line.substr(get_prefix.size()));
    if (!request.path().starts_with("/journal/")) {
      return views_.view(request) + '\n';
    }
    const journal store = journal_named(request.text("journal"));
    return journal_json(views_.system(), store, request, journal_read_timeout) + '\n';
  } catch (const query_failure& failed) {
    return refusal_line(failed.reason, node != nullptr);
  } catch (const std::exception& failed) {
    return refusal_line(failed.what(), node != nullptr);
  }
}

}  // namespace casty::observe
