/// @file
/// A private etcd for tests, on the loopback, with its data in a temporary folder.
#pragma once

#include <fcntl.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "consensus/etcd/http_client.hpp"
#include "support/folder.hpp"
#include "support/postgres_journals.hpp"

namespace support {

/// The variable CASTY_ETCD names another program than the `etcd` in PATH.
class etcd_server {
 public:
  /// With the files of a client, the server expects TLS, and the arguments name its own files.
  explicit etcd_server(std::vector<std::string> arguments = {},
                       casty::consensus::http_tls_files client = {})
      : arguments_(std::move(arguments)), client_(std::move(client)) {
    static int port = 23'790;
    const std::string peer = "http://" + host() + ':' + std::to_string(++port);
    url_ = (client_.ca.empty() ? "http://" : "https://") + host() + ':' + std::to_string(++port);
    const char* const program = std::getenv("CASTY_ETCD");  // NOLINT(concurrency-mt-unsafe)
    arguments_.insert(
        arguments_.begin(),
        {program == nullptr ? "etcd" : program, "--data-dir=" + folder_.file("data"),
         "--listen-client-urls=" + url_, "--advertise-client-urls=" + url_,
         "--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
         "--initial-cluster=default=" + peer, "--bcrypt-cost=4", "--unsafe-no-fsync"});
    start();
  }
  etcd_server(const etcd_server&) = delete;
  etcd_server& operator=(const etcd_server&) = delete;
  ~etcd_server() { stop(); }

  /// Each test process has its own address.
  [[nodiscard]] static std::string host() {
    return "127.7." + std::to_string(::getpid() / 250 % 250) + '.' +
           std::to_string((::getpid() % 250) + 1);
  }
  [[nodiscard]] const std::string& url() const noexcept { return url_; }
  [[nodiscard]] std::string address() const { return url_.substr(url_.rfind('/') + 1); }

  void start() {
    std::vector<char*> words;
    words.reserve(arguments_.size() + 1);
    for (std::string& each : arguments_) {
      words.push_back(each.data());
    }
    words.push_back(nullptr);
    const std::string log = folder_.file("log");
    process_ = ::fork();
    if (process_ == 0) {
      ::dup2(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600), STDERR_FILENO);
      ::execvp(words.front(), words.data());
      std::_Exit(127);
    }
    pg::await([&] {
      if (process_ < 0 || ::waitpid(process_, nullptr, WNOHANG) != 0) {
        throw std::runtime_error("etcd does not start; is it installed? " + folder::text_of(log));
      }
      return is_ready();
    });
  }
  void stop() noexcept {
    if (process_ > 0) {
      ::kill(process_, SIGKILL);
      ::waitpid(std::exchange(process_, 0), nullptr, 0);
    }
  }
  void send_signal(int number) const noexcept { ::kill(process_, number); }

  /// A request of an administrator. Returns the reply.
  std::string post(const std::string& target, const std::string& json,
                   const casty::consensus::http_client::headers& headers = {}) const {
    const casty::duration timeout = casty::duration::seconds(30);
    casty::consensus::http_client client(client_);
    client.connect(casty::consensus::http_endpoint::parse(url_), {address()}, timeout);
    return client.post("/v3/" + target, json, headers, timeout).body;
  }

 private:
  [[nodiscard]] bool is_ready() const {
    try {
      const std::string reply = post("kv/range", R"({"key": "AA=="})");
      return pg::has(reply, "header") || pg::has(reply, "user name is empty") ||
             pg::has(folder::text_of(folder_.file("log")), "incompatible key usage");
    } catch (const casty::error&) {
      return false;
    }
  }

  folder folder_;
  std::vector<std::string> arguments_;
  casty::consensus::http_tls_files client_;
  std::string url_;
  pid_t process_ = 0;
};

}  // namespace support
