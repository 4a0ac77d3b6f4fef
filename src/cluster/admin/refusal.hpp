/// @file
/// Ends a request of an operator without an effect.
#pragma once

#include <string>
#include <utility>

namespace casty::cluster {

/// `admin::reply` catches it, and replies with the reason.
struct request_refusal {
  std::string reason;
};

[[noreturn]] inline void refuse(std::string reason) { throw request_refusal{std::move(reason)}; }

inline void refuse_if(bool is_wrong, std::string reason) {
  if (is_wrong) {
    refuse(std::move(reason));
  }
}

}  // namespace casty::cluster
