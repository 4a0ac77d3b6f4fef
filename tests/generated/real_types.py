"""The catalogs of types from Boost, Eigen, Abseil, protobuf and nlohmann's JSON.

A type either has a `casty::stored_as` in a program or not, so there are two catalogs.
"""

from catalog import same_fields, with_stored_twin
from model import WORKS_OR_REFUSED, alias

# For pkg-config. Boost and nlohmann's JSON need no flags.
MODULES = ["eigen3", "protobuf", "absl_btree", "absl_cord", "absl_flat_hash_map", "absl_int128",
           "absl_inlined_vector", "absl_statusor", "absl_time"]


def real(name, spelling, header, make, to_number, same="a == b"):
    entry = alias(name, spelling, make, same, outcomes=WORKS_OR_REFUSED, headers=(header,))
    return with_stored_twin(entry, to_number)


PLAIN, STORED = zip(
    real("BoostAny", "boost::any", "boost/any.hpp", "$T(n)", "boost::any_cast<int>(a)",
         "boost::any_cast<int>(a) == boost::any_cast<int>(b)"),
    real("BoostArray", "boost::array<int, 2>", "boost/array.hpp", "$T{{n, 2}}", "a[0]"),
    real("BoostOptional", "boost::optional<int>", "boost/optional.hpp", "$T(n)", "*a"),
    real("BoostVariant", "boost::variant<std::string, int>", "boost/variant.hpp", "$T(n)",
         "boost::get<int>(a)"),
    real("BoostVariant2", "boost::variant2::variant<std::string, int>",
         "boost/variant2/variant.hpp", "$T(n)", "boost::variant2::get<1>(a)"),
    real("BoostUuid", "boost::uuids::uuid", "boost/uuid/uuid.hpp",
         "$T{{static_cast<std::uint8_t>(n), 2}}", "*a.begin()"),
    real("BoostRational", "boost::rational<int>", "boost/rational.hpp", "$T(1, n)",
         "a.denominator()"),
    real("BoostTribool", "boost::tribool", "boost/logic/tribool.hpp", "$T(n % 2 == 1)",
         "static_cast<bool>(a)", same_fields("value")),
    real("BoostBigEndian", "boost::endian::big_int32_t", "boost/endian/arithmetic.hpp", "$T(n)",
         "a.value()"),
    real("BoostInteger", "boost::multiprecision::cpp_int", "boost/multiprecision/cpp_int.hpp",
         "$T($T(n) << 100)", "$T(a >> 100)"),
    real("BoostDecimal", "boost::multiprecision::cpp_dec_float_50",
         "boost/multiprecision/cpp_dec_float.hpp", "$T(n)", "a"),
    real("BoostFlatMap", "boost::container::flat_map<int, int>", "boost/container/flat_map.hpp",
         "$T{{1, n}, {2, 3}}", "a.at(1)"),
    real("BoostSmallVector", "boost::container::small_vector<int, 2>",
         "boost/container/small_vector.hpp", "$T{n, 2, 3}", "a[0]"),
    real("BoostRing", "boost::circular_buffer<int>", "boost/circular_buffer.hpp", "$T(4U, 2U, n)",
         "a[0]", "a == b && a.capacity() == b.capacity()"),
    real("EigenVector", "Eigen::Vector3d", "Eigen/Core", "$T(n, 2, 3)", "a.x()"),
    real("EigenMatrix", "Eigen::MatrixXd", "Eigen/Core", "$T($T::Constant(2, 3, n))", "a(0, 0)",
         same_fields("rows()", "cols()") + " && a == b"),
    real("EigenHalf", "Eigen::half", "Eigen/Core", "$T(n)", "static_cast<float>(a)"),
    real("AbseilInteger", "absl::int128", "absl/numeric/int128.h", "absl::MakeInt128(n, 2)",
         "absl::Int128High64(a)"),
    real("AbseilVector", "absl::InlinedVector<int, 2>", "absl/container/inlined_vector.h",
         "$T{n, 2, 3}", "a[0]"),
    real("AbseilHashMap", "absl::flat_hash_map<int, int>", "absl/container/flat_hash_map.h",
         "$T{{1, n}, {2, 3}}", "a.at(1)"),
    real("AbseilTreeMap", "absl::btree_map<int, int>", "absl/container/btree_map.h",
         "$T{{1, n}, {2, 3}}", "a.at(1)"),
    real("AbseilStatusOr", "absl::StatusOr<int>", "absl/status/statusor.h", "$T(n)", "*a"),
    real("AbseilCord", "absl::Cord", "absl/strings/cord.h", "$T(std::to_string(n))",
         "std::stoi(std::string(a))"),
    real("AbseilTime", "absl::Time", "absl/time/time.h", "absl::FromUnixSeconds(n)",
         "absl::ToUnixSeconds(a)"),
    real("AbseilDay", "absl::CivilDay", "absl/time/civil_time.h", "$T(n, 2, 3)", "a.year()"),
    real("ProtobufTimestamp", "google::protobuf::Timestamp", "google/protobuf/timestamp.pb.h",
         "[n] { $T time; time.set_seconds(n); return time; }()", "a.seconds()",
         same_fields("seconds()")),
    real("ProtobufRepeated", "google::protobuf::RepeatedField<int>",
         "google/protobuf/repeated_field.h", "$T(&n, &n + 1)", "a.Get(0)",
         same_fields("size()", "Get(0)")),
    real("ProtobufMap", "google::protobuf::Map<int, int>", "google/protobuf/map.h",
         "[n] { $T all; all[1] = n; return all; }()", "a.at(1)", same_fields("size()", "at(1)")),
    real("Json", "nlohmann::json", "nlohmann/json.hpp", '$T{{"id", n}}', 'a.at("id").get<int>()'),
)
