#include "remote/dropped_fields.hpp"

#include <algorithm>
#include <exception>
#include <memory>
#include <string>

#include "casty/wire/detail/sorted_tables.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/field_plan.hpp"

namespace casty::remote {

namespace {

class route_to_nowhere final : public wire::reply_route {
 public:
  void begin(wire::message_writer& /*to*/) override {
    throw error(errc::no_reply, "the copy of a message gets no reply");
  }
  void send(byte_view /*reply*/) override {}
  void fail(errc /*error*/, detail::failure_facts /*facts*/) override {}
};

// Gives refs and asks no bytes, so encoding a message has no effect on the node.
class refs_without_bytes final : public wire::ref_codec {
 public:
  explicit refs_without_bytes(detail::system_services& system) noexcept : system_(&system) {}

  [[nodiscard]] detail::actor_handle read_ref(
      wire::byte_reader& /*from*/, const wire::protocol_descriptor& /*descriptor*/) override {
    return {};
  }
  [[nodiscard]] std::shared_ptr<wire::reply_route> read_reply_to(
      wire::byte_reader& /*from*/) override {
    return std::make_shared<route_to_nowhere>();
  }
  [[nodiscard]] detail::system_services* system() noexcept override { return system_; }
  void write_ref(wire::byte_buffer& /*to*/, const detail::actor_handle& /*actor*/,
                 const wire::protocol_descriptor& /*descriptor*/) override {}
  void write_reply_to(wire::message_writer& /*to*/,
                      std::unique_ptr<wire::pending_reply> /*asker*/) override {}
  void drop_message(byte_view /*message*/, errc /*error*/) noexcept override {}

 private:
  detail::system_services* system_;
};

// The message loses nothing if it stays the same when it is written without the fields, and read
// with their defaults.
template <class Descriptor>
bool loses_value(detail::system_services& system, const Descriptor& type, const void* message,
                 const wire::field_plan& plan) try {
  refs_without_bytes refs(system);
  wire::detail::sorted_tables sorted;  // NOLINT(misc-const-correctness): the encoder changes it
  wire::message_writer whole;
  wire::message_writer received;
  wire::message_writer restored;
  whole.begin(refs, {}, 0);
  received.begin(refs, {}, 0, &plan);
  restored.begin(refs, {}, 0);
  type.write(whole, message);
  type.write(received, message);
  type.rewrite(restored, received.bytes().view(), refs);
  return !std::ranges::equal(whole.bytes().view(), restored.bytes().view());
} catch (const std::exception&) {
  return true;  // such a field has no default
}

}  // namespace

bool refuses_dropped_field(detail::system_services& system, const wire::message_descriptor& type,
                           const void* message, const wire::field_plan& plan,
                           std::string_view address) {
  if (!loses_value(system, type, message, plan)) {
    return false;
  }
  if (system.measures.is_first_report(std::string("dropped field ").append(type.description))) {
    system.log.write(
        log_level::warning,
        "a message is not sent, because another node lacks a field that it has set; keep the "
        "default until all nodes are updated",
        {{"type", type.name}, {"address", address}, {"field", plan.dropped_field()}});
  }
  return true;
}

void check_reply_fields(detail::system_services& system, const wire::detail::reply_descriptor& type,
                        const void* reply, const wire::field_plan& plan) {
  if (loses_value(system, type, reply, plan)) {
    throw error(errc::schema_mismatch,
                "the asker lacks a field that the reply has set, such as " + plan.dropped_field() +
                    "; keep the default until all nodes and clients are updated");
  }
}

}  // namespace casty::remote
