#include "persistence/postgres/connection.hpp"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstring>
#include <exception>
#include <memory>

#include <libpq-fe.h>
#include <boost/endian/conversion.hpp>

namespace casty::postgres {

namespace {

// Type numbers of the server's catalogue, where they are fixed.
constexpr unsigned type_bytea = 17;
constexpr unsigned type_int8 = 20;
constexpr unsigned type_int4 = 23;
constexpr unsigned type_int4_array = 1007;
constexpr unsigned type_int8_array = 1016;
constexpr unsigned type_bytea_array = 1001;

template <class Number>
void append(std::string& to, Number number) {
  boost::endian::native_to_big_inplace(number);
  to.append(reinterpret_cast<const char*>(&number), sizeof(Number));
}

// The header of an array in binary format: one dimension, no nulls, indices from 1.
[[nodiscard]] std::string array_of(unsigned type, std::size_t count) {
  std::string head;
  append(head, std::int32_t{1});
  append(head, std::int32_t{0});
  append(head, static_cast<std::int32_t>(type));
  append(head, static_cast<std::int32_t>(count));
  append(head, std::int32_t{1});
  return head;
}

template <class Number>
[[nodiscard]] std::string array_of(unsigned type, const std::vector<Number>& numbers) {
  std::string made = array_of(type, numbers.size());
  for (const Number each : numbers) {
    append(made, std::int32_t{sizeof(each)});
    append(made, each);
  }
  return made;
}

constexpr int binary = 1;
// Statements are sent when libpq has buffered about so many bytes.
constexpr std::size_t unflushed_bytes_max = 256 * 1024;

// The parameters of a statement as libpq expects them: one array per attribute.
struct arrays {
  explicit arrays(const std::vector<std::string>& texts) : formats(texts.size(), binary) {
    for (const std::string& each : texts) {
      values.push_back(each.data());
      lengths.push_back(static_cast<int>(each.size()));
    }
  }
  [[nodiscard]] int count() const noexcept { return static_cast<int>(values.size()); }

  std::vector<const char*> values;
  std::vector<int> lengths;
  std::vector<int> formats;
};

[[nodiscard]] errc meaning_of(std::string_view state) noexcept {
  if (state == "53100") {
    return errc::full;
  }
  if (state == "XX001" || state == "XX002") {
    return errc::corrupt;
  }
  return errc::unavailable;
}

[[nodiscard]] std::string trimmed(const char* message) {
  std::string_view text = message == nullptr ? "" : message;
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) {
    text.remove_suffix(1);
  }
  return std::string(text);
}

constexpr std::int64_t millisecond = 1'000'000;

// In seconds, as libpq expects it, rounded up. libpq waits at least two seconds.
[[nodiscard]] std::string whole_seconds(duration timeout) {
  return std::to_string(
      std::min<std::int64_t>((timeout.count() - 1) / (1000 * millisecond) + 1, INT_MAX / 1000));
}

struct option_deleter {
  void operator()(PQconninfoOption* parsed) const noexcept { ::PQconninfoFree(parsed); }
};

constexpr std::string_view mistyped_conninfo =
    "the connection string is not valid: write 'host=... dbname=...' or a postgresql:// URI, with "
    "%40 for @ and %2F for / in a password; it is not shown here, as it may contain one";

// libpq quotes what it cannot use. In `postgresql://user:p@ss@host` or `user:p/ss@host` this is a
// part of the password, which libpq takes for a host, a port or a database.
[[nodiscard]] bool may_quote_password(const std::string& conninfo) {
  const std::unique_ptr<PQconninfoOption, option_deleter> parsed(
      ::PQconninfoParse(conninfo.c_str(), nullptr));
  if (parsed == nullptr) {
    throw error(errc::bad_argument, mistyped_conninfo);
  }
  const auto is_suspicious = [](std::string_view name, std::string_view value) {
    return name == "port" ? value.find_first_not_of("0123456789,") != std::string_view::npos
                          : (name == "host" || name == "dbname") && value.find('@') < value.size();
  };
  const PQconninfoOption* each = parsed.get();
  while (each->keyword != nullptr &&
         (each->val == nullptr || !is_suspicious(each->keyword, each->val))) {
    ++each;
  }
  return each->keyword != nullptr;
}

[[nodiscard]] pg_conn* connect(const std::string& conninfo, duration timeout) {
  const std::string seconds = whole_seconds(timeout);
  // The later value counts: a timeout in `conninfo` has precedence.
  const char* const names[] = {"connect_timeout", "dbname", nullptr};
  const char* const values[] = {seconds.c_str(), conninfo.c_str(), nullptr};
  return ::PQconnectdbParams(names, values, 1);
}

}  // namespace

parameters& parameters::add(std::int64_t value) {
  append(values_.emplace_back(), value);
  types_.push_back(type_int8);
  return *this;
}

parameters& parameters::add(std::string_view bytes) {
  values_.emplace_back(bytes);
  types_.push_back(type_bytea);
  return *this;
}

parameters& parameters::add(byte_view bytes) {
  return add(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

parameters& parameters::add(const std::vector<std::int32_t>& values) {
  values_.push_back(array_of(type_int4, values));
  types_.push_back(type_int4_array);
  return *this;
}

parameters& parameters::add(const std::vector<std::int64_t>& values) {
  values_.push_back(array_of(type_int8, values));
  types_.push_back(type_int8_array);
  return *this;
}

parameters& parameters::add(const std::vector<byte_view>& values) {
  std::string& made = values_.emplace_back(array_of(type_bytea, values.size()));
  for (const byte_view each : values) {
    append(made, static_cast<std::int32_t>(each.size()));
    made.append(reinterpret_cast<const char*>(each.data()), each.size());
  }
  types_.push_back(type_bytea_array);
  return *this;
}

void rows::closer::operator()(pg_result* handle) const noexcept { ::PQclear(handle); }

int rows::count() const noexcept { return ::PQntuples(result_.get()); }

bool rows::is_null(int row, int column) const noexcept {
  return ::PQgetisnull(result_.get(), row, column) != 0;
}

std::int64_t rows::number(int row, int column) const noexcept {
  const char* text = ::PQgetvalue(result_.get(), row, column);
  if (::PQgetlength(result_.get(), row, column) == sizeof(std::int32_t)) {
    std::int32_t small = 0;
    std::memcpy(&small, text, sizeof(small));
    return boost::endian::big_to_native(small);
  }
  std::int64_t number = 0;
  std::memcpy(&number, text, sizeof(number));
  return boost::endian::big_to_native(number);
}

bool rows::truth(int row, int column) const noexcept {
  return *::PQgetvalue(result_.get(), row, column) != 0;
}

byte_view rows::bytes(int row, int column) const noexcept {
  return {reinterpret_cast<const std::byte*>(::PQgetvalue(result_.get(), row, column)),
          static_cast<std::size_t>(::PQgetlength(result_.get(), row, column))};
}

std::string_view rows::text(int row, int column) const noexcept {
  const byte_view value = bytes(row, column);
  return {reinterpret_cast<const char*>(value.data()), value.size()};
}

std::string_view rows::command() const noexcept { return ::PQcmdStatus(result_.get()); }

void connection::closer::operator()(pg_conn* handle) const noexcept { ::PQfinish(handle); }

connection::connection(const std::string& conninfo, duration timeout) : timeout_(timeout) {
  const bool hides_reason = may_quote_password(conninfo);
  handle_.reset(connect(conninfo, timeout));
  if (hides_reason && !is_good()) {
    throw failure(errc::unavailable, mistyped_conninfo, false);
  }
  if (!is_good() || ::PQsetnonblocking(handle_.get(), 1) != 0) {
    fail();
  }
  ::PQsetNoticeProcessor(handle_.get(), [](void*, const char*) {}, nullptr);
}

bool connection::is_good() const noexcept {
  return !has_timed_out_ && ::PQstatus(handle_.get()) == CONNECTION_OK;
}

void connection::fail() const {
  throw failure(errc::unavailable, trimmed(::PQerrorMessage(handle_.get())), false);
}

// Waits until the socket is ready for `events`.
void connection::wait_for(short events) {
  using std::chrono::steady_clock;
  const auto start = steady_clock::now();
  for (duration left = timeout_; left > duration();
       left = timeout_ - duration(steady_clock::now() - start)) {
    pollfd socket{::PQsocket(handle_.get()), events, 0};
    const std::int64_t rounded_up = (left.count() - 1) / millisecond + 1;
    const int found =
        ::poll(&socket, 1, static_cast<int>(std::min<std::int64_t>(rounded_up, INT_MAX)));
    if (found > 0 || (found < 0 && errno != EINTR)) {
      return;  // libpq reports an error, if there is one
    }
  }
  has_timed_out_ = true;
  throw failure(
      errc::unavailable,
      "the server has not responded for " + std::to_string(timeout_.count() / millisecond) + " ms",
      false);
}

void connection::flush() {
  unflushed_bytes_ = 0;
  for (;;) {
    const int left = ::PQflush(handle_.get());
    if (left == 0) {
      return;
    }
    if (left < 0) {
      fail();
    }
    // Also reads: a server that cannot send its results accepts no more statements.
    wait_for(POLLIN | POLLOUT);
    if (::PQconsumeInput(handle_.get()) == 0) {
      fail();
    }
  }
}

// Returns null after the last result of a statement.
pg_result* connection::next_result() {
  if (has_timed_out_) {
    throw failure(errc::unavailable, "the server has not responded to an earlier statement", false);
  }
  while (::PQisBusy(handle_.get()) == 1) {
    wait_for(POLLIN);
    if (::PQconsumeInput(handle_.get()) == 0) {
      break;  // libpq returns the reason as a result
    }
  }
  return ::PQgetResult(handle_.get());
}

rows connection::checked(pg_result* response) {
  rows made(response);
  switch (::PQresultStatus(response)) {
    case PGRES_COMMAND_OK:
    case PGRES_TUPLES_OK:
      return made;
    case PGRES_PIPELINE_ABORTED:
      throw failure(errc::unavailable, "an earlier statement has failed", false);
    default: {
      const char* state =
          response == nullptr ? nullptr : ::PQresultErrorField(response, PG_DIAG_SQLSTATE);
      const char* reason = response == nullptr ? nullptr : ::PQresultErrorMessage(response);
      throw failure(
          meaning_of(state == nullptr ? "" : state),
          trimmed(reason != nullptr && *reason != '\0' ? reason : ::PQerrorMessage(handle_.get())),
          false);
    }
  }
}

// Returns the last of several results. If statements have failed, throws the first error, after the
// server has finished all of them.
rows connection::only_result() {
  flush();
  rows last(nullptr);
  std::exception_ptr failed;
  while (pg_result* response = next_result()) {
    try {
      last = checked(response);
    } catch (const failure&) {
      failed = failed == nullptr ? std::current_exception() : failed;
    }
  }
  if (failed != nullptr) {
    std::rethrow_exception(failed);
  }
  return last;
}

void connection::execute(const char* sql) {
  if (::PQsendQuery(handle_.get(), sql) == 0) {
    fail();
  }
  (void)only_result();
}

rows connection::ask(const char* sql, const parameters& values) {
  const arrays sent(values.values_);
  if (::PQsendQueryParams(handle_.get(), sql, sent.count(), values.types_.data(),
                          sent.values.data(), sent.lengths.data(), sent.formats.data(),
                          binary) == 0) {
    fail();
  }
  return only_result();
}

void connection::prepare(const char* name, const char* sql) {
  if (::PQsendPrepare(handle_.get(), name, sql, 0, nullptr) == 0) {
    fail();
  }
  (void)only_result();
}

void connection::begin_pipeline() {
  if (::PQenterPipelineMode(handle_.get()) == 0) {
    fail();
  }
  is_synced_ = false;
  has_committed_ = false;
}

void connection::send(const char* sql) {
  if (::PQsendQueryParams(handle_.get(), sql, 0, nullptr, nullptr, nullptr, nullptr, binary) == 0) {
    fail();
  }
}

void connection::send_prepared(const char* name, const parameters& values) {
  const arrays sent(values.values_);
  if (::PQsendQueryPrepared(handle_.get(), name, sent.count(), sent.values.data(),
                            sent.lengths.data(), sent.formats.data(), binary) == 0) {
    fail();
  }
  for (const std::string& each : values.values_) {
    unflushed_bytes_ += each.size();
  }
  if (unflushed_bytes_ > unflushed_bytes_max) {
    flush();
  }
}

void connection::sync() {
  if (::PQpipelineSync(handle_.get()) == 0) {
    fail();
  }
  is_synced_ = true;
  flush();
}

rows connection::receive() {
  rows response = checked(next_result());
  // A null ends the results of each statement.
  while (pg_result* result = next_result()) {
    const rows dropped(result);
  }
  return response;
}

bool connection::end_pipeline() noexcept {
  if (!is_good()) {
    return false;
  }
  if (::PQpipelineStatus(handle_.get()) == PQ_PIPELINE_OFF) {
    return true;
  }
  try {
    drop_pipeline();
  } catch (const std::exception&) {  // the connection cannot be used any more
    return false;
  }
  return is_good() && ::PQexitPipelineMode(handle_.get()) == 1;
}

void connection::drop_pipeline() {
  if (!is_synced_) {
    sync();
  }
  for (int nulls = 0; nulls < 2 && is_good();) {
    pg_result* response = next_result();
    nulls = response == nullptr ? nulls + 1 : 0;
    const bool is_end = response != nullptr && ::PQresultStatus(response) == PGRES_PIPELINE_SYNC;
    const rows dropped(response);
    has_committed_ = has_committed_ || (response != nullptr && dropped.command() == "COMMIT");
    if (is_end) {
      break;
    }
  }
}

// After an error, the server skips all statements, even a COMMIT, until a ROLLBACK.
bool connection::leave_transaction() noexcept {
  try {
    if (::PQtransactionStatus(handle_.get()) != PQTRANS_IDLE) {
      execute("ROLLBACK");
    }
  } catch (const std::exception&) {  // checked below
  }
  return is_good() && ::PQtransactionStatus(handle_.get()) == PQTRANS_IDLE;
}

}  // namespace casty::postgres
