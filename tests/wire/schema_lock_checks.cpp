// `check_lock` and `lock_main`, on the types of several releases of a program.
#include "casty/wire/schema_lock.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "support/captured_stderr.hpp"
#include "support/folder.hpp"

namespace schema_lock_test {

struct Paid {
  std::int64_t cents = 0;
};
struct WithNote {
  std::int64_t cents = 0;
  std::string note;
};
struct Exact {
  std::int64_t cents = 0;
  std::string note;
};
struct AsText {
  std::string cents;
};
struct Upcasted {
  double euros = 0;
};
struct WithoutUpcaster {
  double euros = 0;
};
struct Renamed {
  std::int64_t cents = 0;
};
template <class Number>
struct Money {
  Number cents = 0;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(cents);
  }
};
struct WithMoney {
  std::int64_t cents = 0;
  Money<std::int32_t> fee;
};
struct CallWithNote {
  std::int64_t cents = 0;
  std::string note;
  using reply = bool;
};
struct Till : casty::protocol<Paid> {};
struct Register : casty::protocol<Paid> {};
struct Name {
  static constexpr std::string_view name = "Paid in";
};

}  // namespace schema_lock_test

template <>
struct casty::schema<schema_lock_test::CallWithNote> : schema_lock_test::Name {};
template <>
struct casty::schema<schema_lock_test::Paid> : schema_lock_test::Name {};
template <>
struct casty::schema<schema_lock_test::WithNote> : schema_lock_test::Name {};
template <>
struct casty::schema<schema_lock_test::AsText> : schema_lock_test::Name {};
template <>
struct casty::schema<schema_lock_test::WithMoney> : schema_lock_test::Name {};
template <>
struct casty::schema<schema_lock_test::Exact> : schema_lock_test::Name {
  static constexpr bool is_exact = true;
};
template <>
struct casty::schema<schema_lock_test::WithoutUpcaster> : schema_lock_test::Name {
  static constexpr std::uint32_t version = 2;
};
template <>
struct casty::schema<schema_lock_test::Upcasted> : schema_lock_test::Name {
  static constexpr std::uint32_t version = 2;
  static schema_lock_test::Upcasted upcast(const schema_lock_test::Paid& /*older*/) { return {}; }
};
template <>
struct casty::schema<schema_lock_test::Renamed> {
  static constexpr std::string_view name = "Received";
  static constexpr std::string_view former_names[] = {"Paid in"};
};
template <class Number>
struct casty::schema<schema_lock_test::Money<Number>> {
  static constexpr std::string_view name = "Money";
  static schema_lock_test::Money<Number> sample() { return {7}; }
};

namespace schema_lock_test {

namespace wire = casty::wire;
using wire::compatibility;
using wire::sent;
using wire::stored;

template <class... Parts>
std::string findings(const std::string& lock) {
  std::string text;
  for (const wire::lock_finding& each : wire::check_lock<Parts...>(lock)) {
    text += each.type + ": " + std::string(to_string(each.verdict)) + ": " + each.reason + ";";
  }
  return text;
}

template <class Reader, class Writer>
bool can_read() {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, Writer());
  bool has_skipped = false;
  try {
    (void)wire::decode_stored<Reader>(wire::label_of<Writer>, bytes.view(), &has_skipped);
  } catch (const casty::error&) {
    return false;
  }
  return wire::is_titled<Reader>(wire::label_of<Writer>.name);
}

template <class Locked, class Current>
void check_against_decoder() {
  compatibility worst = compatibility::same;
  for (const auto& each : wire::check_lock<stored<Current>>(wire::schema_lock<Locked>())) {
    worst = std::max(worst, each.verdict);
  }
  CAPTURE(wire::description_of<Locked>);
  CAPTURE(wire::description_of<Current>);
  CHECK((worst != compatibility::broken) == can_read<Current, Locked>());
  CHECK((worst <= compatibility::compatible) ==
        (can_read<Current, Locked>() && can_read<Locked, Current>()));
}
template <class Locked, class... Types>
void check_row() {
  (check_against_decoder<Locked, Types>(), ...);
}
template <class... Types>
void check_all_pairs() {
  (check_row<Types, Types...>(), ...);
}

TEST_CASE("wire/schema_lock: each verdict on a stored type agrees with the decoder") {
  check_all_pairs<Paid, WithNote, AsText, Upcasted, WithoutUpcaster, Renamed, WithMoney>();
}

TEST_CASE("wire/schema_lock: a finding names the field, the version or the type") {
  const std::string lock = wire::schema_lock<sent<Paid>, stored<Paid>>();

  CHECK(findings<sent<Paid>>(lock) == "Paid in: same: ;");
  CHECK(findings<sent<WithNote>>(lock) == "Paid in: compatible: field 2 of Paid in is new;");
  CHECK(findings<sent<Exact>>(lock) ==
        "Paid in: broken: field 2 of Paid in is new, but the type is exact;");
  CHECK(findings<stored<Exact>>(lock).starts_with("Paid in: no_rollback: field 2 of Paid in"));
  CHECK(findings<stored<AsText>>(lock) ==
        "Paid in: broken: field 1 of Paid in: text here, i64 there;");
  CHECK(findings<stored<Upcasted>>(lock) == "Paid in: no_rollback: version 2 here, 1 there;");
  CHECK(findings<stored<Upcasted>, sent<Upcasted>>(lock).starts_with("Paid in: broken"));
  CHECK(findings<sent<Renamed>>(lock) ==
        "Paid in: broken: the type is removed;Received: no_rollback: the type is new;");
}

TEST_CASE("wire/schema_lock: a type that is read whole neither gains nor loses a field freely") {
  const std::string lock = wire::schema_lock<Paid>();
  const std::string longer = wire::schema_lock<WithNote>();
  const std::string added = "Paid in: no_rollback: field 2 of Paid in is new";
  const std::string removed = "Paid in: broken: field 2 of Paid in is removed";

  CHECK(findings<sent<Paid>, stored<Paid>, wire::stored_whole<Paid>>(lock) == "Paid in: same: ;");
  CHECK(findings<sent<WithNote>, stored<WithNote>>(lock).starts_with(added));
  CHECK(findings<stored<CallWithNote>>(lock).starts_with(added));
  CHECK(findings<wire::stored_whole<WithNote>>(lock).starts_with(added));
  CHECK(findings<sent<Paid>, stored<Paid>>(longer).starts_with(removed));
  CHECK(findings<wire::stored_whole<Upcasted>>(longer).starts_with(removed));
}

TEST_CASE("wire/schema_lock: a renamed protocol is broken, if the lock has its name") {
  const std::string lock = wire::schema_lock<sent<Till>>();
  const std::string without_name = "#protocol of the till\n" + wire::schema_lock<Paid>();

  CHECK(findings<sent<Till, Register>>(lock) == "Paid in: same: ;");
  CHECK(findings<sent<Register>>(lock).ends_with(
      "Till: broken: the protocol is removed or renamed;"));
  CHECK(findings<sent<Register>>(without_name) == "Paid in: same: ;");
}

TEST_CASE("wire/schema_lock: a sample shows a change within serialization functions") {
  const std::string lock = wire::schema_lock<std::vector<Money<std::int32_t>>>();

  CHECK(findings<stored<std::vector<Money<std::int32_t>>>>(lock) == "list<Money/1*>: same: ;");
  CHECK(findings<stored<std::vector<Money<std::int64_t>>>>(lock).starts_with(
      "Money: broken: its sample has other bytes"));
}

TEST_CASE("wire/schema_lock: a lock as an editor saves it gives the same findings") {
  std::string line = wire::schema_lock<Paid>();
  line.pop_back();

  for (const std::string& lock :
       {line, "\xEF\xBB\xBF" + line + "\r\n", "# 1.0\r\r " + line + " \n\n"}) {
    CHECK(findings<stored<Paid>>(lock) == "Paid in: same: ;");
  }
  CHECK_THROWS_WITH(findings<stored<Paid>>("\r\n" + line.substr(0, line.find('\n')) + "}"),
                    doctest::Contains("line 2 "));
  CHECK_THROWS_WITH(findings<stored<Paid>>({"\xFF\xFEP\0", 4}), doctest::Contains("UTF-8"));
  CHECK_THROWS_WITH(findings<stored<Paid>>("<<<<<<< HEAD\n" + line), doctest::Contains("merge"));
}

template <class Type>
int status_of(std::vector<const char*> words) {
  words.insert(words.begin(), "check");
  return wire::lock_main<stored<Type>>(static_cast<int>(words.size()), words.data());
}

TEST_CASE("wire/schema_lock: lock_main fails unless the change can be rolled back") {
  const support::folder folder;
  const std::string path = folder.file("schema.lock");
  const char* const file = path.c_str();
  const support::captured_stderr errors;
  CHECK(status_of<Paid>({file}) == 2);
  CHECK(errors.text().find("--write creates it") != std::string::npos);
  CHECK(status_of<Paid>({"--write", file}) == 0);

  CHECK(status_of<WithNote>({file}) == 0);
  CHECK(status_of<Upcasted>({file}) == 1);
  CHECK(status_of<Upcasted>({"--allow-no-rollback", file}) == 0);
  CHECK(status_of<AsText>({"--allow-no-rollback", file}) == 1);
  CHECK(status_of<Paid>({"--force", file}) == 2);
  CHECK(folder.file_count() == 1);
}

TEST_CASE("wire/schema_lock: lock_main refuses an empty lock, and keeps links and permissions") {
  namespace fs = std::filesystem;
  const support::folder folder;
  const std::string target = folder.file("release.lock");
  const std::string link = folder.file("schema.lock");
  std::ofstream(target) << "# no types\n";
  fs::create_symlink(target, link);
  fs::permissions(target, fs::perms::owner_read);
  const support::captured_stderr errors;

  CHECK(status_of<Paid>({"--allow-no-rollback", link.c_str()}) == 2);
  CHECK(status_of<Paid>({"--write", link.c_str()}) == 2);
  CHECK(status_of<Paid>({"--write", folder.file(".").c_str()}) == 2);
  fs::permissions(target, fs::perms::owner_all);
  CHECK(status_of<Paid>({"--write", link.c_str()}) == 0);

  CHECK(status_of<Paid>({target.c_str()}) == 0);
  CHECK(fs::is_symlink(link));
  CHECK(fs::status(target).permissions() == fs::perms::owner_all);
  CHECK(folder.file_count() == 2);
}

}  // namespace schema_lock_test
