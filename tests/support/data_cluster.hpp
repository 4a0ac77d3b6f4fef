/// @file
/// Simulated clusters whose nodes have opened distributed data. Tests call the handles directly.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "casty/ddata.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace support {

struct data_cluster {
  [[nodiscard]] const casty::distributed_data& operator[](unsigned node) const {
    return objects.at(node);
  }

  simulation::cluster& c;
  std::map<unsigned, casty::distributed_data>& objects;
};

using data_opener = std::function<casty::distributed_data(simulation::node&)>;

inline casty::distributed_data open_in_memory(simulation::node& node) {
  return node.system().distributed({.num_shards = 4});
}

inline simulation::options data_nodes(unsigned nodes = 3) {
  simulation::options options = three_founders(1, nodes);
  options.length = {};
  options.node.seed_nodes.resize(nodes < 3 ? 1 : 3);
  return options;
}

/// Runs the scenario when the cluster has formed.
inline void with_data(const std::function<void(data_cluster&)>& scenario,
                      const data_opener& open = open_in_memory,
                      const simulation::options& options = data_nodes()) {
  using objects = std::map<unsigned, casty::distributed_data>;
  (void)simulation::run<objects>(
      options,
      [&](simulation::node& node, objects& opened) {
        opened.insert_or_assign(node.number(), open(node));
      },
      [&](simulation::cluster& c, objects& opened) {
        c.eventually("one cluster", [&] { return is_whole(c); }, casty::duration::seconds(10));
        c.run_for(casty::duration::seconds(3));
        data_cluster nodes{c, opened};
        scenario(nodes);
      });
}

/// The text of the error with which an operation fails; empty if it succeeds.
template <class Reply>
[[nodiscard]] std::string failure_of(casty::future<Reply> pending) {
  const casty::result<Reply> ended = pending.wait();
  return ended ? "" : ended.exception().what();
}

template <class Element>
casty::reservation<Element> reserved(
    casty::future<std::optional<casty::reservation<Element>>> asked) {
  std::optional<casty::reservation<Element>> element = asked.get();
  return element ? std::move(*element) : throw std::bad_optional_access();
}

/// The text of the error that a call throws; empty if it returns.
[[nodiscard]] inline std::string thrown_by(const std::function<void()>& call) {
  try {
    call();
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

[[nodiscard]] inline bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace support
