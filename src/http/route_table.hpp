/// @file
/// The exposed requests of a gateway.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "casty/http/gateway.hpp"
#include "wire/caller_field.hpp"
#include "wire/form_tree.hpp"
#include "wire/json_query.hpp"
#include "wire/json_reader.hpp"

namespace casty::http {

struct route {
  /// The form of a reply with the status 200, or of `done`.
  [[nodiscard]] const wire::form& value() const noexcept {
    return typed.has_verdict ? *reply().parts.front() : reply();
  }
  /// Null if the request cannot be rejected.
  [[nodiscard]] const wire::form* rejection() const noexcept {
    return typed.has_verdict ? reply().parts.back() : nullptr;
  }
  [[nodiscard]] const wire::form& reply() const noexcept {
    const auto& fields = forms->root()->parts;
    return *(*std::ranges::find(fields, wire::form_kind::reply, &wire::form::kind))->parts.front();
  }
  [[nodiscard]] wire::omitted_fields omitted() const noexcept {
    return options.applies_defaults ? wire::omitted_fields::initialized
                                    : wire::omitted_fields::empty;
  }
  /// The first required field that a query cannot express; empty if there is none.
  [[nodiscard]] std::string_view field_needing_body() const {
    const wire::form& request = *forms->root();
    for (std::size_t at = 0; at < request.parts.size(); ++at) {
      const wire::form& field = *request.parts[at];
      if (field.kind != wire::form_kind::reply && !wire::is_caller(field) &&
          !wire::is_scalar(field) && !wire::may_be_omitted(request, at, omitted())) {
        return request.words[at];
      }
    }
    return {};
  }
  [[nodiscard]] bool has_caller() const noexcept {
    return std::ranges::any_of(forms->root()->parts,
                               [](const wire::form* field) { return wire::is_caller(*field); });
  }
  [[nodiscard]] bool has_get() const { return typed.is_read && field_needing_body().empty(); }
  [[nodiscard]] bool has_stream() const noexcept {
    return typed.watch != nullptr && options.is_event_sourced;
  }

  std::string type;
  detail::http_route typed;
  detail::http_target target;
  expose_options options;
  std::shared_ptr<const wire::form_tree> forms;  // of the request
};

/// By the names of the type and of the message.
using route_table = std::map<std::pair<std::string, std::string>, std::shared_ptr<const route>>;

/// OpenAPI 3.1, with one line for each member.
[[nodiscard]] std::string openapi_of(const route_table& routes, std::string_view title,
                                     const http_options& options);

}  // namespace casty::http
