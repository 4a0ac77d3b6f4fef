// Classes of your own and of other libraries as fields: stored, sent, and written as JSON.
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>

#include <boost/uuid/string_generator.hpp>
#include <boost/uuid/uuid.hpp>
#include <boost/uuid/uuid_io.hpp>

#include "casty/wire/json.hpp"

// part: value types
class Money {
 public:
  explicit Money(std::int64_t cents) : cents_(cents) {
    if (cents < 0) {
      throw std::invalid_argument("an amount is negative");
    }
  }
  [[nodiscard]] std::int64_t cents() const { return cents_; }

 private:
  std::int64_t cents_;
};

template <>
struct casty::stored_as<Money> {
  static std::int64_t to_stored(const Money& money) { return money.cents(); }
  static Money from_stored(std::int64_t cents) { return Money(cents); }
};

template <>
struct casty::stored_as<boost::uuids::uuid> {
  static std::string to_stored(const boost::uuids::uuid& id) { return to_string(id); }
  static boost::uuids::uuid from_stored(const std::string& text) {
    return boost::uuids::string_generator()(text);
  }
};

struct Paid {
  boost::uuids::uuid order;
  Money amount;
};
// end of part

int main() try {
  const auto paid =
      casty::from_json<Paid>(R"({"amount": 250, "order": "123E4567-E89B-12D3-A456-426614174000"})");
  std::cout << casty::wire::description_of<Paid> << '\n' << casty::to_json(paid) << '\n';
  try {
    (void)casty::from_json<Paid>(R"({"amount": -1})");
  } catch (const casty::json_error& mistake) {
    std::cout << mistake.pointer() << ": " << mistake.reason() << '\n';
  }
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// Paid/1{text,i64}
// {"order":"123e4567-e89b-12d3-a456-426614174000","amount":250}
// /amount: the value is not a valid Money
