#include "consensus/etcd/etcd_gateway.hpp"

#include <exception>
#include <fstream>
#include <string_view>

#include <openssl/evp.h>
// A program that links a static casty may define the functions of Boost.JSON, too, in any version.
// So this copy has a namespace of its own.
#define json casty_json  // NOLINT(readability-identifier-naming)
#include <boost/json/src.hpp>
#undef json

#include "casty/core/error.hpp"

namespace casty::consensus {

namespace {

namespace json = boost::casty_json;

// etcd hashes the password with bcrypt.
constexpr duration login_timeout = duration::seconds(5);
constexpr std::size_t password_bytes_max = 4096;
constexpr std::size_t shown_reply_bytes_max = 200;

std::string to_base64(std::string_view bytes) {
  std::string text(((bytes.size() + 2) / 3 * 4) + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

std::string from_base64(std::string_view text) {
  std::string bytes(text.size(), '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  const int padding = text.ends_with("==") ? 2 : static_cast<int>(text.ends_with('='));
  if (size < padding) {
    throw error(errc::unavailable, "a value in the reply is not base64");
  }
  bytes.resize(static_cast<std::size_t>(size - padding));
  return bytes;
}

json::object json_of(const etcd_transaction::condition& condition) {
  json::object compared{{"key", to_base64(condition.key)}, {"result", "EQUAL"}};
  compared["target"] = condition.value ? "VALUE" : "CREATE";
  compared[condition.value ? "value" : "create_revision"] =
      condition.value ? to_base64(*condition.value) : "0";
  return compared;
}

json::object json_of(const etcd_transaction::step& step) {
  using kind = etcd_transaction::step::kind;
  json::object arguments{{"key", to_base64(step.key)}};
  arguments[step.type == kind::put ? "value" : "range_end"] = to_base64(step.argument);
  const char* const change = step.type == kind::put ? "request_put" : "request_delete_range";
  json::object operation;
  operation[step.type == kind::read ? "request_range" : change] = std::move(arguments);
  return operation;
}

template <class Element>
json::array json_of(const std::vector<Element>& elements) {
  json::array converted;
  for (const Element& each : elements) {
    converted.emplace_back(json_of(each));
  }
  return converted;
}

// The gateway leaves out each field that has its default value.
template <class Type>
Type field_of(const json::value& parent, std::string_view name) {
  const json::value* const found =
      parent.is_object() ? parent.get_object().if_contains(name) : nullptr;
  return found == nullptr ? Type() : json::value_to<Type>(*found);
}

json::value content_of(const http_reply& reply) {
  boost::system::error_code failure;
  json::value content = json::parse(reply.body, failure);
  if (reply.status == 200 && content.is_object() && content.get_object().contains("header")) {
    return content;
  }
  if (const auto message = field_of<std::string>(content, "message"); !message.empty()) {
    throw error(errc::unavailable, message);
  }
  const std::string shown =
      reply.body.substr(0, std::min(reply.body.find('\n'), shown_reply_bytes_max));
  throw error(errc::unavailable,
              "HTTP status " + std::to_string(reply.status) + ", '" + shown +
                  "'; the endpoint must be the client URL of etcd, with enable-grpc-gateway");
}

etcd_result result_of(const json::value& content) {
  etcd_result result{.has_succeeded = field_of<bool>(content, "succeeded")};
  for (const json::value& response : field_of<json::array>(content, "responses")) {
    etcd_result::pairs& pairs = result.ranges.emplace_back();
    const json::value range = field_of<json::object>(response, "response_range");
    for (const json::value& each : field_of<json::array>(range, "kvs")) {
      pairs.emplace_back(from_base64(field_of<std::string>(each, "key")),
                         from_base64(field_of<std::string>(each, "value")));
    }
  }
  return result;
}

// Editors add a line break, and some a byte order mark.
std::string password_in(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(password_bytes_max + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  const bool is_too_long = text.size() > password_bytes_max;
  if (text.starts_with("\xEF\xBB\xBF")) {
    text.erase(0, 3);
  }
  text.erase(text.find_last_not_of("\r\n") + 1);
  if (text.empty() || is_too_long) {
    throw error(errc::bad_argument,
                "password_file '" + path + "' must be a readable file with 1 to 4096 bytes");
  }
  return text;
}

std::string without_code(const std::exception& failed) {
  constexpr std::string_view prefix = "casty: unavailable: ";
  const std::string_view text = failed.what();
  return std::string(text.starts_with(prefix) ? text.substr(prefix.size()) : text);
}

}  // namespace

etcd_gateway::etcd_gateway(const agreed_log_settings& settings)
    : files_{settings.ca, settings.certificate, settings.key},
      user_(settings.user),
      password_(settings.password_file.empty() ? settings.password
                                               : password_in(settings.password_file)) {
  for (const std::string& each : settings.endpoints) {
    endpoints_.push_back(http_endpoint::parse(each));
    if (!endpoints_.back().has_tls && !(settings.ca + settings.certificate).empty()) {
      throw error(errc::bad_argument, "ca and certificate have no effect for the endpoint '" +
                                          each + "'; begin it with https://");
    }
  }
}

etcd_result etcd_gateway::execute(const etcd_transaction& transaction, duration timeout) {
  const std::string request = json::serialize(json::object{
      {"compare", json_of(transaction.conditions)}, {"success", json_of(transaction.steps)}});
  const http_endpoint& endpoint = endpoints_[current_];
  try {
    if (client_ == nullptr) {
      ++connections_;
      client_ = std::make_unique<http_client>(endpoint, files_, timeout);
      log_in();
    }
    etcd_result result = send(request, timeout);
    if (result.has_succeeded && result.ranges.size() != transaction.steps.size()) {
      throw error(errc::unavailable, "the reply lacks the result of an operation");
    }
    return result;
  } catch (const std::exception& failed) {  // also of Boost, for an unexpected reply
    client_.reset();
    current_ = (current_ + 1) % endpoints_.size();
    throw error(errc::unavailable, "etcd at " + endpoint.authority + ": " + without_code(failed));
  }
}

// A token expires, or is outdated after a change of users. The transaction has not run then.
etcd_result etcd_gateway::send(const std::string& request, duration timeout) {
  const auto post = [&] { return client_->post("/v3/kv/txn", request, token_, timeout); };
  http_reply reply = post();
  const bool is_outdated =
      reply.status != 200 && reply.body.find("revision of auth store is old") != std::string::npos;
  if (!user_.empty() && (reply.status == 401 || is_outdated)) {
    log_in();
    reply = post();
  }
  etcd_result result = result_of(content_of(reply));
  result.connection = connections_;
  return result;
}

void etcd_gateway::log_in() {
  if (!user_.empty()) {
    const json::object request{{"name", user_}, {"password", password_}};
    const http_reply reply =
        client_->post("/v3/auth/authenticate", json::serialize(request), {}, login_timeout);
    if (reply.status != 200 && reply.body.find(password_) != std::string::npos) {
      throw error(errc::unavailable, "the user '" + user_ + "' is refused");
    }
    token_ = field_of<std::string>(content_of(reply), "token");
  }
}

}  // namespace casty::consensus
