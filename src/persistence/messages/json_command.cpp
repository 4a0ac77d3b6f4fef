#include "persistence/messages/json_command.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/reject_if.hpp"
#include "runtime/services/printable_text.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"

namespace casty::detail {

namespace {

// The report must fit into a message between nodes.
constexpr std::size_t reply_json_bytes_max = std::size_t{8} << 20U;

// Outcomes of calls, and the registrations of watchers, are internal.
std::size_t position_of_command(std::span<const wire::detail::named_value> commands,
                                std::string_view name) {
  std::string choices;
  std::string full_names;
  std::vector<std::size_t> found;
  for (std::size_t at = 0; at < commands.size(); ++at) {
    const std::string_view full_name = commands[at].label->name;
    if (full_name.starts_with("casty.")) {
      reject_if(name == full_name, "only casty itself sends " + quoted_name(name));
      continue;
    }
    if (name == full_name) {
      const auto is_called_so = [name](const auto& each) { return each.label->name == name; };
      if (std::ranges::count_if(commands, is_called_so) > 1) {
        throw error(errc::schema_mismatch, "several messages are called " + quoted_name(name) +
                                               "; give each one its own name in casty::schema");
      }
      return at;
    }
    choices.append(choices.empty() ? "" : ", ").append(commands[at].names->label);
    if (name == commands[at].names->label) {
      full_names.append(found.empty() ? "" : ", ").append(full_name);
      found.push_back(at);
    }
  }
  reject_if(found.empty(),
            "the type has no message " + quoted_name(name) + "; expected one of: " + choices);
  reject_if(found.size() > 1,
            "several messages are called " + quoted_name(name) + "; use one of: " + full_names);
  return found.front();
}

// The gateway checks this at compile time, and `read_request` relies on it.
void require_json_form(const wire::form& type, const std::string& pointer,
                       std::vector<const wire::form*> enclosing) {
  using wire::form_kind;
  if (type.is_ask) {
    return;
  }
  const auto is_repeated = [&type](std::string_view word) {
    return std::ranges::count(type.words, word) > 1;
  };
  reject_if(type.kind == form_kind::opaque || type.kind == form_kind::pointer ||
                type.kind == form_kind::reply || type.node->kind == wire::schema_kind::ref ||
                (type.functions != nullptr && type.functions->write == nullptr) ||
                (type.kind == form_kind::variant && std::ranges::any_of(type.words, is_repeated)) ||
                std::ranges::count(enclosing, &type) != 0,
            (pointer.empty() ? "the message" : "the field " + wire::in_quotes(pointer)) +
                " has no JSON form, like all refs, pointers and classes with functions for "
                "cereal; send the message from a program");
  enclosing.push_back(&type);
  for (std::size_t at = 0; at < type.parts.size(); ++at) {
    const std::string step = at < type.words.size() ? '/' + std::string(type.words[at]) : "";
    require_json_form(*type.parts[at], pointer + step, enclosing);
  }
}

// The command has been applied, so nothing may fail here.
std::optional<std::string> json_of_reply(const wire::form& type, byte_view bytes) {
  try {
    return wire::write_json(type, bytes, {});
  } catch (const error&) {
    return std::nullopt;
  }
}

}  // namespace

json_command::json_command(const entity_code& code, std::string_view name)
    : commands_(code.names.last(code.messages + code.performers.size()).first(code.messages)),
      position_(position_of_command(commands_, name)),
      forms_(commands_[position_].label->description, commands_[position_].names) {
  reject_if(forms_.root() == nullptr, "the schema of the message is too deep for JSON");
}

void json_command::decode(std::string_view json, message_readers readers,
                          std::shared_ptr<reply_capture> reply) {
  wire::form request = *forms_.root();
  wire::form asking;
  const auto field = std::ranges::find(request.parts, wire::form_kind::reply, &wire::form::kind);
  if (field != request.parts.end() && request.kind == wire::form_kind::structure) {
    asking = **field;
    asking.is_ask = true;
    *field = &asking;
    reply_form_ = asking.parts.front();
  }
  require_json_form(request, "", {});
  const std::string bytes = wire::read_request(request, json, wire::omitted_fields::empty).bytes;
  reply_ = std::move(reply);
  wire::input_archive archive;
  archive.begin(std::as_bytes(std::span(bytes)), wire::missing_fields::marked, &reply_->resolver());
  message_ = {readers[position_].make(archive), readers[position_].destroy};
  // A schema does not show that the program has its own function for a standard type.
  reject_if(archive.bytes().left() != 0,
            "a function for cereal gives the message other bytes than its schema states, so it has "
            "no JSON form; send the message from a program");
}

// A verdict has the bytes of a variant: the number of its alternative, and then the value.
send_report json_command::report(bool has_verdict) const {
  if (reply_form_ == nullptr) {
    return {"done"};
  }
  const std::optional<std::string> reply = reply_->take();
  if (!reply) {
    return {has_verdict ? "unknown" : "done", "the reply is missing, or cannot be encoded"};
  }
  const bool is_rejected = has_verdict && reply->front() != 0;
  const wire::form& type = has_verdict ? *reply_form_->parts[is_rejected ? 1 : 0] : *reply_form_;
  std::optional<std::string> json = json_of_reply(
      type, std::as_bytes(std::span(*reply)).subspan(has_verdict ? sizeof(std::uint32_t) : 0));
  send_report made{is_rejected ? "rejected" : "done"};
  if (!json || json->size() > reply_json_bytes_max) {
    made.reason = json ? "the reply has more than 8 MiB of JSON" : "the reply has no JSON form";
  } else if (type.kind != wire::form_kind::nothing) {
    made.json = std::move(*json);
  }
  return made;
}

}  // namespace casty::detail
