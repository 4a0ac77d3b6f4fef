/// @file
/// The functions of a node that the templates of a clustered system call.
#pragma once

#include <memory>
#include <string_view>

#include "casty/remote/detail/ref_resolver.hpp"

namespace casty::detail {

/// Registers the descriptor of a protocol, so that nodes can receive its messages. The first
/// descriptor of a protocol counts, and its shared object stays loaded.
/// @thread  Any, also before `main`.
void describe_protocol(const wire::protocol_descriptor& descriptor);
/// Null if the protocol with this identity was not registered.
[[nodiscard]] const wire::protocol_descriptor* description_of(const void* protocol);

struct ask_state;

/// A pending lookup of an actor on another node.
class lookup_request {
 public:
  virtual ~lookup_request() = default;
  virtual void resolved(const actor_handle& actor) = 0;
  virtual void fail(errc error) = 0;
  /// The ask whose timeout applies to the lookup. Null if there is none.
  [[nodiscard]] virtual const ask_state* ask() const noexcept { return nullptr; }
};

/// @thread  Any.
class remote_node : public wire::ref_codec {
 public:
  virtual ~remote_node() = default;
  virtual void lookup(std::string_view path, std::string_view address,
                      const wire::protocol_descriptor& descriptor,
                      std::unique_ptr<lookup_request> request) = 0;
};

}  // namespace casty::detail
