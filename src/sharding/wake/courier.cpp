#include "sharding/wake/courier.hpp"

#include "core/check.hpp"

namespace casty::sharding {

namespace {

constexpr std::size_t open_attempts_max = 8;  // for one receiver
constexpr std::size_t waiting_attempts_bytes_max = std::size_t{4} << 20U;

}  // namespace

std::optional<courier::attempt> courier::add(attempt&& added) {
  const auto [known, is_new] = known_.emplace(added.sender, added.delivery.number);
  if (!is_new) {
    return std::nullopt;
  }
  receiver& to = receivers_[{added.delivery.type, added.delivery.id}];
  if (to.open < open_attempts_max) {
    ++to.open;
    return std::move(added);
  }
  if (waiting_bytes_ < waiting_attempts_bytes_max) {
    waiting_bytes_ += detail::bytes_of(added.delivery);
    to.waiting.push_back(std::move(added));
  } else {
    known_.erase(known);
  }
  return std::nullopt;
}

void courier::drop(const std::string& sender, const detail::delivery_number& number) {
  known_.erase({sender, number});
  poison_.erase({sender, number});
  for (auto& [name, each] : receivers_) {
    each.waiting.remove_if([&](const attempt& waiting) {
      const bool is_dropped = waiting.sender == sender && waiting.delivery.number == number;
      waiting_bytes_ -= is_dropped ? detail::bytes_of(waiting.delivery) : 0;
      return is_dropped;
    });
  }
}

std::optional<courier::attempt> courier::end(const attempt& ended, ending kind) {
  const delivery_key key(ended.sender, ended.delivery.number);
  const bool is_dropped = known_.erase(key) == 0;
  if (kind == ending::poison && !is_dropped) {
    poison_.insert(key);
  } else if (kind == ending::applied) {
    poison_.erase(key);
  }
  const auto to = receivers_.find({ended.delivery.type, ended.delivery.id});
  CASTY_CHECK(to != receivers_.end() && to->second.open != 0, "an attempt that ends was open");
  if (std::list<attempt>& waiting = to->second.waiting; !waiting.empty()) {
    attempt next = std::move(waiting.front());
    waiting.pop_front();
    waiting_bytes_ -= detail::bytes_of(next.delivery);
    return next;
  }
  if (--to->second.open == 0) {
    receivers_.erase(to);
  }
  return std::nullopt;
}

}  // namespace casty::sharding
