#include "ledger/rejects.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include <boost/algorithm/hex.hpp>

#include "ledger/csv/cells.hpp"
#include "ledger/utf8.hpp"

namespace ledger {

namespace {

void append_escaped(std::string& to, std::string_view bytes) {
  for (const char each : bytes) {
    boost::algorithm::hex(&each, &each + 1, std::back_inserter(to += "\\x"));
  }
}

}  // namespace

std::string reject_text(std::string_view text) {
  std::string shown;
  std::size_t at = 0;
  while (at < std::min(text.size(), reject_text_bytes_max)) {
    const std::string_view rest = text.substr(at);
    const std::size_t valid = character_bytes(rest);
    const std::size_t bytes = std::max<std::size_t>(valid, 1);
    if (at + bytes > reject_text_bytes_max) {
      break;
    }
    if (valid == 0 || begins_with_control(rest) || rest[0] == '\\') {
      append_escaped(shown, rest.substr(0, bytes));
    } else {
      shown += rest.substr(0, bytes);
    }
    at += bytes;
  }
  return shown;
}

void rejects::add(const line& rejected, reject_reason reason) {
  if (!file_) {
    file_.emplace(path_);
    file_->write("line,reason,text\n");
    first_cause_ = "line " + std::to_string(rejected.number) + " is rejected as ";
    first_cause_.append(to_string(reason)).append(": ").append(rule_of(reason));
  }
  ++count_;
  std::string row = std::to_string(rejected.number);
  row += ',';
  row += to_string(reason);
  row += ',';
  row += csv_cell(reject_text(rejected.text));
  row += '\n';
  file_->write(row);
}

void rejects::complete() {
  if (file_) {
    file_->complete();
  }
}

void rejects::publish() {
  if (file_) {
    file_->publish();
  } else {
    remove_file(path_);
  }
}

}  // namespace ledger
