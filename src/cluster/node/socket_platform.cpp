#include "cluster/node/socket_platform.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <future>
#include <system_error>
#include <utility>

#include "cluster/node/credential_report.hpp"
#include "cluster/node/store_options.hpp"
#include "cluster/services/node_hosting.hpp"
#include "cluster/services/storage_place.hpp"
#include "consensus/threaded_store.hpp"
#include "net/transport/host_and_port.hpp"
#include "os/process.hpp"
#include "persistence/folders.hpp"
#include "persistence/postgres/open_journal.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::cluster {

namespace {

constexpr duration poll_again_after = duration::milliseconds(2);

std::string address_text(const std::string& host, std::uint16_t port) {
  const bool is_six = host.find(':') != std::string::npos;
  return (is_six ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

// For port 0, only the bound socket knows the port.
std::string bind(net::tcp_transport& network, const cluster_options& options) {
  network.bind(address_text(options.host, options.port));
  return network.listens_at();
}

std::unique_ptr<net::tls_transport> tls_over(net::tcp_transport& below, const logger& log,
                                             const cluster_options& options, bool listens,
                                             credential_report& report, net::file_checks& checks) {
  if (!options.tls) {
    return nullptr;
  }
  const std::string own_host(options.advertise.empty() ? options.host
                                                       : net::parts_of(options.advertise).host);
  const net::tls_options files{resolved_path(options.tls->ca),
                               resolved_path(options.tls->certificate),
                               resolved_path(options.tls->key),
                               resolved_path(options.tls->crl),
                               own_host,
                               !listens};
  const net::tls_hooks hooks{
      .report =
          [log](std::string_view reason) {
            log.error("new certificates cannot be used, the old ones stay", {{"reason", reason}});
          },
      .warn = [log](std::string_view event) { log.warning("certificates", {{"event", event}}); },
      .checked = [&report](const net::certificate_status& status) { report.update(status); },
      .reloaded = [log] { log.info("the changed TLS files are in use"); },
      .run_aside =
          [&checks](std::function<void()> look, std::function<void()> done) {
            checks.begin(std::move(look), std::move(done));
          }};
  return std::make_unique<net::tls_transport>(below, files, hooks);
}

}  // namespace

duration poll_pause_max(std::size_t required_quorum) noexcept {
  return duration::milliseconds(std::clamp<std::size_t>(required_quorum / 5, 2, 20));
}

// Several threads may terminate a node at once.
struct socket_platform::waiting_thread {
  const std::function<bool()>& done;
  duration until;
  std::promise<void> ended = {};
  std::unique_ptr<net::operation> next_poll = {};
  duration pause = poll_again_after;
};

socket_platform::socket_platform(const logger& log, const cluster_options& options,
                                 net::name_lookup look_up, bool listens)
    : tcp_(options.address_map, {.look_up = std::move(look_up),
                                 .report =
                                     [log](std::string_view reason) {
                                       log.error("connections cannot be accepted",
                                                 {{"reason", reason}});
                                     }}),
      listens_at_(listens ? bind(tcp_, options) : std::string()),
      poll_pause_max_(poll_pause_max(options.required_quorum)),
      credentials_(std::make_shared<credential_report>(options)),
      tls_(tls_over(tcp_, log, options, listens, *credentials_, tls_checks_)) {
#ifdef CASTY_HAS_POSTGRES
  // The storage is opened only after the wait for `required_quorum`.
  if (!options.storage.empty() && kind_of_storage(options.storage) == storage_engine::postgres) {
    (void)postgres::name_of_database(options.storage);
  }
#endif
  if (std::unique_ptr<consensus::store_client> client = connect_to_store(options)) {
    store_ = std::make_unique<consensus::threaded_store>(std::move(client), tcp_);
  }
}

socket_platform::socket_platform(actor_system& system, const cluster_options& options,
                                 net::name_lookup look_up, bool listens)
    : socket_platform(system.log(), options, std::move(look_up), listens) {
  enlist(detail::services_of(system)->measures.sources, credentials_);
}

net::transport& socket_platform::transport() noexcept {
  return tls_ != nullptr ? static_cast<net::transport&>(*tls_) : tcp_;
}

std::uint64_t socket_platform::incarnation() const noexcept { return net::new_incarnation(); }

std::size_t socket_platform::descriptors_max() const noexcept { return os::descriptors_max(); }

void socket_platform::wait_until(const std::function<bool()>& done, duration timeout) {
  waiting_thread waiting{done, tcp_.now() + timeout};
  tcp_.post([&] { poll(waiting); });
  waiting.ended.get_future().wait();
}

void socket_platform::poll(waiting_thread& waiting) {
  if (waiting.done() || tcp_.now() >= waiting.until) {
    waiting.next_poll.reset();
    waiting.ended.set_value();
    return;
  }
  const duration pause =
      std::exchange(waiting.pause, std::min(waiting.pause + poll_again_after, poll_pause_max_));
  waiting.next_poll = tcp_.after(pause, [this, &waiting] { poll(waiting); });
}

}  // namespace casty::cluster
