#include "cluster/node/store_options.hpp"

#include <cmath>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/error.hpp"
#include "consensus/etcd/etcd_store.hpp"
#include "consensus/postgres/postgres_store.hpp"

namespace casty::cluster {

namespace {

// Collects the mistakes of the options, so that one error names all of them.
class option_mistakes {
 public:
  void add_if(bool is_wrong, const std::string& text) {
    if (is_wrong) {
      text_ += (text_.empty() ? "" : "\n") + text;
    }
  }
  void throw_any() const {
    if (!text_.empty()) {
      throw error(errc::bad_argument, text_);
    }
  }

 private:
  std::string text_;
};

void check_unused_options(const cluster_options& options, option_mistakes& mistakes) {
  struct option {
    std::string_view name;
    bool is_ignored;
  };
  const agreed_log_settings& log = options.agreed_log;
  const bool is_etcd = log.engine == agreed_log_engine::etcd;
  const bool is_postgres = log.engine == agreed_log_engine::postgres;
  const std::string store = is_etcd ? "etcd" : "postgres";
  std::vector<std::string_view> ignored;
  for (const option& each : {
           option{"seed_nodes", has_store(options) && !options.seed_nodes.empty()},
           option{"data_dir", has_store(options) && !options.data_dir.empty()},
           option{"member_lease_seconds", !has_store(options) && log.member_lease_seconds != 0},
           option{"conninfo", !is_postgres && !log.conninfo.empty()},
           option{"endpoints", !is_etcd && !log.endpoints.empty()},
           option{"prefix", !is_etcd && log.prefix != agreed_log_settings().prefix},
           option{"user", !is_etcd && !log.user.empty()},
           option{"password", !is_etcd && !log.password.empty()},
           option{"password_file", !is_etcd && !log.password_file.empty()},
           option{"ca", !is_etcd && !log.ca.empty()},
           option{"certificate", !is_etcd && !log.certificate.empty()},
           option{"key", !is_etcd && !log.key.empty()},
       }) {
    if (each.is_ignored) {
      ignored.push_back(each.name);
    }
  }
  std::string names;
  for (const std::string_view each : ignored) {
    names += (names.empty() ? "" : ", ") + std::string(each);
  }
  const bool is_one = ignored.size() == 1;
  mistakes.add_if(!ignored.empty(),
                  names + (is_one ? " has" : " have") + " no effect with the engine '" +
                      (has_store(options) ? store : "raft") + "' of the agreed log; remove " +
                      (is_one ? "it" : "them") + ", or choose another engine");
}

}  // namespace

void check_store_options(const cluster_options& options) {
  option_mistakes mistakes;
  check_unused_options(options, mistakes);
  const agreed_log_settings& log = options.agreed_log;
  mistakes.add_if(!std::isfinite(log.member_lease_seconds) || log.member_lease_seconds < 0,
                  "member_lease_seconds must be from 0 to 300");
  mistakes.add_if(log.engine == agreed_log_engine::postgres && log.conninfo.empty(),
                  "the engine 'postgres' needs conninfo, such as \"host=db dbname=bank\"");
  mistakes.add_if(log.engine == agreed_log_engine::etcd && log.endpoints.empty(),
                  "the engine 'etcd' needs endpoints, such as \"http://127.0.0.1:2379\"");
  mistakes.add_if(
      log.engine == agreed_log_engine::etcd && options.name.find('/') != std::string::npos,
      "the name '" + options.name + "' is a part of the keys in etcd; leave out the '/'");
  mistakes.add_if(!log.password.empty() && !log.password_file.empty(),
                  "password and password_file are both set; remove one of them");
  mistakes.add_if(log.user.empty() != (log.password.empty() && log.password_file.empty()),
                  "etcd needs user together with password or password_file");
  mistakes.add_if(log.certificate.empty() != log.key.empty(),
                  "etcd needs certificate and key together");
  mistakes.throw_any();
}

std::unique_ptr<consensus::store_client> connect_to_store(const cluster_options& options) {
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
}

}  // namespace casty::cluster
