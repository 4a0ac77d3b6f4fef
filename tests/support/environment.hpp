/// @file
/// Sets environment variables for a test.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>

namespace support {

/// Sets or unsets a variable. The destructor restores the previous value.
class environment_variable {
 public:
  environment_variable(const char* name, const char* value) : name_(name) {
    if (const char* old_value = std::getenv(name)) {
      old_value_ = old_value;
    }
    put(value);
  }
  environment_variable(const environment_variable&) = delete;
  environment_variable& operator=(const environment_variable&) = delete;
  ~environment_variable() { put(old_value_ ? old_value_->c_str() : nullptr); }

 private:
  void put(const char* value) const {
    value == nullptr ? unsetenv(name_) : setenv(name_, value, 1);
  }

  const char* name_;
  std::optional<std::string> old_value_;
};

}  // namespace support
