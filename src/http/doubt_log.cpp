#include "http/doubt_log.hpp"

namespace casty::http {

namespace {

std::string route_name_of(const route& to) {
  return '/' + to.type + "/{id}/" + std::string(to.forms->root()->label);
}

}  // namespace

void doubt_log::note(const admitted_request& request,
                     std::span<const wire::doubtful_field> fields) {
  const route& to = *request.to;
  if (request.has_empty_segment && logged_.emplace(&to, "").second) {
    log_.warning(
        "the gateway has taken an empty segment of a path as a part of the id; to refuse such "
        "paths, set http_options::is_strict",
        {{"route", route_name_of(to)}, {"id", request.id}});
  }
  for (const wire::doubtful_field& each : fields) {
    if (logged_.emplace(&to, each.name).second) {
      log_.warning(each.is_enum
                       ? "the gateway has accepted a number without a name for an enum; to refuse "
                         "it, set http_options::is_strict; if it is valid, set names_only = false "
                         "in the casty::schema of the enum"
                       : "the gateway has rounded a time down to its day in UTC; let the caller "
                         "send a date, and set http_options::is_strict",
                   {{"route", route_name_of(to)}, {"field", each.name}, {"value", each.value}});
    }
  }
}

}  // namespace casty::http
