/// @file
/// Completes a future with the status of a journal.
#pragma once

#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/runtime/detail/explained_reply.hpp"

namespace casty::archive {

template <class Reply>
struct explained_reply : detail::explained_reply<Reply> {
  using detail::explained_reply<Reply>::explained_reply;

  void complete(const journal_status& status, Reply value) const {
    if (status.failed()) {
      this->fail(error(status.failure, status.detail));
    } else {
      this->tell(std::move(value));
    }
  }
};

}  // namespace casty::archive
