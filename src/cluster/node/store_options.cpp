#include "cluster/node/store_options.hpp"

#include <cmath>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "casty/config/settings.hpp"
#include "casty/core/error.hpp"
#include "cluster/state/list_text.hpp"
#include "consensus/etcd/etcd_store.hpp"
#include "consensus/postgres/postgres_store.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"

namespace casty::cluster {

namespace {

// The values of the options, under their names in `configuration::cluster_places`.
std::map<std::string, std::vector<std::string>> store_values(
    const agreed_log_settings& log, const std::vector<std::string>& seed_nodes,
    const std::string& data_dir) {
  return {{"seed_nodes", seed_nodes},
          {"data_dir", {data_dir}},
          {"log.engine", {std::to_string(static_cast<int>(log.engine))}},
          {"log.member_lease_seconds", {std::to_string(log.member_lease_seconds)}},
          {"log.conninfo", {log.conninfo}},
          {"log.endpoints", log.endpoints},
          {"log.prefix", {log.prefix}},
          {"log.user", {log.user}},
          {"log.password", {log.password}},
          {"log.password_file", {log.password_file}},
          {"log.ca", {log.ca}},
          {"log.certificate", {log.certificate}},
          {"log.key", {log.key}}};
}

// Returns "casty.toml:7:1: " for the first of the keys whose value comes from the file.
std::string place_of_keys(const cluster_options& options,
                          const std::vector<std::string_view>& keys) {
  const configuration* const config = options.config.get();
  if (config == nullptr) {
    return {};
  }
  const cluster_settings& file = config->cluster;
  auto written = store_values(file.log, file.seed_nodes, file.data_dir.value_or(""));
  auto used = store_values(options.agreed_log, options.seed_nodes, options.data_dir);
  for (const std::string_view each : keys) {
    const std::string key = (used.contains(std::string(each)) ? "" : "log.") + std::string(each);
    if (config->cluster_places.contains(key) && written[key] == used[key]) {
      return config->cluster_places.at(key) + ": ";
    }
  }
  return {};
}

// The key that the client of a store has refused. Its error names a file that it cannot use.
std::string_view refused_key(const agreed_log_settings& log, std::string_view refusal) {
  for (const auto& [key, path] :
       {std::pair("password_file", log.password_file), std::pair("key", log.key),
        std::pair("certificate", log.certificate), std::pair("ca", log.ca)}) {
    if (!path.empty() && refusal.find(path) != std::string_view::npos) {
      return key;
    }
  }
  return log.engine == agreed_log_engine::etcd ? "endpoints" : "conninfo";
}

// Collects the mistakes of the options, so that one error names all of them.
class option_mistakes {
 public:
  explicit option_mistakes(const cluster_options& options) noexcept : options_(options) {}

  void add_if(bool is_wrong, const std::string& text,
              const std::vector<std::string_view>& keys = {}) {
    if (is_wrong) {
      text_ += (text_.empty() ? "" : "\n") + place_of_keys(options_, keys) + text;
    }
  }
  void throw_any() const { reject_if(!text_.empty(), text_); }

 private:
  const cluster_options& options_;
  std::string text_;
};

void check_unused_options(const cluster_options& options, option_mistakes& mistakes) {
  const agreed_log_settings& log = options.agreed_log;
  const bool is_etcd = log.engine == agreed_log_engine::etcd;
  const bool is_postgres = log.engine == agreed_log_engine::postgres;
  const std::string store = is_etcd ? "etcd" : "postgres";
  std::vector<std::string_view> ignored;
  const auto check = [&](std::string_view name, bool is_ignored) {
    if (is_ignored) {
      ignored.push_back(name);
    }
  };
  check("seed_nodes", has_store(options) && !options.seed_nodes.empty());
  check("data_dir", has_store(options) && !options.data_dir.empty());
  check("member_lease_seconds", !has_store(options) && log.member_lease_seconds != 0);
  check("conninfo", !is_postgres && !log.conninfo.empty());
  check("endpoints", !is_etcd && !log.endpoints.empty());
  check("prefix", !is_etcd && log.prefix != agreed_log_settings().prefix);
  check("user", !is_etcd && !log.user.empty());
  check("password", !is_etcd && !log.password.empty());
  check("password_file", !is_etcd && !log.password_file.empty());
  check("ca", !is_etcd && !log.ca.empty());
  check("certificate", !is_etcd && !log.certificate.empty());
  check("key", !is_etcd && !log.key.empty());
  const bool is_one = ignored.size() == 1;
  mistakes.add_if(!ignored.empty(),
                  list_text(ignored) + (is_one ? " has" : " have") +
                      " no effect with the engine '" + (has_store(options) ? store : "raft") +
                      "' of the agreed log; remove " + (is_one ? "it" : "them") +
                      ", or choose another engine",
                  ignored);
}

}  // namespace

void check_store_options(const cluster_options& options) {
  option_mistakes mistakes(options);
  check_unused_options(options, mistakes);
  const agreed_log_settings& log = options.agreed_log;
  const bool is_etcd = log.engine == agreed_log_engine::etcd;
  mistakes.add_if(!std::isfinite(log.member_lease_seconds) || log.member_lease_seconds < 0,
                  "member_lease_seconds must be from 0 to 300");
  mistakes.add_if(log.engine == agreed_log_engine::postgres && log.conninfo.empty(),
                  "the engine 'postgres' needs conninfo, such as \"host=db dbname=bank\"",
                  {"engine"});
  mistakes.add_if(is_etcd && log.endpoints.empty(),
                  "the engine 'etcd' needs endpoints, such as \"http://127.0.0.1:2379\"",
                  {"engine"});
  mistakes.add_if(
      is_etcd && options.name.find('/') != std::string::npos,
      "the name '" + options.name + "' is a part of the keys in etcd; leave out the '/'");
  mistakes.add_if(!log.password.empty() && !log.password_file.empty(),
                  "password and password_file are both set; remove one of them",
                  {"password", "password_file"});
  mistakes.add_if(
      is_etcd && log.user.empty() != (log.password.empty() && log.password_file.empty()),
      "etcd needs user together with password or password_file",
      {"user", "password", "password_file"});
  mistakes.add_if(is_etcd && log.certificate.empty() != log.key.empty(),
                  "etcd needs certificate and key together", {"certificate", "key"});
  mistakes.throw_any();
}

std::unique_ptr<consensus::store_client> connect_to_store(const cluster_options& options) try {
  switch (options.agreed_log.engine) {
    case agreed_log_engine::raft:
      break;
    case agreed_log_engine::postgres:
#ifdef CASTY_HAS_POSTGRES
      return consensus::connect_to_postgres(options.agreed_log.conninfo, options.name);
#else
      throw error(errc::bad_argument,
                  "this casty was built without PostgreSQL; install libpq, and build it again");
#endif
    case agreed_log_engine::etcd:
      return consensus::connect_to_etcd(options.agreed_log, options.name);
  }
  return nullptr;
} catch (const error& refused) {
  if (refused.code() != errc::bad_argument) {
    throw;
  }
  const std::string text(detail::detail_of(refused));
  throw error(errc::bad_argument,
              place_of_keys(options, {refused_key(options.agreed_log, text)}) + text);
}

}  // namespace casty::cluster
