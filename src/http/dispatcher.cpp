#include "http/dispatcher.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <span>
#include <utility>

#include "core/error_detail.hpp"
#include "observe/query.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"

namespace casty::http {

namespace {

[[noreturn]] void refuse_request(std::string detail) {
  throw problem{400, "bad_request", std::move(detail)};
}

// Browsers cannot send this type to another site without asking that site first.
bool is_json_type(std::string type) {
  type.resize(std::min(type.find_first_of("; \t"), type.size()));
  return std::ranges::equal(type, std::string_view("application/json"), {},
                            [](unsigned char letter) { return std::tolower(letter); });
}

// The draft of the IETF puts the key in quotes, and most clients do not.
detail::request_key key_in(const request_head& head, const expose_options& options) {
  if (head.keys.empty() && !options.requires_key) {
    return {};
  }
  if (head.keys.size() != 1 || !options.is_event_sourced) {
    refuse_request(options.is_event_sourced ? "the request needs exactly one Idempotency-Key"
                                            : "this type cannot remember an Idempotency-Key");
  }
  const std::string_view key = head.keys.front();
  const bool has_quotes = key.size() > 1 && key.starts_with('"') && key.ends_with('"');
  try {
    return detail::key_of_caller(has_quotes ? key.substr(1, key.size() - 2) : key);
  } catch (const error&) {
    refuse_request("an Idempotency-Key has 1 to 255 bytes");
  }
}

response method_refusal(std::string_view allowed) {
  response made = response_of({405, "bad_method", "use " + std::string(allowed)});
  made.allowed_method = allowed;
  return made;
}

}  // namespace

dispatcher::dispatcher(actor_system& system, const http_options& options)
    : system_(system),
      options_(options),
      rules_(options.host, options.token_file, {"gateway", "http_options"}) {
  routes_.change([](auto& table) { table = std::make_shared<const route_table>(); });
}

void dispatcher::add(const std::vector<route>& routes) {
  routes_.change([&routes](std::shared_ptr<const route_table>& current) {
    route_table table = *current;
    for (const route& each : routes) {
      const std::string message(each.forms->root()->label);
      if (!table.try_emplace({each.type, message}, std::make_shared<const route>(each)).second) {
        throw error(errc::name_taken,
                    "the gateway has the route /" + each.type + "/ID/" + message + " already");
      }
    }
    current = std::make_shared<const route_table>(std::move(table));
  });
}

std::string dispatcher::openapi() const {
  return openapi_of(*routes_.get(), system_.name(), options_);
}

std::variant<admitted_request, response> dispatcher::admit(const request_head& head) const {
  if (const std::optional<observe::http_response> refusal = rules_.refusal_of(head.access)) {
    return response_of({refusal->status, refusal->status == 401 ? "bad_token" : "bad_host",
                        refusal->body.substr(0, refusal->body.find('\n'))});
  }
  const std::string_view target = head.access.target;
  const std::string_view path = target.substr(0, target.find('?'));
  if (path == "/openapi.json") {
    return head.method == "GET" || head.method == "HEAD" ? response{200, openapi()}
                                                         : method_refusal("GET, HEAD");
  }
  try {
    return checked(head, path);
  } catch (const problem& found) {
    return found.status == 405 ? method_refusal("POST") : response_of(found);
  } catch (const observe::query_failure&) {
    return response_of(
        {400, "bad_request", "two hexadecimal digits must follow each % in the path"});
  }
}

// The path is split first, so an id may contain "%2F".
admitted_request dispatcher::checked(const request_head& head, std::string_view path) const {
  const std::shared_ptr<const route_table> routes = routes_.get();
  const std::size_t id_at = path.find('/', 1) + 1;
  const std::size_t message_at = path.rfind('/') + 1;
  const auto found = path.starts_with('/') && std::ranges::count(path, '/') == 3
                         ? routes->find({observe::percent_decoded(path.substr(1, id_at - 2)),
                                         observe::percent_decoded(path.substr(message_at))})
                         : routes->end();
  if (found == routes->end()) {
    throw problem{404, "no_route", "a route is /TYPE/ID/Message; /openapi.json lists them"};
  }
  if (head.method != "POST") {
    throw problem{405, {}, {}};
  }
  if (!is_json_type(head.content_type)) {
    throw problem{415, "bad_content_type", "send Content-Type: application/json"};
  }
  std::string id = observe::percent_decoded(path.substr(id_at, message_at - id_at - 1));
  try {
    id.empty() ? refuse_request("the id is empty") : detail::check_entity_id(id);
  } catch (const error& refused) {
    refuse_request(std::string(detail::detail_of(refused)));
  }
  return {found->second, std::move(id), key_in(head, found->second->options)};
}

std::optional<response> dispatcher::send(const admitted_request& request, std::string_view body,
                                         const detail::http_answer& answer) {
  const route& to = *request.to;
  try {
    const std::string bytes = wire::read_json(*to.forms->root(), body.empty() ? "{}" : body,
                                              wire::unnamed_values::refused, to.omitted());
    detail::http_call call{detail::services_of(system_),
                           {request.id, to.options.deadline, {}, to.target.type},
                           request.key,
                           answer};
    if (const detail::shard_actors& shards = to.target.shards) {
      const auto count = static_cast<std::uint32_t>(shards->size());
      call.route.shard = (*shards)[detail::shard_number(request.id, count)];
    }
    static constexpr wire::detail::value_kind kind{"the body of a request"};
    wire::detail::value_reading reading(kind, std::as_bytes(std::span(bytes)),
                                        wire::missing_fields::marked, wire::detail::origin::peer,
                                        nullptr, nullptr);
    const auto ask = to.options.is_event_sourced ? to.typed.ask_once : to.typed.ask_plainly;
    ask(reading.archive(), call);
    return std::nullopt;
  } catch (const json_error& mistake) {
    return response_of(
        {400, "bad_json", std::string(mistake.reason()), false, std::string(mistake.pointer())});
  } catch (const error& failure) {
    return failure.code() == errc::corrupt  // a hash table with too many collisions
               ? response_of({400, "bad_json", std::string(detail::detail_of(failure)), false, ""})
               : failed(request, failure);
  } catch (const std::exception& failure) {
    return failed(request, error(errc::bad_argument, failure.what()));
  }
}

response dispatcher::failed(const admitted_request& request, const error& failure) {
  const problem found = problem_of_ask(failure);
  if (found.status >= 500) {
    detail::log_limited(*detail::services_of(system_),
                        failure_logs_[{request.to.get(), failure.code()}], log_level::warning,
                        "a request of the gateway has failed",
                        {{"type", request.to->type},
                         {"id", request.id},
                         {"message", request.to->forms->root()->label},
                         {"status", found.status},
                         {"reason", failure.what()}});
  }
  return response_of(found);
}

response dispatcher::respond(const admitted_request& request, const ask_outcome& outcome) {
  if (outcome.failure != nullptr) {
    return failed(request, *outcome.failure);
  }
  const route& to = *request.to;
  const byte_view bytes = std::as_bytes(std::span(outcome.reply));
  const std::size_t value_at = to.typed.has_verdict ? sizeof(std::uint32_t) : 0;
  const bool is_rejected = to.typed.has_verdict && outcome.reply.front() != 0;
  std::optional<std::string> json =
      wire::write_json(is_rejected ? *to.rejection() : to.value(), bytes.subspan(value_at),
                       {options_.int64_as_text});
  if (!json) {
    return failed(request, error(errc::too_large, "the reply has too many empty parts for JSON"));
  }
  if (is_rejected) {
    return response_of(
        {409, "rejected", "the entity has rejected the request", false, {}, std::move(*json)});
  }
  return to.value().kind == wire::form_kind::nothing ? response{204}
                                                     : response{200, std::move(*json)};
}

}  // namespace casty::http
