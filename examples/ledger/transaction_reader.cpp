#include "ledger/transaction_reader.hpp"

#include <charconv>
#include <string_view>
#include <variant>

#include "ledger/csv/header.hpp"

namespace ledger {

namespace {

constexpr std::string_view csv_prefix = "csv:";
constexpr std::uint64_t all_lines = UINT64_MAX;

std::uint64_t verbatim_lines_of(const input_mark& mark) {
  std::uint64_t lines = mark.line;
  if (mark.sha256.starts_with(csv_prefix)) {
    const std::string_view rest = std::string_view(mark.sha256).substr(csv_prefix.size());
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
  csv_format_ = found.format;
  before_long_line_.reset();
}

void transaction_reader::continue_journal(const input_mark& newest) {
  verbatim_lines_ = verbatim_lines_of(newest);
}

bool transaction_reader::next(rejects* rejected) {
  const bool is_verbatim = line_number() < verbatim_lines_;
  lines_.set_format(is_verbatim ? line_format() : csv_format_);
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
  const parsed_line parsed = is_verbatim ? parse_verbatim(*read) : parser_.parse(*read);
  if (const auto* valid = std::get_if<transaction>(&parsed)) {
    found_ = *valid;
  } else if (const auto* reason = std::get_if<reject_reason>(&parsed); reason && rejected) {
    rejected->add(*read, *reason);
  }
  return true;
}

parsed_line transaction_reader::parse_verbatim(const line& read) {
  const parsed_line verbatim = parser_.parse_verbatim(read);
  if (verbatim_lines_ == all_lines || verbatim == parsed_line(reject_reason::id_not_increasing)) {
    return verbatim;
  }
  line_parser csv_parser;
  const parsed_line as_csv = csv_parser.parse(read);
  const bool is_booked = std::holds_alternative<transaction>(verbatim);
  if (as_csv != verbatim && (is_booked || std::holds_alternative<transaction>(as_csv))) {
    first_other_meaning_ = is_booked ? read.number : first_other_meaning_.value_or(read.number);
    verbatim_lines_ = is_booked ? all_lines : verbatim_lines_;
  }
  return verbatim;
}

std::string transaction_reader::verbatim_warning() const {
  if (!first_other_meaning_) {
    return {};
  }
  const std::string place = "line " + std::to_string(*first_other_meaning_);
  return "an earlier release began this journal, and " +
         (verbatim_lines_ == all_lines
              ? "took quotes, spaces or the Unicode form in " + place +
                    " for part of a name; all lines are still read so"
              : "rejected " + place + ", which is valid now; the line stays rejected") +
         "; --fresh settles the whole file as CSV";
}

input_mark transaction_reader::mark(std::uint64_t batch) const {
  if (before_long_line_) {
    input_mark result = *before_long_line_;
    result.batch = batch;
    return result;
  }
  const std::string rules = line_number() <= verbatim_lines_
                                ? ""
                                : std::string(csv_prefix) + std::to_string(verbatim_lines_) + ":";
  return {batch, line_number(), lines_.bytes_taken(), rules + digest_.value(),
          last_end_bytes_ != 0};
}

bool transaction_reader::is_at(const input_mark& known) const {
  const std::uint64_t text_ends = lines_.bytes_taken() - last_end_bytes_;
  // A CR at the end of the file may have become CR LF.
  const bool has_same_end = known.ends_line
                                ? known.bytes > text_ends && known.bytes <= lines_.bytes_taken()
                                : known.bytes == text_ends && !parser_.relied_on_line_end();
  const std::optional<std::string>& digest = digest_.watched();
  return line_number() == known.line && has_same_end && digest && known.sha256.ends_with(*digest);
}

}  // namespace ledger
