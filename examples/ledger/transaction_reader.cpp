#include "ledger/transaction_reader.hpp"

#include <charconv>
#include <string_view>
#include <variant>

#include "ledger/csv/header.hpp"

namespace ledger {

namespace {

constexpr std::string_view csv_prefix = "csv:";
constexpr std::string_view csv_2_suffix = ":csv2:";
constexpr std::uint64_t all_lines = UINT64_MAX;

// The number of lines that precede the rules with this label.
std::uint64_t lines_before(std::string_view label, const input_mark& mark) {
  std::uint64_t lines = mark.line;
  if (const std::size_t at = mark.sha256.find(label); at != std::string::npos) {
    const std::string_view rest = std::string_view(mark.sha256).substr(at + label.size());
    std::from_chars(rest.data(), rest.data() + rest.size(), lines);
  }
  return lines;
}

}  // namespace

transaction_reader::transaction_reader(const std::string& path, signals& stopped)
    : file_(path, stopped),
      text_(file_, file_.name()),
      lines_(text_, [this](std::string_view bytes) {
        if (bytes.size() > line_bytes_max && !before_long_line_) {
          before_long_line_ = mark(0);
        }
        digest_.add(bytes);
      }) {}

void transaction_reader::read_header() {
  const header found = find_header(lines_, file_.name());
  parser_ = line_parser(found.layout);
  earlier_parser_ = line_parser(found.layout, csv_rules::version_1);
  csv_format_ = earlier_format_ = found.format;
  header_flaw_ = found.flaw;
  before_long_line_.reset();
}

void transaction_reader::continue_journal(const input_mark& newest) {
  verbatim_lines_ = lines_before(csv_prefix, newest);
  earlier_lines_ = lines_before(csv_2_suffix, newest);
}

bool transaction_reader::next(rejects* rejected) {
  const bool is_verbatim = line_number() < verbatim_lines_;
  const bool is_earlier = line_number() < earlier_lines_;
  lines_.set_format(is_verbatim ? line_format() : is_earlier ? earlier_format_ : csv_format_);
  id_read_.reset();
  found_.reset();
  const std::optional<line> read = lines_.next();
  if (!read) {
    return false;
  }
  if (read->endless) {
    throw file_error("cannot use " + file_.name() + ": line " + std::to_string(read->number) +
                     " does not end within " + std::to_string(long_line_bytes_max) +
                     " bytes; a line can have " + std::to_string(line_bytes_max));
  }
  last_end_bytes_ = read->end_bytes;
  before_long_line_.reset();
  const parsed_line parsed = is_earlier ? parse_earlier(*read, is_verbatim) : parse(*read);
  if (const auto* valid = std::get_if<transaction>(&parsed)) {
    found_ = *valid;
  } else if (const auto* reason = std::get_if<reject_reason>(&parsed); reason && rejected) {
    rejected->add(*read, *reason);
  }
  if (found_ || parsed == parsed_line(reject_reason::id_not_increasing)) {
    id_read_ = (is_earlier ? earlier_parser_ : parser_).id_read();
  }
  return true;
}

parsed_line transaction_reader::parse(const line& read) {
  const parsed_line parsed = parser_.parse(read);
  if (!std::holds_alternative<reject_reason>(parsed)) {
    return parsed;
  }
  const std::optional<header> found = further_header(read, parser_.layout(), csv_format_);
  if (!found) {
    return parsed;
  }
  parser_.set_layout(found->layout);
  csv_format_ = found->format;
  if (header_flaw_.empty()) {
    header_flaw_ = found->flaw;
  }
  return blank_line{};
}

// The current rules read the line too, because its header or its words may apply to new lines.
parsed_line transaction_reader::parse_earlier(const line& read, bool is_verbatim) {
  const parsed_line settled = is_verbatim ? parse_verbatim(read) : earlier_parser_.parse(read);
  if (const parsed_line current = parse(read); current != settled) {
    if (std::holds_alternative<transaction>(settled)) {
      first_other_booking_ = first_other_booking_.value_or(read.number);
    } else if (std::holds_alternative<transaction>(current)) {
      first_valid_reject_ = first_valid_reject_.value_or(read.number);
    }
  }
  parser_.continue_after(earlier_parser_, settled);
  header_flaw_.clear();
  return settled;
}

parsed_line transaction_reader::parse_verbatim(const line& read) {
  const parsed_line verbatim = earlier_parser_.parse_verbatim(read);
  if (!first_verbatim_name_ && std::holds_alternative<transaction>(verbatim) &&
      line_parser({}, csv_rules::version_1).parse(read) != verbatim) {
    first_verbatim_name_ = read.number;
    verbatim_lines_ = earlier_lines_ = all_lines;
  }
  return verbatim;
}

std::string transaction_reader::rules_warning() const {
  std::string difference;
  if (first_verbatim_name_) {
    difference = "took quotes, spaces or the Unicode form in line " +
                 std::to_string(*first_verbatim_name_) +
                 " for part of a name; all lines are still read so";
  } else if (first_other_booking_) {
    difference = "booked line " + std::to_string(*first_other_booking_) +
                 ", which has another meaning now; the booking stays, and its names keep their "
                 "accounts";
  } else if (first_valid_reject_) {
    difference = "rejected line " + std::to_string(*first_valid_reject_) +
                 ", which is valid now; the line stays rejected";
  } else {
    return {};
  }
  return "an earlier release began this journal, and " + difference +
         "; --fresh settles the whole file by the current rules";
}

input_mark transaction_reader::mark(std::uint64_t batch) const {
  if (before_long_line_) {
    input_mark result = *before_long_line_;
    result.batch = batch;
    return result;
  }
  return {batch, line_number(), lines_.bytes_taken(), with_rules(digest_.value()),
          last_end_bytes_ != 0};
}

std::string transaction_reader::with_rules(std::string digest) const {
  if (line_number() > verbatim_lines_) {
    digest = std::string(csv_prefix) + std::to_string(verbatim_lines_) + ":" + digest;
  }
  if (line_number() > earlier_lines_) {
    digest += std::string(csv_2_suffix) + std::to_string(earlier_lines_);
  }
  return digest;
}

bool transaction_reader::is_at(const input_mark& known) const {
  const std::uint64_t text_ends = lines_.bytes_taken() - last_end_bytes_;
  // A CR at the end of the file may have become CR LF.
  const bool has_same_end = known.ends_line
                                ? known.bytes > text_ends && known.bytes <= lines_.bytes_taken()
                                : known.bytes == text_ends && !parser_.relied_on_line_end();
  const std::optional<std::string>& digest = digest_.watched();
  // The comparison is exact, so that the rules of a later release do not match.
  return line_number() == known.line && has_same_end && digest &&
         known.sha256 == with_rules(*digest);
}

}  // namespace ledger
