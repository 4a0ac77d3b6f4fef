/// @file
/// The mark in a stored label, which has the signature of its names: see names_signature.hpp.
///
/// A label goes wherever its values go: into each kind of journal, to replicas, and into archives.
/// The mark precedes the name of the first struct in the schema:
///
///     #[qaUM]Deposited/1{i64}        list<#[8Y736DEn]Item/1{text,i32}>
///
/// Release 0.7 takes that for a struct that was renamed, and reads its values. A schema without a
/// struct has no such place. Then the mark precedes the label's name, where no reader of that
/// release compares this name.
#pragma once

#include <string>
#include <string_view>

#include "casty/wire/codec.hpp"

namespace casty::wire {

/// Empty if the label has no mark.
[[nodiscard]] std::string_view signature_in(const type_label& label) noexcept;
[[nodiscard]] std::string_view name_without_mark(std::string_view name) noexcept;
[[nodiscard]] std::string schema_without_mark(std::string_view description);

}  // namespace casty::wire
