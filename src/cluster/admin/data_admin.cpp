#include "cluster/admin/data_admin.hpp"

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

#include "cluster/admin/refusal.hpp"
#include "observe/json_text.hpp"
#include "observe/local_server.hpp"

namespace casty::cluster {

using observe::json_array;

struct data_admin::survey {
  std::mutex mutex;
  std::vector<std::string> objects;  // empty: not described yet
};

std::uint64_t data_admin::begin() {
  if (surveys_.size() == observe::local_server::clients_max) {
    surveys_.erase(surveys_.begin());
  }
  const std::vector<data_objects::object_ptr> opened = objects_.list();
  const auto begun = std::make_shared<survey>();
  begun->objects.resize(opened.size());
  surveys_[++last_number_] = begun;
  for (std::size_t at = 0; at < opened.size(); ++at) {
    opened[at]->describe([begun, at](std::string described) {
      const std::lock_guard lock(begun->mutex);
      begun->objects[at] = std::move(described);
    });
  }
  return last_number_;
}

std::string data_admin::result_of(const std::string& number) const {
  const auto found = std::ranges::find_if(
      surveys_, [&](const auto& each) { return std::to_string(each.first) == number; });
  if (found == surveys_.end()) {
    refuse("the survey " + number + " is unknown, or later ones have replaced it; try again");
  }
  const std::lock_guard lock(found->second->mutex);
  const std::vector<std::string>& objects = found->second->objects;
  const auto is_open = [](const std::string& each) { return each.empty(); };
  return std::ranges::any_of(objects, is_open) ? "null" : json_array(objects);
}

// A survey ends within 5 s, so an older one has been waiting for this call.
std::string data_admin::latest(duration now) {
  const bool is_current =
      surveys_.contains(repeated_number_) && now - repeated_at_ < duration::seconds(10);
  const std::string result = is_current ? result_of(std::to_string(repeated_number_)) : "null";
  if (!is_current || result != "null") {
    latest_ = result;
    surveys_.erase(repeated_number_);
    repeated_number_ = begin();
    repeated_at_ = now;
  }
  return latest_;
}

}  // namespace casty::cluster
