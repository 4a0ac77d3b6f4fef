#include "cluster/admin/data_admin.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "cluster/admin/refusal.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

using observe::json_array;

std::string data_admin::begin() {
  const std::vector<data_objects::object_ptr> opened = objects_.list();
  const auto begun = surveys_.begin(surveys_.new_id({}), std::vector<std::string>(opened.size()));
  for (std::size_t at = 0; at < opened.size(); ++at) {
    opened[at]->describe([begun, at](std::string described) {
      begun->with_state(
          [&](auto& objects, bool /*has_worker*/) { objects[at] = std::move(described); });
    });
  }
  return begun->id();
}

std::string data_admin::result_of(const std::string& number) const {
  auto* const survey = surveys_.find(number);
  if (survey == nullptr) {
    refuse("the survey " + number + " is unknown, or later ones have replaced it; try again");
  }
  return survey->with_state([](const auto& objects, bool /*has_worker*/) {
    return std::ranges::any_of(objects, &std::string::empty) ? "null" : json_array(objects);
  });
}

// A survey ends within 5 s, so an older one has been waiting for this call.
std::string data_admin::latest(duration now) {
  const bool is_current =
      surveys_.find(repeated_number_) != nullptr && now - repeated_at_ < duration::seconds(10);
  const std::string result = is_current ? result_of(repeated_number_) : "null";
  if (!is_current || result != "null") {
    latest_ = result;
    surveys_.forget(repeated_number_);
    repeated_number_ = begin();
    repeated_at_ = now;
  }
  return latest_;
}

}  // namespace casty::cluster
