/// @file
/// The types of deprecated fields of the settings. See docs/upgrading.md.
///
/// Such a field is a copy of its successor. If a program changes it, it replaces the successor.
#pragma once

#include <optional>
#include <type_traits>

namespace casty {

struct actor_settings;
struct configuration;

namespace detail {

class old_number {
 public:
  old_number(double number) noexcept : number_(number) {}
  [[nodiscard]] static old_number copy_of(double number) noexcept {
    old_number made(number);
    made.copied_ = number;
    return made;
  }

  operator double() const noexcept { return number_; }
  void join(double& successor) noexcept {
    successor = changed().value_or(successor);
    *this = copy_of(successor);
  }

  template <class Same>
    requires std::is_same_v<Same, old_number>
  friend bool operator==(const Same& left, const Same& right) noexcept {
    return left.changed() == right.changed();
  }
  [[nodiscard]] std::optional<double> changed() const noexcept {
    return copied_ == number_ ? std::nullopt : std::optional(number_);
  }

 private:
  double number_;
  std::optional<double> copied_;
};

template <class Value>
class old_optional : public std::optional<Value> {
  using base = std::optional<Value>;

 public:
  using base::base;
  old_optional() = default;
  old_optional(const base& value) noexcept : base(value) {}

  template <class From>
    requires std::is_assignable_v<base&, const From&>
  old_optional& operator=(const From& from) noexcept {
    static_cast<base&>(*this) = from;
    return *this;
  }

  void join(base& successor) noexcept {
    if (is_changed()) {
      successor = plain();
    }
    copied_ = static_cast<base&>(*this) = successor;
  }

  // A template, so that a plain value does not convert, and is compared as with any optional.
  template <class Same>
    requires std::is_same_v<Same, old_optional>
  bool operator==(const Same& other) const noexcept {
    return is_changed() == other.is_changed() && (!is_changed() || plain() == other.plain());
  }

 private:
  [[nodiscard]] const base& plain() const noexcept { return *this; }
  [[nodiscard]] bool is_changed() const noexcept { return plain() != copied_; }

  base copied_;
};

// Makes each deprecated field equal to its successor.
void join_names(actor_settings& settings) noexcept;
void join_names(configuration& config) noexcept;

}  // namespace detail

}  // namespace casty
