/// @file
/// Warnings about stored work that is valid, but that a program or an operator must know about.
#pragma once

#include "persistence/messages/entity_waker.hpp"

namespace casty::detail {

/// An empty id is valid, but usually comes from a field that was never set. A node logs one warning
/// for each type of receivers.
void warn_of_empty_ids(const entity_log& sender, const messages_record& added);

/// Logs a warning, and notes a finding, if an old delivery keeps the data of an erased entity.
void report_unfinished_erasure(const entity_log& log, const message_records& records,
                               const entity_waker& waker);
/// Ends that finding if it names this entity.
void forget_unfinished_erasure(const entity_log& log, const entity_waker& waker);

}  // namespace casty::detail
