#include "consensus/etcd/etcd_gateway.hpp"

#include <exception>
#include <string_view>

// A program that links a static casty may define the functions of Boost.JSON, too, in any version.
// So this copy has a namespace of its own.
#define json casty_json  // NOLINT(readability-identifier-naming)
#include <boost/json/src.hpp>
#undef json

#include "casty/core/error.hpp"
#include "core/file_content.hpp"
#include "core/reject_if.hpp"
#include "wire/json_scalars.hpp"

namespace casty::consensus {

namespace {

namespace json = boost::casty_json;

// etcd hashes the password with bcrypt.
constexpr duration login_timeout = duration::seconds(5);
// The system waits 5 s for each name server that is down.
constexpr duration first_lookup_timeout = duration::seconds(30);
// Users may change again between a login and its request.
constexpr int logins_max = 3;
constexpr std::size_t password_bytes_max = 4096;
constexpr std::size_t shown_reply_bytes_max = 200;

std::string from_base64(std::string_view text) {
  std::optional<std::string> bytes = wire::bytes_in_base64(text);
  if (!bytes) {
    throw error(errc::unavailable, "a value in the reply is not base64");
  }
  return *std::move(bytes);
}

json::object json_of(const etcd_transaction::condition& condition) {
  json::object compared{{"key", wire::base64_of(condition.key)}, {"result", "EQUAL"}};
  compared["target"] = condition.value ? "VALUE" : "CREATE";
  compared[condition.value ? "value" : "create_revision"] =
      condition.value ? wire::base64_of(*condition.value) : "0";
  return compared;
}

json::object json_of(const etcd_transaction::step& step) {
  using kind = etcd_transaction::step::kind;
  json::object arguments{{"key", wire::base64_of(step.key)}};
  arguments[step.type == kind::put ? "value" : "range_end"] = wire::base64_of(step.argument);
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

bool fails_with(const http_reply& reply, std::string_view text) {
  return reply.status != 200 && reply.body.find(text) != std::string::npos;
}

// A token is missing, has expired, or is older than a change of users. Nothing was written then.
bool needs_login(const http_reply& reply) {
  return reply.status == 401 || fails_with(reply, "user name is empty") ||
         fails_with(reply, "revision of auth store is old");
}

std::string remedy_for(const http_reply& reply, bool has_tls) {
  if (fails_with(reply, "database space exceeded")) {
    return "; run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm "
           "disarm`, "
           "and start etcd with --auto-compaction-retention=1h";
  }
  if (fails_with(reply, "user name is empty")) {
    return "; set user and password_file in [cluster.log]";
  }
  // The gateway cannot reach its own server. The text depends on the version and on timing.
  if (has_tls && reply.status == 503 && !fails_with(reply, "etcdserver:")) {
    return "; if this lasts, give the certificate of etcd (--cert-file) the usage clientAuth and "
           "an authority in --trusted-ca-file, because its gateway presents it as a client";
  }
  return {};
}

json::value content_of(const http_reply& reply, bool has_tls) {
  boost::system::error_code failure;
  json::value content = json::parse(reply.body, failure);
  if (reply.status == 200 && content.is_object() && content.get_object().contains("header")) {
    return content;
  }
  if (const auto message = field_of<std::string>(content, "message"); !message.empty()) {
    throw error(errc::unavailable, message + remedy_for(reply, has_tls));
  }
  if (fails_with(reply, "CommonName")) {
    throw error(errc::unavailable,
                "with passwords, the gateway refuses a certificate that has a common name; use a "
                "certificate without one");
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
  std::string text = detail::content_of_file(path, password_bytes_max + 1).bytes;
  const bool is_too_long = text.size() > password_bytes_max;
  if (text.starts_with("\xEF\xBB\xBF")) {
    text.erase(0, 3);
  }
  text.erase(text.find_last_not_of("\r\n") + 1);
  reject_if(text.empty() || is_too_long,
            "password_file '" + path + "' must be a readable file with 1 to 4096 bytes");
  return text;
}

std::string without_code(const std::exception& failed) {
  constexpr std::string_view prefix = "casty: unavailable: ";
  const std::string_view text = failed.what();
  return std::string(text.starts_with(prefix) ? text.substr(prefix.size()) : text);
}

}  // namespace

etcd_gateway::etcd_gateway(const agreed_log_settings& settings, net::name_lookup look_up)
    : endpoints_(settings.endpoints, std::move(look_up)),
      client_({settings.ca, settings.certificate, settings.key}),
      user_(settings.user),
      password_file_(settings.password_file),
      password_(password_file_.empty() ? settings.password : password_in(password_file_)) {
  for (const std::string& each : settings.endpoints) {
    reject_if(!http_endpoint::parse(each).has_tls && !(settings.ca + settings.certificate).empty(),
              "ca and certificate have no effect for the endpoint '" + each +
                  "'; begin it with https://");
  }
  endpoints_.await_any(first_lookup_timeout);
}

etcd_result etcd_gateway::execute(const etcd_transaction& transaction, duration timeout) {
  const std::string request = json::serialize(json::object{
      {"compare", json_of(transaction.conditions)}, {"success", json_of(transaction.steps)}});
  const http_endpoint& endpoint = endpoints_.current();
  try {
    endpoints_.poll();
    if (client_.address().empty()) {
      ++connections_;
      has_replied_ = false;
      token_.clear();  // a restored server would wait for the log index that is part of the token
      client_.connect(endpoint, endpoints_.addresses(timeout), timeout);
    }
    etcd_result result = send(request, timeout);
    if (result.has_succeeded && result.ranges.size() != transaction.steps.size()) {
      throw error(errc::unavailable, "the reply lacks the result of an operation");
    }
    return result;
  } catch (const std::exception& failed) {  // also of Boost, for an unexpected reply
    endpoints_.failed(client_.address(), !has_replied_);
    client_.close();
    throw error(errc::unavailable, "etcd at " + endpoint.authority + ": " + without_code(failed));
  }
}

// The login follows a refusal. So it needs no knowledge of whether etcd has passwords, and its long
// timeout is not spent on a server that is silent or has no leader.
etcd_result etcd_gateway::send(const std::string& request, duration timeout) {
  http_reply reply = post("/v3/kv/txn", request, timeout);
  for (int logins = 0; logins < logins_max && !user_.empty() && needs_login(reply); ++logins) {
    log_in();
    reply = post("/v3/kv/txn", request, timeout);
  }
  etcd_result result = result_of(content_of(reply, endpoints_.current().has_tls));
  result.connection = connections_;
  return result;
}

// The server gives up first, so that its error distinguishes it from a silent server.
http_reply etcd_gateway::post(const std::string& target, const std::string& request,
                              duration timeout) {
  const std::int64_t server_timeout_ms = timeout.count() / 1'000'000 * 9 / 10;
  http_client::headers headers{"Grpc-Timeout: " + std::to_string(server_timeout_ms) + 'm'};
  if (!token_.empty()) {
    headers.push_back("Authorization: " + token_);
  } else if (!user_.empty()) {
    // Without this header, etcd takes the name in its own certificate as the user.
    headers.emplace_back("Accept: application/json");
  }
  has_replied_ = false;
  http_reply reply = client_.post(target, request, headers, timeout);
  has_replied_ = true;
  return reply;
}

// The file gets a new password before etcd does. Until then, the former password is valid.
void etcd_gateway::log_in() {
  token_.clear();
  std::string password = password_;
  std::string remedy = "; check user and password";
  if (!password_file_.empty()) {
    try {
      password = password_in(password_file_);
      remedy = "; write the password into '" + password_file_ + "'";
    } catch (const error&) {
      remedy = "; password_file '" + password_file_ + "' is empty, too long or not readable";
    }
  }
  const auto authenticate = [&] {
    const json::object request{{"name", user_}, {"password", password}};
    return post("/v3/auth/authenticate", json::serialize(request), login_timeout);
  };
  const std::string refusal = "invalid user ID or password";
  http_reply reply = authenticate();
  if (fails_with(reply, refusal) && password != password_) {
    password = password_;
    reply = authenticate();
  }
  if (fails_with(reply, "authentication is not enabled")) {
    return;
  }
  if (fails_with(reply, refusal)) {
    throw error(errc::unavailable, refusal + " for the user '" + user_ + "'" + remedy);
  }
  if (fails_with(reply, password)) {
    throw error(errc::unavailable, "the user '" + user_ + "' is refused");
  }
  token_ = field_of<std::string>(content_of(reply, endpoints_.current().has_tls), "token");
  password_ = password;
}

}  // namespace casty::consensus
