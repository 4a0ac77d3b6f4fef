#include "node_client.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/value_to.hpp>

#include "arguments.hpp"
#include "net/transport/host_and_port.hpp"
#include "observe/local_client.hpp"
#include "observe/local_server.hpp"
#include "os/files.hpp"

namespace tool {

namespace {

namespace filesystem = std::filesystem;
namespace json = boost::json;

// Returns nothing if the process of the socket has ended.
std::optional<std::string> ask(const std::string& path, const std::string& request) {
  return casty::observe::ask_local_server(path, "casty 1 " + request + "\n");
}

// The program only does remoting, or has only an observer.
struct no_cluster : std::runtime_error {
  using std::runtime_error::runtime_error;
};

json::object read(const std::string& path, const std::string& reply) {
  if (reply.empty()) {
    throw std::runtime_error(path + ": the node has closed the connection");
  }
  boost::system::error_code failed;
  const json::value value = json::parse(reply, failed, {}, {.max_depth = 2048});
  if (failed || !value.is_object()) {
    throw std::runtime_error(path + ": the node does not reply with JSON");
  }
  const json::object& result = value.get_object();
  if (const json::value* const refusal = result.if_contains("error"); refusal != nullptr) {
    const auto reason = json::value_to<std::string>(*refusal);
    if (const json::value* const has_cluster = result.if_contains("has_cluster");
        has_cluster != nullptr && *has_cluster == false) {
      throw no_cluster(reason);
    }
    throw std::runtime_error(reason);
  }
  return result;
}

// Other users could create a folder of this name where files are temporary, or sockets in a folder
// that they can open. Nodes do not use such folders either.
bool is_own(const std::string& folder) { return casty::os::is_private_folder(folder); }

// XDG_RUNTIME_DIR selects one folder, if a node has created it.
std::vector<std::string> sockets() {
  std::vector<std::string> folders = casty::observe::local_socket_folders();
  if (std::getenv("XDG_RUNTIME_DIR") != nullptr && is_own(folders.front())) {
    folders.resize(1);
  }
  std::vector<std::string> found;
  for (const std::string& folder : folders) {
    std::error_code unreadable;
    if (!is_own(folder)) {
      continue;
    }
    for (const auto& each : filesystem::directory_iterator(folder, unreadable)) {
      if (each.path().extension() == ".sock") {
        found.push_back(each.path().string());
      }
    }
  }
  return found;
}

// The file is named after the node, unless the address is too long. So a node that does not reply
// delays only those who do not choose another one.
std::vector<std::string> sockets_beginning_with(const std::string& name) {
  std::vector<std::string> paths = sockets();
  std::ranges::sort(paths, {}, [&](const std::string& path) {
    return std::pair(!casty::net::is_same_address(filesystem::path(path).stem().string(), name),
                     path);
  });
  return paths;
}

}  // namespace

node_client::node_client(const std::string& address, bool any_member) {
  const std::vector<std::string> paths = sockets_beginning_with(address);
  std::string running;
  std::string silent;
  std::string with_clusters;
  std::set<std::string> clusters;
  int nodes = 0;
  for (const std::string& path : paths) {
    try {
      const std::optional<std::string> reply = ask(path, "status");
      if (!reply) {
        continue;
      }
      const json::object status = read(path, *reply);
      const auto node = json::value_to<std::string>(status.at("node"));
      if (casty::net::is_same_address(node, address)) {
        path_ = path;
        return;
      }
      path_ = path;
      // A node without a cluster counts as one of its own.
      clusters.insert(status.at("is_member").as_bool()
                          ? json::value_to<std::string>(status.at("cluster_id"))
                          : node);
      ++nodes;
      running += (running.empty() ? "" : ", ") + node;
      with_clusters += (nodes == 1 ? "" : ", ") + node + " (cluster " +
                       json::value_to<std::string>(status.at("cluster")) + ')';
    } catch (const no_cluster&) {
      continue;
    } catch (const std::exception& failed) {
      silent += std::string("; ") + failed.what();
    }
  }
  if (clusters.size() > 1) {
    running = with_clusters;
  }
  if (running.empty()) {
    throw std::runtime_error("no node of this user runs on this machine as a member of a cluster" +
                             silent);
  }
  if (!address.empty()) {
    throw std::runtime_error("no node " + address + " of this user runs on this machine, only " +
                             running + silent);
  }
  if (nodes > 1 && !(any_member && clusters.size() == 1)) {
    throw usage_error("several nodes run on this machine: choose one with --node: " + running);
  }
}

node_client node_client::of_program(const std::string& name) {
  node_client found;
  std::string running;
  std::string silent;
  int programs = 0;
  for (const std::string& path : sockets_beginning_with(name)) {
    try {
      if (const std::optional<std::string> reply = ask(path, "get /api/program")) {
        const auto own_name = json::value_to<std::string>(read(path, *reply).at("name"));
        found.path_ = path;
        if (own_name == name || casty::net::is_same_address(own_name, name)) {
          return found;
        }
        running += (++programs == 1 ? "" : ", ") + own_name;
      }
    } catch (const std::exception& failed) {
      silent += std::string("; ") + failed.what();
    }
  }
  if (programs == 0) {
    throw std::runtime_error(
        "no node, and no program with a casty::observer, of this user replies on this machine" +
        silent);
  }
  if (!name.empty()) {
    throw std::runtime_error("no program " + name + " of this user replies on this machine, only " +
                             running + silent);
  }
  if (programs > 1) {
    throw usage_error("several programs run on this machine: choose one with --node: " + running);
  }
  return found;
}

json::object node_client::get(const std::string& target) const { return send("get " + target); }

casty::os::process_id node_client::process() const {
  return casty::observe::process_of_local_server(path_);
}

std::string node_client::exchange(const std::string& request) const {
  constexpr std::size_t bytes_max = casty::observe::local_server::request_bytes_max;
  if (request.size() + sizeof("casty 1 ") > bytes_max) {
    throw usage_error("the arguments are too long; in percent-encoding, the limit is " +
                      std::to_string(bytes_max / 1024) + " KiB");
  }
  std::optional<std::string> reply = ask(path_, request);
  if (!reply) {
    throw std::runtime_error("the node has ended");
  }
  return std::move(*reply);
}

json::object node_client::send(const std::string& request) const {
  return read(path_, exchange(request));
}

job_result node_client::run_job(const std::string& request) const {
  const std::string polling =
      "result " + json::value_to<std::string>(read(path_, exchange(request)).at("job"));
  for (;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    const std::string reply = exchange(polling);
    const std::size_t output_at = reply.find('\n') + 1;
    const json::object head = read(path_, reply.substr(0, output_at));
    if (const json::value* const bytes = head.if_contains("bytes")) {
      const auto size = bytes->to_number<std::size_t>();
      if (reply.size() - output_at < size) {
        throw std::runtime_error(path_ + ": the node has closed the connection");
      }
      return {head.at("result"), reply.substr(output_at, size)};
    }
  }
}

}  // namespace tool
