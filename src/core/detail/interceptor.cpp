#include "casty/core/detail/interceptor.hpp"

#include <utility>

namespace casty::detail {

namespace {

supervised& supervised_in(const void* slot) noexcept {
  return closure_storage<supervised>::stored_in(const_cast<void*>(slot));
}

void enter(cell*, void* slot, behavior_base& inner) { inner = supervised_in(slot).inner; }

const supervision* strategy(const void* slot) noexcept { return &supervised_in(slot).strategy; }

const behavior_base* within(const void* slot) noexcept { return &supervised_in(slot).inner; }

constexpr interceptor_operations supervises{&enter, &strategy, nullptr, &within, true};

}  // namespace

constexpr behavior_operations supervised::operations =
    closure_storage<supervised>::operations(&supervises);

bool is_copyable(const behavior_base& behavior) noexcept {
  if (behavior.operations() == nullptr) {
    return true;
  }
  const interceptor_operations* layer = behavior.operations()->layer;
  return layer != nullptr && layer->inner != nullptr ? is_copyable(*layer->inner(behavior.slot()))
                                                     : behavior.operations()->clone != nullptr;
}

supervised supervise(behavior_base&& inner, supervision&& strategy) {
  if (!is_copyable(inner)) {
    throw error(
        errc::not_copyable,
        "supervise: the behavior cannot be copied for a restart; create it in behaviors::setup");
  }
  return {std::move(inner), std::move(strategy)};
}

}  // namespace casty::detail
