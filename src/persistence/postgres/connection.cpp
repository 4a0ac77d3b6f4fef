#include "persistence/postgres/connection.hpp"

#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <future>
#include <utility>

#include <boost/endian/conversion.hpp>

#include "os/descriptor.hpp"
#include "persistence/postgres/libpq.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::postgres {

namespace {

// Type numbers of the server's catalogue, where they are fixed.
constexpr unsigned type_bytea = 17;
constexpr unsigned type_int8 = 20;
constexpr unsigned type_text = 25;

constexpr int binary = 1;
constexpr std::size_t large_message_bytes = 10'000'000;
constexpr std::size_t lengthy_message_bytes = 1'000'000;
constexpr const char* begin_sql = "BEGIN ISOLATION LEVEL READ COMMITTED";
constexpr std::string_view canceled_state = "57014";
constexpr std::string_view lock_timeout_state = "55P03";

[[nodiscard]] errc meaning_of(std::string_view state) noexcept {
  if (state == "53100") {
    return errc::full;
  }
  if (state == "54000") {  // a limit, such as the size of a name in an index
    return errc::bad_argument;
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

[[nodiscard]] std::string field_of(const pg_result* response, int field) {
  return trimmed(libpq().PQresultErrorField(response, field));
}

}  // namespace

refusal::refusal(std::string_view state, std::string_view reason) noexcept
    : failure(meaning_of(state), reason, false) {
  state.copy(state_.data(), state_.size());
}

std::string reason_of(const error& failed) {
  const std::string text = failed.what();
  const std::string prefix = "casty: " + std::string(to_string(failed.code())) + ": ";
  return text.starts_with(prefix) ? text.substr(prefix.size()) : text;
}

parameters& parameters::add(std::int64_t value) {
  boost::endian::native_to_big_inplace(value);
  values_.emplace_back(reinterpret_cast<const char*>(&value), sizeof(value));
  types_.push_back(type_int8);
  return *this;
}

parameters& parameters::add(std::string_view bytes) {
  values_.emplace_back(bytes);
  types_.push_back(type_bytea);
  return *this;
}

parameters& parameters::add_text(std::string text) {
  values_.push_back(std::move(text));
  types_.push_back(type_text);
  return *this;
}

std::size_t parameters::bytes() const noexcept {
  std::size_t sum = 0;
  for (const std::string& each : values_) {
    sum += each.size();
  }
  return sum;
}

void rows::closer::operator()(pg_result* handle) const noexcept { libpq().PQclear(handle); }

int rows::count() const noexcept { return libpq().PQntuples(result_.get()); }

bool rows::is_null(int row, int column) const noexcept {
  return libpq().PQgetisnull(result_.get(), row, column) != 0;
}

std::int64_t rows::number(int row, int column) const noexcept {
  const std::string_view value = text(row, column);
  std::int64_t number = 0;
  if (libpq().PQfformat(result_.get(), column) != binary) {
    std::from_chars(value.data(), value.data() + value.size(), number);
    return number;
  }
  if (std::int32_t small = 0; value.size() == sizeof(small)) {
    std::memcpy(&small, value.data(), sizeof(small));
    return boost::endian::big_to_native(small);
  }
  if (value.size() == sizeof(number)) {
    std::memcpy(&number, value.data(), sizeof(number));
  }
  return boost::endian::big_to_native(number);
}

bool rows::truth(int row, int column) const noexcept {
  return text(row, column) == "t" || text(row, column) == "\1";
}

byte_view rows::bytes(int row, int column) const noexcept {
  return std::as_bytes(std::span(text(row, column)));
}

std::string_view rows::text(int row, int column) const noexcept {
  return {libpq().PQgetvalue(result_.get(), row, column),
          static_cast<std::size_t>(libpq().PQgetlength(result_.get(), row, column))};
}

/// The results of a transaction, and its first error.
struct connection::outcome {
  std::vector<rows> results;
  bool has_error = false;
  bool is_fatal = false;
  std::string state;
  std::string reason;
};

connection::connection(const std::string& conninfo, wait_limit limit, wanted_host wanted)
    : limit_(std::move(limit)), handle_(open_connection(conninfo, limit_, wanted)) {
  if (!is_good() || libpq().PQsetnonblocking(handle_.get(), 1) != 0) {
    fail();
  }
  libpq().PQsetNoticeReceiver(handle_.get(), take_notice, this);
  const rows watched = ask(watch_client_sql, parameters().add(announced_pid()));
  can_check_client_ = watched.truth(0, 0);
  is_direct_ = watched.truth(0, 1);
}

// After a cancellation, the server reports a successful commit with only a warning. libpq also
// passes an error as a notice, if it arrives while no statement runs.
void connection::take_notice(void* self, const pg_result* notice) noexcept {
  const auto has = [notice](int field, std::string_view value) {
    const char* const found = libpq().PQresultErrorField(notice, field);
    return found != nullptr && found == value;
  };
  auto& to = *static_cast<connection*>(self);
  to.is_unreplicated_ |= has(PG_DIAG_SOURCE_FUNCTION, "SyncRepWaitForLSN");
  to.is_dismissed_ |= has(PG_DIAG_SEVERITY_NONLOCALIZED, "FATAL");
}

bool connection::is_good() const noexcept {
  return !has_failed_ && libpq().PQstatus(handle_.get()) == CONNECTION_OK;
}

// The server sends a reason, and closes the connection only when its process has ended. A write in
// between would count as lost, although it cannot have run.
bool connection::is_closed() {
  const int socket = libpq().PQsocket(handle_.get());
  while (is_good() && os::wait_until_ready(socket, os::readiness::to_read, 0)) {
    has_failed_ = libpq().PQconsumeInput(handle_.get()) == 0;
    (void)libpq().PQisBusy(handle_.get());  // parses the input
    has_failed_ |= is_dismissed_;
  }
  return !is_good();
}

std::int64_t connection::announced_pid() const noexcept {
  return libpq().PQbackendPID(handle_.get());
}

void connection::fail(std::string_view reason) {
  has_failed_ = true;
  throw failure(
      errc::unavailable,
      reason.empty() ? trimmed(libpq().PQerrorMessage(handle_.get())) : std::string(reason), false);
}

// Waits until the socket is ready, or has an error, which libpq then reports.
void connection::wait_for(os::readiness wanted) {
  try {
    limit_.wait([&](int milliseconds) {
      return os::wait_until_ready(libpq().PQsocket(handle_.get()), wanted, milliseconds);
    });
  } catch (const failure&) {
    has_failed_ = true;
    has_timed_out_ = true;
    throw;
  }
}

void connection::flush() {
  for (int left = libpq().PQflush(handle_.get()); left != 0;
       left = libpq().PQflush(handle_.get())) {
    if (left < 0) {
      fail();
    }
    // Also reads: a server that cannot send its results accepts no more statements.
    wait_for(os::readiness::to_read_or_write);
    if (libpq().PQconsumeInput(handle_.get()) == 0) {
      fail();
    }
  }
}

// Returns null after the last result of a statement.
pg_result* connection::next_result() {
  while (libpq().PQisBusy(handle_.get()) == 1) {
    wait_for(os::readiness::to_read);
    if (libpq().PQconsumeInput(handle_.get()) == 0) {
      break;  // libpq returns the reason as a result
    }
  }
  return libpq().PQgetResult(handle_.get());
}

// Of one message, or of one statement of a pipeline.
void connection::receive_results(outcome& to) {
  while (pg_result* const response = next_result()) {
    rows result(response);
    const ExecStatusType status = libpq().PQresultStatus(response);
    if (status == PGRES_TUPLES_OK) {
      to.results.push_back(std::move(result));
    } else if (status == PGRES_PIPELINE_SYNC) {
      return;
    } else if (status != PGRES_COMMAND_OK && !std::exchange(to.has_error, true)) {
      to.state = field_of(response, PG_DIAG_SQLSTATE);
      to.is_fatal = field_of(response, PG_DIAG_SEVERITY_NONLOCALIZED) != "ERROR";
      // The whole message would quote the statement, with its events.
      to.reason = to.state.empty() ? trimmed(libpq().PQresultErrorMessage(response))
                                   : field_of(response, PG_DIAG_MESSAGE_PRIMARY);
    }
    if (!is_good()) {
      fail(to.reason);
    }
  }
}

// A pooler reports the loss of its server with a state of the class 08.
std::vector<rows> connection::finish(outcome& ended) {
  if (!is_good() || ended.is_fatal || ended.state.starts_with("08")) {
    fail(ended.reason);
  }
  if (is_unreplicated_) {
    fail("the server has committed without its synchronous standby, because its wait was canceled");
  }
  if (!ended.has_error) {
    return std::move(ended.results);
  }
  if (libpq().PQtransactionStatus(handle_.get()) != PQTRANS_IDLE) {
    send_message("ROLLBACK");
  }
  if (ended.state == lock_timeout_state) {
    ended.reason += "; the view pg_locks shows the session that holds the lock";
  }
  throw refusal(ended.state, ended.reason);
}

void connection::transmit(std::size_t bytes, const std::function<int()>& call) {
  if (bytes >= large_message_bytes) {
    transmit_large(bytes, call);
  } else if (call() == 0) {
    fail();
  }
}

// Without blocking, libpq moves the rest of its buffer after each part, which takes quadratic time.
// So a thread sends with blocking, and this one ends it after a timeout. libpq closes its
// descriptor after an error, hence the duplicate. The timeout allows one second for each megabyte.
void connection::transmit_large(std::size_t bytes, const std::function<int()>& call) {
  const os::descriptor socket = os::duplicate(libpq().PQsocket(handle_.get()));
  if (!socket || libpq().PQsetnonblocking(handle_.get(), 0) != 0) {
    fail("the socket cannot be prepared for a large write");
  }
  std::future<bool> sent = std::async(std::launch::async, [handle = handle_.get(), &call] {
    detail::name_this_thread("casty-pg-send");
    return call() != 0 && libpq().PQflush(handle) == 0;
  });
  const duration transfer = duration::seconds(static_cast<std::int64_t>(bytes / 1'000'000));
  try {
    limit_.with_timeout(limit_.timeout() + transfer).wait([&](int milliseconds) {
      return sent.wait_for(std::chrono::milliseconds(milliseconds)) == std::future_status::ready;
    });
  } catch (const failure&) {
    os::shut_down(socket);
    has_failed_ = true;
    has_timed_out_ = true;
    throw;
  }
  if (!sent.get() || libpq().PQsetnonblocking(handle_.get(), 1) != 0) {
    fail();
  }
}

std::vector<rows> connection::execute(std::string sql, work_length length) {
  if (sql.size() >= lengthy_message_bytes) {
    length = work_length::lengthy;
  }
  std::string limits;
  for (const std::string& each : transaction_limits(limit_.timeout(), length, can_check_client_)) {
    limits += each;
  }
  return send_message(sql.insert(0, limits));
}

std::vector<rows> connection::execute_after(const statement& first, std::string sql,
                                            work_length length) {
  const std::string limit = limit_idle_time(limit_.timeout());
  const statement begin{begin_sql};
  const statement limited{limit.c_str()};
  send_pipeline(std::array{&begin, &limited, &first});
  const bool is_large = first.values.bytes() >= lengthy_message_bytes;
  return execute(std::move(sql) + "COMMIT;", is_large ? work_length::lengthy : length);
}

std::vector<rows> connection::send_message(const std::string& sql) {
  transmit(sql.size(), [&] { return libpq().PQsendQuery(handle_.get(), sql.c_str()); });
  flush();
  outcome ended;
  receive_results(ended);
  return finish(ended);
}

// The statement has no name, because a named one would stay in the session.
void connection::send(const statement& sent) {
  std::vector<const char*> values;
  std::vector<int> lengths;
  for (const std::string& each : sent.values.values_) {
    values.push_back(each.data());
    lengths.push_back(static_cast<int>(each.size()));
  }
  const std::vector<int> formats(values.size(), binary);
  transmit(sent.values.bytes(), [&] {
    return libpq().PQsendQueryParams(handle_.get(), sent.sql, static_cast<int>(values.size()),
                                     sent.values.types_.data(), values.data(), lengths.data(),
                                     formats.data(), binary);
  });
}

// The deadline of a statement includes the transfer of its result. It is later than the timeout, so
// the client meets it only while a large result keeps arriving.
std::vector<rows> connection::read(std::span<const statement> statements) {
  const auto start = std::chrono::steady_clock::now();
  try {
    return read_within(statements, work_length::brief);
  } catch (const refusal& refused) {
    if (!refused.has_state(canceled_state) ||
        duration(std::chrono::steady_clock::now() - start) < limit_.timeout()) {
      throw;
    }
  }
  return read_within(statements, work_length::lengthy);
}

std::vector<rows> connection::read_within(std::span<const statement> statements,
                                          work_length length) {
  const std::vector<std::string> limits =
      transaction_limits(limit_.timeout(), length, can_check_client_);
  std::vector<statement> opening{{begin_sql}};
  for (const std::string& each : limits) {
    opening.push_back({each.c_str()});
  }
  const statement commit{"COMMIT"};
  std::vector<const statement*> transaction;
  for (const auto part : {std::span<const statement>(opening), statements, {&commit, 1}}) {
    for (const statement& each : part) {
      transaction.push_back(&each);
    }
  }
  return send_pipeline(transaction);
}

std::vector<rows> connection::send_pipeline(std::span<const statement* const> statements) {
  if (libpq().PQenterPipelineMode(handle_.get()) == 0) {
    fail();
  }
  for (const statement* each : statements) {
    send(*each);
  }
  if (libpq().PQpipelineSync(handle_.get()) == 0) {
    fail();
  }
  flush();
  outcome ended;
  // With the sync.
  for (std::size_t left = statements.size() + 1; left != 0; --left) {
    receive_results(ended);
  }
  if (libpq().PQexitPipelineMode(handle_.get()) == 0) {
    fail(ended.reason);
  }
  return finish(ended);
}

rows connection::ask(const char* sql, const parameters& values) {
  const statement only{sql, values};
  return std::move(read({&only, 1}).at(0));
}

}  // namespace casty::postgres
