/// @file
/// Holds the routes of a gateway, and decides whether its program may still add a missing one.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "http/problems.hpp"
#include "http/route_table.hpp"
#include "runtime/services/measures.hpp"

namespace casty::http {

[[nodiscard]] problem starting_problem();
[[nodiscard]] problem no_route_problem();

/// @thread  Any.
class route_registry {
 public:
  /// @param system  Of a node or a client.
  explicit route_registry(const detail::system_services& system) : system_(&system) {}

  /// @throws  `casty::error` with name_taken. Then it has added no route.
  void add(const std::vector<route>& routes);
  [[nodiscard]] std::shared_ptr<const route_table> table() const { return state_.get().table; }
  /// @throws  `problem` for an unknown route: 503 while the program starts, and 404 afterwards.
  [[nodiscard]] std::shared_ptr<const route> find(const route_table::key_type& names) const;

 private:
  struct state {
    std::shared_ptr<const route_table> table = std::make_shared<const route_table>();
    std::uint64_t earlier_declarations = 0;  // of the program's start, before its first route
    duration last_addition = {};
  };

  [[nodiscard]] std::uint64_t start_declarations() const noexcept;

  const detail::system_services* system_;
  detail::locked<state> state_;
};

}  // namespace casty::http
