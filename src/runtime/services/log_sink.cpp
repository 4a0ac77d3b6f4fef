#include "runtime/services/log_sink.hpp"

#include <spdlog/spdlog.h>

#include <cxxabi.h>

#include <algorithm>
#include <cstdlib>
#include <typeinfo>
#include <utility>

#include "core/error_detail.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/log_thread.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty {

namespace detail {

namespace {

spdlog::level::level_enum level_of(log_level level) noexcept {
  switch (level) {
    case log_level::trace:
      return spdlog::level::trace;
    case log_level::debug:
      return spdlog::level::debug;
    case log_level::info:
      return spdlog::level::info;
    case log_level::warning:
      return spdlog::level::warn;
    case log_level::error:
      return spdlog::level::err;
    case log_level::off:
    case log_level::as_configured:
      break;
  }
  return spdlog::level::off;
}

// key=value, the value in quotes when it holds a space, a quote or a character to escape.
void append_text(std::string& line, std::string_view text) {
  const bool is_plain =
      !text.empty() && text.find_first_of(" \"=\\") == std::string_view::npos && is_printable(text);
  if (is_plain) {
    line += text;
    return;
  }
  line += '"';
  append_printable(line, text, "\"\\");
  line += '"';
}

void append_value(std::string& line, const log_value& value) {
  switch (value.type()) {
    case log_value::kind::text:
      append_text(line, value.text());
      break;
    case log_value::kind::integer:
      line += std::to_string(value.integer());
      break;
    case log_value::kind::natural:
      line += std::to_string(value.natural());
      break;
    case log_value::kind::truth:
      line += value.natural() != 0 ? "true" : "false";
      break;
    case log_value::kind::real:
      line += fmt::format("{}", value.real());
      break;
  }
}

std::string name_of_current_exception() {
  const std::type_info* type = abi::__cxa_current_exception_type();
  if (type == nullptr) {
    return "unknown";
  }
  const std::unique_ptr<char, void (*)(void*)> plain(
      abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr), std::free);
  return plain ? plain.get() : type->name();
}

// The text of an exception without its causes.
std::string own_text_of(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& known) {
    return known.what();
  } catch (...) {
    return name_of_current_exception();
  }
}

// Null if there is none.
std::exception_ptr nested_cause_of(const std::exception_ptr& failure) noexcept {
  try {
    std::rethrow_exception(failure);
  } catch (const std::nested_exception& nested) {
    return nested.nested_ptr();
  } catch (...) {
    return nullptr;
  }
}

}  // namespace

std::string text_of(logger::fields fields) {
  std::string text;
  for (const log_field& field : fields) {
    if (!text.empty()) {
      text += ' ';
    }
    text += field.key;
    text += '=';
    append_value(text, field.value);
  }
  return text;
}

error error_of_exception(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const error& failed) {
    return error(failed.code(), text_after_code(failed));
  } catch (...) {
    return error(errc::handler_failed, text_of_exception(failure));
  }
}

std::string text_of_exception(const std::exception_ptr& failure) {
  constexpr unsigned causes_max = 16;  // a retry loop can nest without a limit
  std::string text = own_text_of(failure);
  std::exception_ptr cause = nested_cause_of(failure);
  for (unsigned count = 0; cause != nullptr && count < causes_max; ++count) {
    text += ": " + own_text_of(cause);
    cause = nested_cause_of(cause);
  }
  return cause == nullptr ? text : text + ": ...";
}

log_sink::log_sink(std::string_view system, log_level least, log_hook hook)
    : system_(system),
      least_(least),
      written_(least),
      hook_(std::move(hook)),
      lines_(std::make_shared<spdlog::logger>(system_, queued_stderr())) {
  lines_->set_level(spdlog::level::trace);
}

void log_sink::write(log_level level, std::string_view text, logger::fields fields,
                     std::string_view path) const noexcept {
  if (level < written_) {
    return;
  }
  try {
    if (hook_) {
      const send_watch::pause unwatched;
      hook_(log_line{level, system_, path, text, fields});
      return;
    }
    std::string line;
    append_printable(line, text);
    line += " system=";
    append_text(line, system_);
    if (!path.empty()) {
      line += " actor=";
      append_text(line, path);
    }
    if (fields.size() != 0) {
      line += ' ';
      line += text_of(fields);
    }
    if (current_trace.is_active()) {
      line += " trace_id=" + current_trace.trace_id();
    }
    lines_->log(level_of(level), spdlog::string_view_t(line.data(), line.size()));
  } catch (...) {
    // An actor does not fail because a log line could not be written.
  }
}

void log_sink::write_exception(std::string_view text, const std::exception_ptr& failure,
                               std::string_view path) const noexcept {
  if (!writes(log_level::error)) {
    return;
  }
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception&) {
    write(log_level::error, text,
          {{"exception", name_of_current_exception()}, {"what", text_of_exception(failure)}}, path);
  } catch (...) {
    const std::string type = name_of_current_exception();
    if (const std::string reason = text_of_exception(failure); reason != type) {
      write(log_level::error, text, {{"exception", type}, {"what", reason}}, path);
    } else {
      write(log_level::error, text, {{"exception", type}}, path);
    }
  }
}

}  // namespace detail

void logger::write(log_level level, std::string_view text, fields fields) const {
  if (!system_->log.writes(level)) {
    return;
  }
  if (actor_ != nullptr && system_->effects != nullptr) {
    if (detail::effect_sink* sink = detail::sink_of(*system_, detail::handle_of(actor_))) {
      sink->on_log(level, text, fields);
    }
  }
  if (actor_ == nullptr) {
    system_->log.write(level, text, fields);
    return;
  }
  const actor_path path = any_ref(detail::handle_of(actor_)).path();
  system_->log.write(level, text, fields, path);
}

}  // namespace casty
