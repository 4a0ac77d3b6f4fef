#include "sharding/wake/sent_task.hpp"

#include <variant>

namespace casty::sharding {

namespace {

template <class Task>
concept leaves_its_node = requires { Task::stored_name; };

template <class Task>
void read_if_named(const detail::stored_message& sent, std::optional<detail::entity_task>& to) {
  if constexpr (leaves_its_node<Task>) {
    if (bool has_skipped = false; sent.name == Task::stored_name.text) {
      to = wire::decode_stored<Task>(sent.label(), sent.view(), &has_skipped);
    }
  }
}

template <class... Tasks>
void read_any(const detail::stored_message& sent, std::optional<std::variant<Tasks...>>& to) {
  (read_if_named<Tasks>(sent, to), ...);
}

}  // namespace

std::optional<detail::stored_message> task_for_peer(const detail::entity_task& task) {
  return std::visit(
      []<class Task>(const Task& content) -> std::optional<detail::stored_message> {
        if constexpr (leaves_its_node<Task>) {
          return detail::store_message(content);
        } else {
          return std::nullopt;
        }
      },
      task);
}

std::optional<detail::entity_task> task_from_peer(const detail::stored_message& sent) try {
  std::optional<detail::entity_task> task;
  read_any(sent, task);
  return task;
} catch (const error&) {
  return std::nullopt;
}

}  // namespace casty::sharding
