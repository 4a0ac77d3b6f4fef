/// @file
/// `json_command`: a command of a hosted entity that is made from JSON, and its reply in JSON.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/messages/order_reports.hpp"
#include "persistence/messages/reply_capture.hpp"
#include "wire/form_tree.hpp"

namespace casty::detail {

/// It uses the names and codecs that each hosted type has anyway, so it needs no typed code.
class json_command {
 public:
  /// @param name  With or without its namespaces.
  /// @throws      `casty::error` with the choices, unless exactly one message has this name.
  json_command(const entity_code& code, std::string_view name);

  /// @throws  `casty::error`, which names the wrong field; exceptions of the user's types.
  void decode(std::string_view json, message_readers readers, std::shared_ptr<reply_capture> reply);

  /// In the protocol.
  [[nodiscard]] std::size_t position() const noexcept { return position_; }
  [[nodiscard]] void* message() const noexcept { return message_.get(); }
  /// Call it after the handler has returned, and its commit has released the reply.
  [[nodiscard]] send_report report(bool has_verdict) const;

 private:
  std::span<const wire::detail::named_value> commands_;
  std::size_t position_;
  wire::form_tree forms_;
  const wire::form* reply_form_ = nullptr;
  std::shared_ptr<reply_capture> reply_;
  std::unique_ptr<void, void (*)(void*)> message_{nullptr, nullptr};
};

}  // namespace casty::detail
