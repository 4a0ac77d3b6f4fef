#include "observe/work_findings.hpp"

#include <optional>
#include <string>
#include <utility>

#include "runtime/services/printable_text.hpp"

namespace casty::observe {

namespace {

// An unfinished erasure is noted with each retry of its delivery, at least every 10 minutes.
constexpr duration erasure_finding_lifetime = duration::seconds(900);

void add_erasure_finding(std::vector<finding>& to, const char* kind,
                         const std::optional<detail::entity_trouble>& last, std::int64_t now) {
  if (last && now - last->seen_at < erasure_finding_lifetime.count()) {
    std::string text = "The erased entity '";
    detail::append_printable(text, last->entity);
    text.append("' ").append(last->effect) += '.';
    to.push_back({kind, std::move(text)});
  }
}

}  // namespace

void add_work_findings(std::vector<finding>& to, const detail::entity_meter& meter,
                       std::int64_t now) {
  if (meter.is_paused) {
    to.push_back({"paused_work",
                  "An import has paused the reminders, deliveries, calls and projections of '" +
                      meter.type + "'. To start them, run: casty cluster resume"});
  }
  add_erasure_finding(to, "unfinished_erasure", meter.unfinished_erasure.get(), now);
  add_erasure_finding(to, "incomplete_erasure", meter.incomplete_erasure.get(), now);
}

}  // namespace casty::observe
