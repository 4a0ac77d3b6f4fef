// The schemas of other nodes: reads messages whose fields differ, and refuses all others.
#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "casty/remote/events.hpp"
#include "casty/wire/description.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "wire/field_plan.hpp"
#include "wire/spelling.hpp"

namespace casty::remote {

namespace {

constexpr std::size_t schema_name_bytes_max = 1U << 10U;
constexpr std::size_t schema_text_bytes_max = 16U << 10U;
constexpr std::size_t refused_schemas_max = 1000;  // for each peer

const wire::message_descriptor* descriptor_in(const wire::protocol_descriptor& descriptor,
                                              std::string_view name) {
  const std::span messages(descriptor.messages, descriptor.count);
  const auto found = std::ranges::find(messages, name, &wire::message_descriptor::name);
  return found == messages.end() ? nullptr : &*found;
}

// @param moved_name  Empty unless only the names differ.
void report(actor_system& system, schema_mismatch found, const std::string& moved_name) {
  found.field = moved_name.empty() ? found.field : moved_name;
  system.log().warning(
      "a message type has another schema on another node, so its messages are lost; during a "
      "rolling update, only add last fields, or use a new message type",
      {{"type", found.type}, {"address", found.address}, {"reason", found.field}});
  system.event_stream().publish(found);
}

// The name of a type that is not a struct, such as a vector, is its description.
bool may_be_same_type(const wire::message_descriptor& ours, const peer_schema& theirs) noexcept {
  return ours.name == theirs.name ||
         (ours.name == ours.description && theirs.description.starts_with(theirs.name));
}

planned_message plan_as(const wire::protocol_descriptor& descriptor, unsigned at,
                        std::string_view theirs) {
  const wire::message_descriptor& ours = descriptor.messages[at];
  auto plan = std::make_shared<const wire::field_plan>(ours.description, theirs,
                                                       wire::detail::origin::peer);
  const bool fits = plan->fits() && (!ours.is_exact || plan->has_same_fields());
  return {at, fits ? std::move(plan) : nullptr};
}

// The peer may have another compiler. Its name must fit only one message.
planned_message plan_respelled(const wire::protocol_descriptor& descriptor,
                               const peer_schema& theirs) {
  const std::span messages(descriptor.messages, descriptor.count);
  const auto matches = [&](const wire::message_descriptor& each) {
    return wire::respell({each.name, each.spelled}, theirs.name).text == each.name;
  };
  if (std::ranges::count_if(messages, matches) != 1) {
    return {};
  }
  const auto ours = std::ranges::find_if(messages, matches);
  const auto found = wire::respell({ours->description, ours->spelled}, theirs.description);
  planned_message planned =
      plan_as(descriptor, static_cast<unsigned>(ours - messages.begin()), found.text);
  if (planned.plan != nullptr && found.is_assumed) {
    wire::warn_of_assumed(ours->description, theirs.description);
  }
  return planned;
}

// Messages may share their name. A schema that fits several of them gets no plan.
planned_message plan_message(const wire::protocol_descriptor& descriptor,
                             const peer_schema& theirs) {
  planned_message found;
  for (unsigned at = 0; at < descriptor.count; ++at) {
    if (may_be_same_type(descriptor.messages[at], theirs)) {
      if (planned_message planned = plan_as(descriptor, at, theirs.description); planned.plan) {
        if (found.plan != nullptr) {
          return {};
        }
        found = std::move(planned);
      }
    }
  }
  return found.plan != nullptr ? found : plan_respelled(descriptor, theirs);
}

}  // namespace

void node::throw_too_many_schemas() const {
  throw limit_exceeded("its host has sent schemas of more than " +
                       std::to_string(limits_.schema_bytes) + " bytes");
}

const planned_message* node::find_plan(std::uint64_t fingerprint,
                                       const wire::protocol_descriptor& descriptor) {
  peer_host& host = *inbound_.sender()->host;
  auto known = host.plans.find({fingerprint, &descriptor});
  if (known == host.plans.end()) {
    const auto theirs = host.schemas.find(fingerprint);
    if (theirs == host.schemas.end()) {
      return nullptr;
    }
    constexpr std::size_t entry_bytes = 100;
    planned_message made = plan_message(descriptor, theirs->second);
    const std::size_t bytes = entry_bytes + (made.plan == nullptr ? 0 : made.plan->bytes());
    if (host.schema_bytes + bytes > limits_.schema_bytes) {
      throw_too_many_schemas();
    }
    host.schema_bytes += bytes;
    known = host.plans.emplace(std::pair(fingerprint, &descriptor), std::move(made)).first;
  }
  return known->second.plan == nullptr ? nullptr : &known->second;
}

bool node::deliver_with_plan(const detail::actor_handle& to, std::uint64_t fingerprint,
                             const wire::protocol_descriptor& descriptor, byte_view bytes) {
  const planned_message same_fields{position_in(descriptor, fingerprint)};
  const planned_message* const found =
      same_fields.position != descriptor.count ? &same_fields : find_plan(fingerprint, descriptor);
  if (found == nullptr) {
    return false;
  }
  const wire::message_descriptor& ours = descriptor.messages[found->position];
  known_peer& sender = *inbound_.sender();
  const auto& with_names = sender.names.plan_for(fingerprint, ours, found->plan.get());
  if (sender.names.bytes() > limits_.schema_bytes) {
    throw_too_many_schemas();
  }
  if (with_names != nullptr && !with_names->names().refusal().empty()) {
    return false;
  }
  const std::shared_ptr<const wire::field_plan>& plan =
      with_names != nullptr ? with_names : found->plan;
  const bool is_first = sender.sent_as.insert_or_assign(ours.fingerprint, fingerprint).second;
  if (is_first && !plan->unknown_field().empty()) {
    system_.log().info(
        "a message type has more fields on another node; they must keep their defaults until this "
        "node is updated",
        {{"type", ours.name},
         {"address", sender.identity.address},
         {"field", plan->unknown_field()}});
    // A ref that has come in a message needs no lookup. No lookup has the number 0.
    wire::byte_buffer notice;
    write_opcode(notice, opcode::resolved);
    notice.append_number(sender.identity.incarnation);
    notice.append_varint(0);
    notice.append_varint(0);
    append_own_schema(notice, ours);
    put(sender.identity.address, notice);
  }
  inbound_.set_plan(&plan);
  ours.deliver(to, found->position, bytes, inbound_, plan.get());
  return true;
}

void node::append_own_schema(wire::byte_buffer& to, const wire::message_descriptor& own) {
  constexpr std::size_t message_bytes_max = 256U << 10U;
  if (own.description.size() <= schema_text_bytes_max && to.size() < message_bytes_max) {
    write_text(to, own.name);
    write_text(to, own.description);
  }
}

void node::read_own_schemas(const std::string& address, wire::byte_reader& reader) {
  while (reader.left() != 0) {
    const std::string name = read_text(reader).substr(0, schema_name_bytes_max);
    const std::string description = read_text(reader).substr(0, schema_text_bytes_max);
    channel_to(address)->note_own_schema(name, description);
  }
}

// Most lookups find a message with the same schema, so only a refused one sends the schemas.
bool node::repeat_with_schemas(std::uint64_t number, pending_lookup& lookup) {
  if (std::exchange(lookup.has_sent_schemas, true)) {
    return false;
  }
  const std::shared_ptr<outbound_queue> queue = channel_to(lookup.node);
  for (unsigned at = 0; at < lookup.descriptor->count; ++at) {
    (void)queue->announce_schema(lookup.descriptor->messages[at], outbound_queue::all_actors);
  }
  const std::lock_guard lock(mutex_);
  send_lookup(lookup.node, lookup.request);
  pending_lookups_.add(number, std::move(lookup));
  return true;
}

bool node::is_exported(std::uint64_t fingerprint) {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(exported_protocols_, [&](const wire::protocol_descriptor* each) {
    return position_in(*each, fingerprint) != each->count;
  });
}

void node::refuse_message(const net::node_identity& from, std::uint64_t actor,
                          std::uint64_t fingerprint, const wire::protocol_descriptor& descriptor) {
  known_peer& sender = peers_.at(from.address);
  const auto theirs = sender.host->schemas.find(fingerprint);
  if (theirs == sender.host->schemas.end()) {
    throw error(errc::corrupt, "a message of an unknown type");
  }
  if (sender.refused_schemas.size() >= refused_schemas_max) {
    return;
  }
  const auto [refused, is_first] = sender.refused_schemas.try_emplace(fingerprint, actor);
  if (!is_first && std::exchange(refused->second, actor) == actor) {
    return;
  }
  constexpr std::size_t reports_max = 100;  // for each host, because each one is logged
  const wire::message_descriptor* ours = descriptor_in(descriptor, theirs->second.name);
  const std::string_view local = ours == nullptr ? std::string_view() : ours->description;
  wire::byte_buffer bytes;
  write_opcode(bytes, opcode::schema_refused);
  bytes.append_number(from.incarnation);
  bytes.append_number(fingerprint);
  for (const std::string_view text : {std::string_view(theirs->second.name),
                                      std::string_view(theirs->second.description), local}) {
    write_text(bytes, is_first ? text : std::string_view());  // only the first refusal is logged
  }
  // Without an actor, the refusal applies to the whole node, which has another version of the type.
  const std::string moved_name = sender.names.refusal_of(fingerprint);
  if (ours == nullptr || !moved_name.empty() || is_exported(fingerprint)) {
    bytes.append_varint(actor);
  }
  if (!moved_name.empty()) {
    write_text(bytes, moved_name);
  }
  put(from.address, bytes);
  if (is_first && ++sender.host->refused_schemas <= reports_max) {
    report(system_,
           schema_mismatch::of(from.address, theirs->second.name, std::string(local),
                               theirs->second.description),
           moved_name);
  }
}

void node::on_schema(const net::node_identity& from, wire::byte_reader& reader) {
  const auto fingerprint = reader.read_number<std::uint64_t>();
  std::string name = read_text(reader);
  std::string description = read_text(reader);
  if (wire::fingerprint_of_text(description) != fingerprint) {
    throw error(errc::corrupt, "a schema that does not match its fingerprint");
  }
  known_peer& peer = peers_.at(from.address);
  peer.refused_schemas.erase(fingerprint);
  // A refusal repeats the texts, so long ones would make it expensive. A cut schema has no plan.
  name.resize(std::min(name.size(), schema_name_bytes_max));
  description.resize(std::min(description.size(), schema_text_bytes_max));
  if (reader.left() != 0) {
    peer.names.add(fingerprint, read_text(reader).substr(0, schema_text_bytes_max));
  }
  if (!peer.host->add_schema(fingerprint, {name, description}, limits_.schema_bytes) ||
      peer.names.bytes() > limits_.schema_bytes) {
    throw_too_many_schemas();
  }
}

void node::on_schema_refused(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const auto fingerprint = reader.read_number<std::uint64_t>();
  const std::string name = read_text(reader).substr(0, schema_name_bytes_max);
  const std::string ours = read_text(reader).substr(0, schema_text_bytes_max);
  const std::string theirs = read_text(reader).substr(0, schema_text_bytes_max);
  const std::uint64_t actor =
      reader.left() == 0 ? outbound_queue::all_actors : reader.read_varint();
  const std::string moved_name =
      reader.left() == 0
          ? ""
          : "that node reports: " + read_text(reader).substr(0, schema_name_bytes_max);
  if (channel_to(from.address)->refuse_schema(fingerprint, actor)) {
    report(system_, schema_mismatch::of(from.address, name, ours, theirs), moved_name);
  }
}

}  // namespace casty::remote
