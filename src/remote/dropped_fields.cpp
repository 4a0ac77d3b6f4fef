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
bool loses_value(detail::system_services& system, const wire::message_descriptor& type,
                 const void* message, const wire::field_plan& plan) try {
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
  const bool refuses = system.safe.refuses_dropped_fields.is_on();
  if (system.measures.is_first_report(std::string("dropped field ").append(type.description))) {
    system.log.write(
        log_level::warning,
        refuses ? "a message is not sent, because another node lacks a field that it has set; keep "
                  "the default until all nodes are updated"
                : "another node drops a field that a message has set, and handles the rest; keep "
                  "the default until all nodes are updated, or set the edition to refuse it",
        {{"type", type.name}, {"address", address}, {"field", plan.missing_field()}});
  }
  return refuses;
}

}  // namespace casty::remote
