#include "cluster/node/client_observer.hpp"

#include "cluster/node/network_queries.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::cluster {

class client_observer::source final : public observe::client_source {
 public:
  explicit source(const parts& observed) : queries_(observed) {}

  void close() { queries_.close(); }

  [[nodiscard]] observe::node_report report() override {
    return queries_.report([](const parts& client) {
      const client_session& session = client.host.session();
      const bool is_connected = client.host.services().shards.has_lease();
      observe::node_report made;
      made.metrics.add({"client_connected", "1 while this client has a session with a lease."}, {},
                       is_connected);
      made.metrics.add({"client_sessions_total", "Sessions that this client has begun."}, {},
                       session.begun_count());
      if (!is_connected) {
        made.findings.push_back({"not_connected", "Requests wait or fail, because " +
                                                      session.search().problems() + '.'});
        made.unready = made.findings.back();
      }
      return made;
    });
  }

  void add_metrics(detail::metric_list& to) override { to.append(report().metrics); }

 private:
  network_queries<parts> queries_;
};

client_observer::client_observer(const parts& observed)
    : source_(std::make_shared<source>(observed)) {
  enlist(observed.node.system()->measures.sources, source_);
}

client_observer::~client_observer() { source_->close(); }

}  // namespace casty::cluster
