#include "casty/wire/detail/unlisted_fields.hpp"

#include <netinet/in.h>

#include <atomic>
#include <ctime>
#include <memory>
#include <string>
#include <type_traits>

#include <doctest/doctest.h>
#include <boost/hana/adapt_adt.hpp>
#include <boost/hana/adapt_struct.hpp>

#include "casty/wire/guesses.hpp"

// NOLINTBEGIN(modernize-avoid-c-arrays)
namespace unlisted {

struct Tag {};
struct Left {
  long left;
  bool is_set;
};
struct Right {
  char right[3];
};
struct Middle : Left {
  int middle;
};
struct Constructed {
  Constructed();
  int first;
};
struct Shape {
  virtual ~Shape() = default;
};
struct Drawn {
  virtual ~Drawn() = default;
};

// The adaptation of `Struct<true>` lists all fields, while `Struct<false>` lacks one.
template <bool>
struct Derived : Tag, Left, Right {
  bool last;
};
template <bool>
struct Nested : Middle {};
template <bool>
struct Request : Left {
  casty::reply_to<int> reply_to;
};
template <bool>
struct Aligned {
  char first;
  alignas(8) char second;
  long third;
};
template <bool>
struct LongArray {
  int size;
  char path[257];
  bool is_open;
};
template <bool>
struct InTail final {
  InTail();
  long first;
  char second;
  bool third;
};
template <bool>
struct FillsTail {
  FillsTail();
  double first;
  int second;
  int third;
};
template <bool>
struct InMiddle : Left {
  InMiddle();
  char first;
  std::string second;
  int third;
};
template <bool>
struct OverClass : Constructed {
  int second;
};
template <bool>
struct Virtual : Shape, Drawn {
  int first;
  int second;
};
template <bool>
struct Anonymous {
  __extension__ struct {
    int x;
    int y;
  };
  int z;
};
// The type of `point` has no name, but the field has one. So the count decides, despite the gap.
template <bool>
struct Inline {
  struct {
    double x;
  } point;
  char first;
  alignas(4) char second;
};
template <bool>
struct Hidden {
  int& first();
  int& second();

 private:
  [[maybe_unused]] int numbers_[2];
};

struct Shared : virtual Right {
  int own;
};
struct Twice {
  int x;
  int y;
};

}  // namespace unlisted
// NOLINTEND(modernize-avoid-c-arrays)

BOOST_HANA_ADAPT_STRUCT(unlisted::Derived<true>, left, is_set, right, last);
BOOST_HANA_ADAPT_STRUCT(unlisted::Derived<false>, left, right, last);
BOOST_HANA_ADAPT_STRUCT(unlisted::Nested<true>, left, is_set, middle);
BOOST_HANA_ADAPT_STRUCT(unlisted::Nested<false>, left, is_set);
BOOST_HANA_ADAPT_STRUCT(unlisted::Request<true>, left, is_set, reply_to);
BOOST_HANA_ADAPT_STRUCT(unlisted::Request<false>, left, reply_to);
BOOST_HANA_ADAPT_STRUCT(unlisted::Aligned<true>, first, second, third);
BOOST_HANA_ADAPT_STRUCT(unlisted::Aligned<false>, first, third);
BOOST_HANA_ADAPT_STRUCT(unlisted::LongArray<true>, size, path, is_open);
BOOST_HANA_ADAPT_STRUCT(unlisted::LongArray<false>, size, path);
BOOST_HANA_ADAPT_STRUCT(unlisted::InTail<true>, first, second, third);
BOOST_HANA_ADAPT_STRUCT(unlisted::InTail<false>, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::FillsTail<true>, first, second, third);
BOOST_HANA_ADAPT_STRUCT(unlisted::FillsTail<false>, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::InMiddle<true>, third, left, is_set, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::InMiddle<false>, third, left, is_set, first);
BOOST_HANA_ADAPT_STRUCT(unlisted::OverClass<true>, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::OverClass<false>, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::Virtual<true>, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::Virtual<false>, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::Anonymous<true>, x, y, z);
BOOST_HANA_ADAPT_STRUCT(unlisted::Anonymous<false>, x, y);
BOOST_HANA_ADAPT_STRUCT(unlisted::Inline<true>, point, first, second);
BOOST_HANA_ADAPT_STRUCT(unlisted::Inline<false>, first, second);
BOOST_HANA_ADAPT_ADT(unlisted::Hidden<true>,
                     (first, [](auto& self) -> auto& { return self.first(); }),
                     (second, [](auto& self) -> auto& { return self.second(); }));
BOOST_HANA_ADAPT_ADT(unlisted::Hidden<false>,
                     (first, [](auto& self) -> auto& { return self.first(); }));
BOOST_HANA_ADAPT_STRUCT(unlisted::Shared, right, own);
BOOST_HANA_ADAPT_STRUCT(unlisted::Twice, x, x);
BOOST_HANA_ADAPT_STRUCT(::sockaddr_in, sin_family, sin_port, sin_addr, sin_zero);
BOOST_HANA_ADAPT_STRUCT(std::tm, tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year, tm_wday,
                        tm_yday, tm_isdst);

namespace unlisted {

namespace wire = casty::wire;

template <template <bool> class Struct>
concept is_checked = !wire::detail::has_unlisted_field<Struct<true>>() &&
                     wire::detail::has_unlisted_field<Struct<false>>();

static_assert(is_checked<Derived>);
static_assert(is_checked<Nested>);
static_assert(is_checked<Request>);
static_assert(is_checked<Aligned>);
static_assert(is_checked<LongArray>);
static_assert(is_checked<InTail>);
static_assert(is_checked<FillsTail>);
static_assert(is_checked<InMiddle>);
static_assert(is_checked<OverClass>);
static_assert(is_checked<Virtual>);
static_assert(is_checked<Anonymous>);
static_assert(is_checked<Inline>);
static_assert(is_checked<Hidden>);
static_assert(wire::proven<Shared> && !wire::proven<Twice>);
static_assert(
    std::is_same_v<casty::meta::bases<Derived<true>>, casty::meta::type_list<Tag, Left, Right>>);

// Without an adaptation, only a member with a name can be bound.
struct Unnamed {
  struct {
    int x;
  } point;
  __extension__ struct {
    int y;
  };
};
static_assert(std::is_same_v<wire::detail::flaw<Unnamed>,
                             wire::detail::flaw_at<Unnamed, 2, casty::anonymous_struct>>);

// With g++, the special members reveal an anonymous struct. Other structs lack some of them, too.
struct Uncopyable {
  struct {
    std::unique_ptr<int> value;
  } owner;
  struct {
    std::atomic<int> value;
  } counter;
};
static_assert(!wire::detail::nameless_struct<decltype(Uncopyable::owner)>);
static_assert(!wire::detail::nameless_struct<decltype(Uncopyable::counter)>);

TEST_CASE("wire/detail/unlisted_fields: a struct of the C library is proven only with all fields") {
  CHECK(wire::proven<std::timespec>);
  CHECK(wire::proven<sockaddr_in>);
  CHECK(wire::detail::is_guessed<std::tm>);  // it also has the time zone
}

}  // namespace unlisted
