/// @file
/// `member_names`: compares the names of fields and enumerators among the members that host a type.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "casty/runtime/log.hpp"
#include "cluster/state/cluster_service.hpp"
#include "observe/event_text.hpp"
#include "wire/moved_names.hpp"

namespace casty::cluster {

/// Two programs with equal schemas still misread each other's messages and events if a name has
/// moved. Nobody can tell which of them is right, so each member only logs an error.
///
/// @thread  The network's.
class member_names {
 public:
  member_names(logger log, service_host& host) noexcept : log_(std::move(log)), host_(&host) {}

  /// This member hosts a type with these values.
  void publish(const std::string& type, std::shared_ptr<const observe::known_names> names);
  void record_changed(member_id writer, const std::string& key, const std::string* value);

 private:
  void compare(const std::string& type, member_id writer, const wire::names_digest& other);

  logger log_;
  service_host* host_;
  std::map<std::string, std::shared_ptr<const observe::known_names>> own_;  // by type
  std::map<std::pair<std::string, member_id>, wire::names_digest> others_;
  std::set<std::pair<std::string, std::string>> logged_;  // types and reasons
};

}  // namespace casty::cluster
