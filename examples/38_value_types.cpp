// Classes of your own and of other libraries as fields: stored, sent, and written as JSON.
#include <cstdint>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <boost/hana/adapt_struct.hpp>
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

// NOLINTBEGIN(modernize-avoid-c-arrays)
// part: adapted structs
struct Header {
  std::uint32_t sequence;
};
struct Order : Header {
  char symbol[8];
  std::int32_t limits[2];
};
BOOST_HANA_ADAPT_STRUCT(Order, sequence, symbol, limits);
// end of part
// NOLINTEND(modernize-avoid-c-arrays)

template <class Number>
struct Vec3 {
  Vec3() = default;
  Vec3(Number right, Number up, Number ahead) : x(right), y(up), z(ahead) {}

  Number x = 0, y = 0, z = 0;
};

// part: adapted templates
template <class Number>
struct boost::hana::accessors_impl<Vec3<Number>> {
  static constexpr auto apply() {
    return make_tuple(make_pair(BOOST_HANA_STRING("x"), [](auto& v) -> auto& { return v.x; }),
                      make_pair(BOOST_HANA_STRING("y"), [](auto& v) -> auto& { return v.y; }),
                      make_pair(BOOST_HANA_STRING("z"), [](auto& v) -> auto& { return v.z; }));
  }
};
template <class Number>
struct casty::schema<Vec3<Number>> {
  static constexpr std::string_view name = "Vec3";
};
// end of part

// It has the two functions of a class that protoc generates.
// NOLINTBEGIN(readability-identifier-naming)
class Reading {
 public:
  [[nodiscard]] bool SerializeToString(std::string* bytes) const {
    *bytes = bytes_;
    return true;
  }
  [[nodiscard]] bool ParseFromString(const std::string& bytes) {
    bytes_ = bytes;
    return true;
  }

 private:
  std::string bytes_;
};
// NOLINTEND(readability-identifier-naming)

// part: protobuf
template <class Message>
  requires requires(Message& message, std::string bytes) {
    message.SerializeToString(&bytes);
    message.ParseFromString(bytes);
  }
struct casty::stored_as<Message> {
  static std::vector<std::uint8_t> to_stored(const Message& message) {
    std::string bytes;
    if (!message.SerializeToString(&bytes)) {
      throw std::invalid_argument("a protobuf message cannot be serialized");
    }
    return {bytes.begin(), bytes.end()};
  }
  static Message from_stored(const std::vector<std::uint8_t>& bytes) {
    Message message;
    if (!message.ParseFromString(std::string(bytes.begin(), bytes.end()))) {
      throw std::invalid_argument("the bytes are not a valid protobuf message");
    }
    return message;
  }
};
// end of part

// part: shared text
using SharedText = std::shared_ptr<const std::string>;
template <>
struct casty::stored_as<SharedText> {
  static std::optional<std::string> to_stored(const SharedText& text) {
    return text ? std::optional(*text) : std::nullopt;
  }
  static SharedText from_stored(const std::optional<std::string>& text) {
    return text ? std::make_shared<const std::string>(*text) : nullptr;
  }
};
// end of part

struct Measured {
  Vec3<float> at;
  Reading reading;
  SharedText unit;
};

int main() try {
  const auto paid =
      casty::from_json<Paid>(R"({"amount": 250, "order": "123E4567-E89B-12D3-A456-426614174000"})");
  std::cout << casty::wire::description_of<Paid> << '\n' << casty::to_json(paid) << '\n';
  try {
    (void)casty::from_json<Paid>(R"({"amount": -1})");
  } catch (const casty::json_error& mistake) {
    std::cout << mistake.pointer() << ": " << mistake.reason() << '\n';
  }

  std::cout << casty::wire::description_of<Order> << '\n'
            << casty::to_json(Order{{7}, "ACME", {90, 110}}) << '\n';
  const auto measured = casty::from_json<Measured>(
      R"({"at": {"x": 1, "y": 2, "z": 3}, "reading": "CCo=", "unit": "kPa"})");
  std::cout << casty::to_json(measured) << '\n';
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// Paid/1{text,i64}
// {"order":"123e4567-e89b-12d3-a456-426614174000","amount":250}
// /amount: the value is not a valid Money
// Order/1{sequence=u32,symbol=array<char,8>,limits=array<i32,2>}
// {"sequence":7,"symbol":"ACME","limits":[90,110]}
// {"at":{"x":1,"y":2,"z":3},"reading":"CCo=","unit":"kPa"}
