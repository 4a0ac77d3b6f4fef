#include "bank.hpp"

#include <charconv>
#include <map>
#include <stdexcept>

#include <boost/asio/use_future.hpp>

#include "../http_server.hpp"

namespace shop {

namespace {

constexpr std::string_view charges = "/charges/";

asio::awaitable<http::status> exchange(tcp::endpoint address, request asked) {
  boost::beast::tcp_stream stream(co_await asio::this_coro::executor);
  stream.expires_after(3s);
  co_await stream.async_connect(address, asio::use_awaitable);
  co_await http::async_write(stream, asked, asio::use_awaitable);
  boost::beast::flat_buffer buffer;
  response reply;
  co_await http::async_read(stream, buffer, reply, asio::use_awaitable);
  co_return reply.result();
}

// An error of the service throws. casty then makes another attempt with the same key.
bool is_accepted(const Bank& bank, http::verb method, const std::string& key, std::string body) {
  request asked(method, std::string(charges) + key, 11, std::move(body));
  asked.set(http::field::host, bank.host);
  asked.prepare_payload();
  asio::io_context io;
  const tcp::endpoint address(asio::ip::make_address(bank.host), bank.port);
  auto reply = asio::co_spawn(io, exchange(address, std::move(asked)), asio::use_future);
  io.run();
  const http::status status = reply.get();
  if (status != http::status::payment_required &&
      http::to_status_class(status) != http::status_class::successful) {
    throw std::runtime_error("the bank replies " + std::to_string(static_cast<int>(status)));
  }
  return status != http::status::payment_required;
}

class Books {
 public:
  response respond(const request& asked) {
    const std::string target(asked.target());
    if (asked.method() == http::verb::get) {
      return {http::status::ok, 11, held()};
    }
    if (!target.starts_with(charges)) {
      return {http::status::not_found, 11};
    }
    Entry& entry = entries_[target];
    return {asked.method() == http::verb::put ? charge(entry, asked.body()) : cancel(entry), 11};
  }

 private:
  struct Entry {
    std::string text;
    bool is_held = false;
    bool is_cancelled = false;
  };

  static http::status charge(Entry& entry, const std::string& text) {
    if (entry.text.empty()) {
      Cents cents = 0;
      std::from_chars(text.data(), text.data() + text.size(), cents);
      entry.text = text;
      entry.is_held = !entry.is_cancelled && cents <= 100'000;
      return http::status::service_unavailable;
    }
    if (text.find(" silent") != std::string::npos) {
      return http::status::service_unavailable;
    }
    return entry.is_held ? http::status::created : http::status::payment_required;
  }
  static http::status cancel(Entry& entry) {
    entry.is_held = false;
    return std::exchange(entry.is_cancelled, true) ? http::status::ok
                                                   : http::status::service_unavailable;
  }
  [[nodiscard]] std::string held() const {
    std::string lines;
    for (const auto& [target, each] : entries_) {
      lines += each.is_held ? each.text + '\n' : "";
    }
    return lines;
  }

  std::map<std::string, Entry> entries_;
};

asio::awaitable<response> ready(response reply) { co_return reply; }

}  // namespace

bool Bank::operator()(const ChargeCard& charge, const std::string& key) const {
  return is_accepted(*this, http::verb::put, key, std::to_string(charge.cents) + ' ' + charge.card);
}

void Bank::operator()(const CancelCharge& cancel, const std::string& /*key*/) const {
  (void)is_accepted(*this, http::verb::delete_, cancel.key, "");
}

BankService::BankService(Bank address) : client(std::move(address)) {
  const auto books = std::make_shared<Books>();
  const auto started = std::make_shared<http_server>(
      tcp::endpoint(asio::ip::make_address(client.host), client.port),
      [books](const request& asked) { return ready(books->respond(asked)); });
  client.port = started->address().port();
  server = started;
}

}  // namespace shop
