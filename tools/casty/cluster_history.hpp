/// @file
/// Reads the events of a sharded entity from a running cluster, for `casty journal events`.
#pragma once

#include <functional>

#include <boost/json/value.hpp>

#include "arguments.hpp"

namespace tool {

/// Looks for the id in all types, or in the one that `--journal` names.
///
/// @returns  False if no member runs here, or if no type has the entity.
/// @throws   `std::runtime_error` if several types have it, or if a type cannot be read.
bool visit_cluster_history(const arguments& asked,
                           const std::function<void(const boost::json::value&)>& visit);

}  // namespace tool
