#include "cluster/admin/link_findings.hpp"

#include <algorithm>
#include <cstddef>

#include "runtime/services/printable_text.hpp"

namespace casty::cluster {

namespace {

constexpr const char* refusal_remedy =
    "A node that replies is not lost, so correct the certificates, secrets or versions.";

// Each sentence begins with a space. A reason may come from a stranger.
std::string link_reasons(const net::link_problems& problems) {
  constexpr std::size_t named_max = 3;
  std::string text;
  std::size_t count = 0;
  for (auto each = problems.begin(); each != problems.end() && count++ < named_max; ++each) {
    text += " No connection to " + each->first + ": ";
    detail::append_printable(text, each->second.reason);
    text += '.';
  }
  return text;
}

net::link_problems refusals_among(net::link_problems problems) {
  std::erase_if(problems, [](const auto& each) { return !each.second.is_refusal; });
  return problems;
}

// Finds words that end with a port, but not the beginning of a longer port.
std::size_t find_with_port(const std::string& text, const std::string& words) {
  std::size_t at = text.find(words);
  while (at != std::string::npos && text[at + words.size()] >= '0' &&
         text[at + words.size()] <= '9') {
    at = text.find(words, at + 1);
  }
  return at;
}

}  // namespace

std::string advice_on_missing(const net::link_problems& problems,
                              const std::vector<std::string>& missing, const std::string& if_gone) {
  net::link_problems named = problems;
  std::erase_if(named,
                [&](const auto& each) { return std::ranges::count(missing, each.first) == 0; });
  const net::link_problems refusals = refusals_among(named);
  return refusals.empty() ? link_reasons(named) + ' ' + if_gone
                          : link_reasons(refusals) + ' ' + refusal_remedy;
}

void explain_links(const net::link_problems& problems, std::vector<observe::finding>& findings) {
  const net::link_problems refusals = refusals_among(problems);
  for (observe::finding& found : findings) {
    if (found.kind == "unreachable" || found.kind == "missing_member" || found.kind == "bad_link") {
      net::link_problems named = problems;
      std::erase_if(named, [&](const auto& each) {
        return find_with_port(found.text, ' ' + each.first) == std::string::npos;
      });
      found.text += link_reasons(named);
    }
  }
  if (!refusals.empty()) {
    findings.insert(findings.begin(),
                    {"refused_link", link_reasons(refusals).substr(1) + ' ' + refusal_remedy});
  }
}

}  // namespace casty::cluster
