#include "dump.hpp"

#include <chrono>
#include <cstddef>
#include <iostream>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include <boost/json/parse.hpp>

#include "core/hex_text.hpp"
#include "json.hpp"
#include "node_client.hpp"
#include "observe/query.hpp"
#include "output.hpp"

namespace tool {

namespace {

// Leaves only the characters that no shell, `xargs` or URL interprets.
std::string fully_encoded(std::string_view id) {
  constexpr std::string_view plain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._";
  return casty::detail::percent_encoded(
      id, [plain](char each) { return plain.find(each) != std::string_view::npos; });
}

// A node begins each line with `id`, and with `key` if `id` is not exact. The printed line has
// `encoded_id` in place of `key`.
std::string with_encoded_id(std::string_view line) {
  const std::string_view ids = line.substr(0, line.find(R"(,"sequence":)"));
  const boost::json::value fields = boost::json::parse(std::string(ids) + '}');
  const std::string id = fields.as_object().contains("key")
                             ? casty::observe::percent_decoded(text_at(fields, "key"))
                             : text_at(fields, "id");
  return std::string(ids.substr(0, ids.find(R"(,"key":)"))) + R"(,"encoded_id":")" +
         fully_encoded(id) + '"' + std::string(line.substr(ids.size()));
}

// A page is requested only when the reader has taken the one before it. So a slow reader costs no
// memory, and a signal needs no cleanup.
class dump_reader {
 public:
  explicit dump_reader(const arguments& asked)
      : node_(asked.node, true),
        request_("dump ?type=" + casty::observe::percent_encoded(asked.type) +
                 (asked.dumps_states ? "&states" : "") + "&cursor="),
        unit_(asked.dumps_states ? "states" : "events") {}

  void run() {
    const job_result first = node_.run_job(request_);
    if (!first.fields.at("failure").is_null()) {
      throw std::runtime_error(text_at(first.fields, "failure"));
    }
    has_names_ = first.fields.at("has_names").as_bool();
    for (std::string cursor = take(first); !cursor.empty();) {
      cursor = take(page_at(cursor));
    }
    if (problems_ != 0) {
      fail("some data is unreadable; see above");
    }
    if (has_shown_progress_) {
      std::cerr << count_text() << ", done\n";
    }
  }

 private:
  using clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds progress_interval{2};
  static constexpr std::chrono::milliseconds retry_pause{500};
  static constexpr std::chrono::seconds retry_time{60};  // enough for the restart of a node

  [[nodiscard]] std::string count_text() const {
    return "dumped " + unit_ + ": " + std::to_string(lines_);
  }
  [[noreturn]] void fail(const std::string& reason) const {
    throw std::runtime_error("the dump is incomplete (" + count_text() + "): " + reason);
  }

  [[nodiscard]] job_result page_at(const std::string& cursor) const {
    for (std::optional<clock::time_point> deadline;; std::this_thread::sleep_for(retry_pause)) {
      // A node that has just restarted would print arrays in the middle of the dump.
      std::string reason = "the node has lost the names of the type";
      bool is_final = false;
      try {
        job_result page = node_.run_job(request_ + cursor);
        if (!page.fields.at("failure").is_null()) {
          reason = text_at(page.fields, "failure");
          is_final = page.fields.at("is_final").as_bool() && !deadline;
        } else if (page.fields.at("has_names").as_bool() || !has_names_) {
          return page;
        }
      } catch (const std::runtime_error& failed) {
        reason = failed.what();
      }
      if (is_final || (deadline && clock::now() >= *deadline)) {
        fail(reason);
      }
      if (!deadline) {
        deadline = clock::now() + retry_time;
        std::cerr << "Retrying for " << retry_time.count() << " s: " << reason << '\n';
      }
    }
  }

  void print_lines(std::string_view lines) {
    std::string printed;
    for (std::size_t end = 0; (end = lines.find('\n')) != std::string_view::npos; ++lines_) {
      printed += with_encoded_id(lines.substr(0, end + 1));
      lines.remove_prefix(end + 1);
    }
    print(printed);
  }

  // Returns the next cursor.
  [[nodiscard]] std::string take(const job_result& page) {
    for (const boost::json::value& each : page.fields.at("notes").as_array()) {
      if (notes_.insert(boost::json::value_to<std::string>(each)).second) {
        std::cerr << "NOTE " << each.as_string().c_str() << '\n';
      }
    }
    for (const boost::json::value& each : page.fields.at("problems").as_array()) {
      ++problems_;
      std::cerr << "UNREADABLE " << each.as_string().c_str() << '\n';
    }
    print_lines(page.output);
    if (clock::now() - shown_at_ >= progress_interval) {
      const std::string place = text_at(page.fields, "progress");
      std::cerr << count_text() << (place.empty() ? "" : ", in " + place) << '\n';
      shown_at_ = clock::now();
      has_shown_progress_ = true;
    }
    return text_at(page.fields, "cursor");
  }

  node_client node_;
  std::string request_;
  std::string unit_;
  std::set<std::string> notes_;
  std::size_t lines_ = 0;
  std::size_t problems_ = 0;
  clock::time_point shown_at_ = clock::now();
  bool has_shown_progress_ = false;
  bool has_names_ = false;
};

}  // namespace

int dump_type(const arguments& asked) {
  dump_reader(asked).run();
  return exit_done;
}

}  // namespace tool
