/// @file
/// `casty entity --work`, `--retry` and `--drop`: the reminders and deliveries of an entity.
#pragma once

#include <string>

#include <boost/json/array.hpp>

#include "arguments.hpp"
#include "node_client.hpp"

namespace tool {

/// A drop must have been confirmed. Returns the exit status.
[[nodiscard]] int order_work(const arguments& asked);
/// Sends a request that begins a listing of one page, and waits for that page.
[[nodiscard]] boost::json::array await_rows(const node_client& node, const std::string& request);
/// The type and the fields of a state, an event or a message, in one line.
[[nodiscard]] std::string value_text(const boost::json::value& value);
/// The end of the line of an event: its time, if the node has sent one.
[[nodiscard]] std::string time_column(const boost::json::value& event);

}  // namespace tool
