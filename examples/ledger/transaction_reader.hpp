/// @file
/// Reads the input line by line. Returns transactions, and writes invalid lines to the rejects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ledger/csv/text_decoder.hpp"
#include "ledger/input_digest.hpp"
#include "ledger/input_file.hpp"
#include "ledger/journal/events.hpp"
#include "ledger/line.hpp"
#include "ledger/line_parser.hpp"
#include "ledger/line_reader.hpp"
#include "ledger/rejects.hpp"
#include "ledger/signals.hpp"
#include "ledger/transaction.hpp"

namespace ledger {

/// The releases up to 94109b0 read lines verbatim: quotes and spaces were part of a name. The lines
/// in their journals are still read so. Later lines are read as CSV, unless the journal has a name
/// that CSV would change. Then they are read verbatim too, so that a name keeps its account.
///
/// Likewise, the lines that 49a5c924 has settled are read by `csv_rules::version_1`. Each name in a
/// line of an earlier release keeps its account in later lines, also `1002.0`.
class transaction_reader {
 public:
  /// @param path  "-" for standard input.
  transaction_reader(const std::string& path, signals& stopped);

  /// @throws  file_error if there is no valid header; also if the input cannot be read,
  ///          like all other functions.
  void read_header();
  /// Adopts the rules of a journal. Call it after `read_header`.
  /// @param newest  The mark of the last batch that the journal has begun.
  void continue_journal(const input_mark& newest);

  /// Reads a line. Returns false at the end.
  ///
  /// @param rejected  Receives the line if it is invalid; may be null.
  [[nodiscard]] bool next(rejects* rejected);
  /// The transaction in the last line, if it was valid. Its texts are valid until the next line is
  /// read.
  [[nodiscard]] const std::optional<transaction>& found() const noexcept { return found_; }

  /// The id in the last line, if the line was valid or rejected as `id_not_increasing`.
  [[nodiscard]] std::optional<std::uint64_t> id_read() const noexcept { return id_read_; }
  /// The cause and the remedy, if a header cannot be used. Otherwise empty.
  [[nodiscard]] const std::string& header_flaw() const noexcept { return header_flaw_; }

  [[nodiscard]] std::uint64_t line_number() const noexcept { return lines_.lines_taken(); }
  /// The progress in the file, in its own bytes.
  [[nodiscard]] std::uint64_t bytes_taken() const noexcept {
    return text_.source_bytes(lines_.bytes_taken());
  }
  /// A warning if a line was read by earlier rules, and has another meaning now. Otherwise empty.
  [[nodiscard]] std::string rules_warning() const;
  [[nodiscard]] const input_file& file() const noexcept { return file_; }

  /// The position after the last line read. Also valid after an interrupted read.
  [[nodiscard]] input_mark mark(std::uint64_t batch) const;
  /// Prepares for `is_at`. Call it before the bytes of the mark are read.
  void watch(const input_mark& known) { digest_.watch(known.bytes); }
  /// True if the reader is at the position of the mark, and the bytes before it are unchanged. A
  /// last line without a line end may have got one since, unless this has made it valid.
  [[nodiscard]] bool is_at(const input_mark& known) const;

 private:
  [[nodiscard]] parsed_line parse(const line& read);
  [[nodiscard]] parsed_line parse_earlier(const line& read, bool is_verbatim);
  [[nodiscard]] parsed_line parse_verbatim(const line& read);
  [[nodiscard]] std::string with_rules(std::string digest) const;

  input_file file_;
  text_decoder text_;
  input_digest digest_;
  line_reader lines_;
  line_parser parser_;
  line_format csv_format_;
  line_parser earlier_parser_;
  line_format earlier_format_;
  std::uint64_t verbatim_lines_ = 0;  // the lines up to this one are read verbatim
  std::uint64_t earlier_lines_ = 0;   // and those up to this one by `earlier_parser_`
  std::optional<std::uint64_t> first_verbatim_name_;
  std::optional<std::uint64_t> first_other_booking_;
  std::optional<std::uint64_t> first_valid_reject_;
  std::string header_flaw_;
  std::optional<std::uint64_t> id_read_;
  std::size_t last_end_bytes_ = 1;
  std::optional<transaction> found_;
  std::optional<input_mark> before_long_line_;  // while a long line is read in parts
};

}  // namespace ledger
