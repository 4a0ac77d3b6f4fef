/// @file
/// Keeps an older node from silently dropping a field that a message has gained.
///
/// Only the sender has the default value of that field. So a node tells the others the schemas in
/// which it differs from them, and they check each such message before they send it.
#pragma once

#include <string_view>

#include "casty/remote/detail/protocol_descriptor.hpp"

namespace casty::remote {

/// Logs one warning for the type if the receiver would drop a value other than the default.
///
/// @param plan  Of the message's schema and the receiver's.
/// @returns     True in that case: the message must not be sent.
[[nodiscard]] bool refuses_dropped_field(detail::system_services& system,
                                         const wire::message_descriptor& type, const void* message,
                                         const wire::field_plan& plan, std::string_view address);

/// The same for a reply, whose asker has sent its schema with the request.
///
/// @throws  `casty::error` with schema_mismatch.
void check_reply_fields(detail::system_services& system, const wire::detail::reply_descriptor& type,
                        const void* reply, const wire::field_plan& plan);

}  // namespace casty::remote
