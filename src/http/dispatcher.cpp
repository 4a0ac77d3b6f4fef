#include "http/dispatcher.hpp"

#include <span>
#include <utility>

#include "core/error_detail.hpp"
#include "http/callers.hpp"
#include "http/rejections.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"

namespace casty::http {

namespace {

// A fault of the program, not of the caller.
struct misread_fields : error {
  misread_fields()
      : error(errc::corrupt,
              "a field of the request does not read the bytes that its schema describes; remove "
              "the program's own serialization functions for standard types") {}
};

detail::request_route entity_route_of(const admitted_request& request) {
  const route& to = *request.to;
  detail::request_route made{request.id, to.options.deadline, {}, to.target.type};
  if (const detail::shard_actors& shards = to.target.shards) {
    const auto count = static_cast<std::uint32_t>(shards->size());
    made.shard = (*shards)[detail::shard_number(request.id, count)];
  }
  return made;
}

response refusal_of_field(unsigned status, std::string_view code, const json_error& mistake) {
  return response_of(
      {status, code, std::string(mistake.reason()), false, std::string(mistake.pointer())});
}

}  // namespace

dispatcher::dispatcher(actor_system& system, const http_options& options)
    : system_(system),
      options_(options),
      rules_(options.host, options.token_file, {"gateway", "http_options"}, options.allowed_hosts),
      routes_(*detail::services_of(system)),
      streams_(system) {
  check_caller_header(options.caller_header);
}

void dispatcher::add(const std::vector<route>& routes) {
  for (const route& each : routes) {
    check_caller_fields(each, options_);
  }
  routes_.add(routes);
}

std::string dispatcher::openapi() const {
  return openapi_of(*routes_.table(), system_.name(), options_);
}

std::variant<admitted_request, response> dispatcher::admit(const request_head& head) const {
  if (const std::optional<observe::http_response> refusal = rules_.refusal_of(head.access)) {
    return response_of({refusal->status, refusal->status == 401 ? "bad_token" : "bad_host",
                        refusal->body.substr(0, refusal->body.find('\n'))});
  }
  const std::string_view target = head.access.target;
  if (target.substr(0, target.find('?')) == "/openapi.json") {
    return description_for(head);
  }
  return admit_to_route(head, routes_, options_);
}

response dispatcher::description_for(const request_head& head) const {
  if (!is_get_or_head(head)) {
    return method_refusal("GET, HEAD");
  }
  if (routes_.table()->empty()) {
    return response_of(starting_problem());
  }
  return conditional_response({200, openapi()}, {head.if_match, head.if_none_match});
}

wire::request_bytes dispatcher::fields_of(const admitted_request& request, std::string_view body) {
  const route& to = *request.to;
  const wire::form& type = *to.forms->root();
  return request.is_get
             ? wire::read_query(type, request.parameters, to.omitted(), request.caller_name)
             : wire::read_request(type, body.empty() ? "{}" : body, to.omitted(),
                                  request.caller_name);
}

std::optional<response> dispatcher::send(const admitted_request& request, std::string_view body,
                                         const detail::http_answer& answer,
                                         const std::function<bool(std::size_t)>& reserve) {
  const route& to = *request.to;
  detail::system_services* const system = detail::services_of(system_);
  try {
    const wire::request_bytes fields = fields_of(request, body);
    if (!reserve(fields.memory_bytes)) {
      return response_of(busy_problem("the gateway holds 64 MiB of bodies"));
    }
    if (const std::optional<problem> refusal = refusal_before_ask(system)) {
      return response_of(*refusal);
    }
    static constexpr wire::detail::value_kind kind{"the body of a request"};
    wire::detail::value_reading reading(kind, std::as_bytes(std::span(fields.bytes)),
                                        wire::missing_fields::marked, wire::detail::origin::peer,
                                        nullptr, nullptr);
    const auto ask = to.options.is_event_sourced ? to.typed.ask_once : to.typed.ask_plainly;
    ask(reading.archive(), {system, entity_route_of(request), request.key, answer});
    return std::nullopt;
  } catch (const std::exception&) {
    return not_sent(request);
  }
}

std::variant<std::shared_ptr<void>, response> dispatcher::open_stream(
    const admitted_request& request, const observe::http_responder& responder) {
  const auto respond_to_read = [this, request](const std::string& reply, const error* failure) {
    return failure != nullptr ? failed(request, *failure) : response_to_reply(request, reply);
  };
  try {
    std::string fields = fields_of(request, {}).bytes;
    if (const std::optional<problem> refusal = refusal_before_ask(detail::services_of(system_))) {
      return response_of(*refusal);
    }
    return streams_.open({request.to->typed.watch, entity_route_of(request), request.to.get(),
                          std::move(fields), respond_to_read},
                         responder);
  } catch (const std::exception&) {
    return not_sent(request);
  }
}

response dispatcher::not_sent(const admitted_request& request) {
  const std::string_view code = request.is_get ? "bad_query" : "bad_json";
  try {
    throw;
  } catch (const wire::json_too_large& mistake) {
    return refusal_of_field(413, "too_large", mistake);
  } catch (const json_error& mistake) {
    return refusal_of_field(400, code, mistake);
  } catch (const misread_fields& failure) {
    log_failure(request, failure, 500);
    return response_of({500, "corrupt", "the gateway cannot decode this message; see its log"});
  } catch (const error& failure) {
    return failure.code() == errc::corrupt  // a hash table with too many collisions
               ? response_of({400, code, std::string(detail::detail_of(failure)), false, ""})
               : failed(request, failure);
  } catch (const std::exception& failure) {
    return failed(request, error(errc::bad_argument, failure.what()));
  }
}

response dispatcher::failed(const admitted_request& request, const error& failure) {
  problem found = problem_of_ask(
      failure, request.to->options.is_event_sourced ? ask_kind::retried : ask_kind::plain);
  if (request.is_get) {
    found.may_be_applied = false;
    if (found.status == 504) {
      found.detail = "the entity has not replied; a read can be repeated safely";
    }
  }
  if (found.status >= 500) {
    log_failure(request, failure, found.status);
  }
  return response_of(found);
}

void dispatcher::log_failure(const admitted_request& request, const error& failure,
                             unsigned status) {
  detail::log_limited(*detail::services_of(system_),
                      failure_logs_[{request.to.get(), failure.code()}], log_level::warning,
                      "a request of the gateway has failed",
                      {{"type", request.to->type},
                       {"id", request.id},
                       {"message", request.to->forms->root()->label},
                       {"status", status},
                       {"reason", failure.what()}});
}

response dispatcher::respond(const admitted_request& request, const ask_outcome& outcome) {
  if (outcome.failure != nullptr) {
    return failed(request, *outcome.failure);
  }
  response made = response_to_reply(request, outcome.reply);
  if (request.is_get && made.status < 300) {
    return conditional_response(
        std::move(made), request.conditions,
        request.to->has_caller() ? options_.caller_header : std::string_view());
  }
  return made;
}

response dispatcher::response_to_reply(const admitted_request& request, std::string_view reply) {
  const route& to = *request.to;
  const std::size_t value_at = to.typed.has_verdict ? sizeof(std::uint32_t) : 0;
  const bool is_rejected = to.typed.has_verdict && reply.front() != 0;
  std::optional<std::string> json;
  try {
    json = wire::write_json(is_rejected ? *to.rejection() : to.value(),
                            std::as_bytes(std::span(reply)).subspan(value_at),
                            {options_.int64_as_text});
    if (!json) {
      throw error(errc::too_large, "the reply has too many empty parts for JSON");
    }
  } catch (const error& failure) {
    log_failure(request, failure, 500);
    return response_of({500, to_string(failure.code()),
                        "the gateway cannot write the reply as JSON; see its log",
                        !request.is_get});
  }
  if (is_rejected) {
    const unsigned status = status_of_rejection(to, *json);
    return response_of(
        {status, "rejected", "the entity has rejected the request", false, {}, std::move(*json)});
  }
  return to.value().kind == wire::form_kind::nothing ? response{204}
                                                     : response{200, std::move(*json)};
}

}  // namespace casty::http

void casty::detail::check_fields_are_read(wire::input_archive& fields) {
  if (fields.bytes().left() != 0) {
    throw http::misread_fields();
  }
}
