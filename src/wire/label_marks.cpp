#include "wire/label_marks.hpp"

#include <cstddef>
#include <memory>
#include <vector>

#include "wire/names_signature.hpp"
#include "wire/schema_tree.hpp"

namespace casty::wire {

namespace {

using detail::mark_opening;

// With its brackets. Empty if the text has none.
std::string_view mark_in(std::string_view text) noexcept {
  const std::size_t first = text.find(mark_opening);
  const std::size_t last = text.find(']', first);
  return last == std::string_view::npos ? std::string_view() : text.substr(first, last - first + 1);
}

// Finds the first struct, and each recursion that refers to it by its name.
void find_marked_nodes(const schema_node& node, std::vector<const schema_node*>& found) {
  if (found.empty() ? !node.name.empty() : node.enclosing == found.front()) {
    found.push_back(&node);
  }
  for (const schema_node* const each : node.parts) {
    find_marked_nodes(*each, found);
  }
}

// Empty if the schema has no struct.
std::string schema_with_mark(std::string_view description, const std::string& mark) {
  const schema_tree schema(description);
  std::vector<const schema_node*> nodes;
  find_marked_nodes(*schema.root(), nodes);
  std::string text(nodes.empty() ? std::string_view() : description);
  for (; !nodes.empty(); nodes.pop_back()) {
    text.insert(static_cast<std::size_t>(nodes.back()->name.data() - description.data()), mark);
  }
  return text;
}

// Threads may store values while static destructors run, so the text is never freed.
std::string_view kept(const std::string& text) {
  char* const letters = std::allocator<char>().allocate(text.size());
  return {letters, text.copy(letters, text.size())};
}

}  // namespace

std::string_view signature_in(const type_label& label) noexcept {
  std::string_view mark = mark_in(label.description);
  if (mark.empty() && label.name.starts_with(mark_opening)) {
    mark = mark_in(label.name);
  }
  return mark.empty() ? mark
                      : mark.substr(mark_opening.size(), mark.size() - mark_opening.size() - 1);
}

std::string_view name_without_mark(std::string_view name) noexcept {
  return name.starts_with(mark_opening) ? name.substr(mark_in(name).size()) : name;
}

std::string schema_without_mark(std::string_view description) {
  std::string text(description);
  const std::string_view mark = mark_in(description);
  for (auto at = text.find(mark); !mark.empty() && at != std::string::npos;
       at = text.find(mark, at)) {
    text.erase(at, mark.size());
  }
  return text;
}

detail::stored_labels::stored_labels(const type_label& label, const type_names* compared)
    : names(compared), plain(label), titled(label), whole(label) {
  const std::string signature = signature_of(label.description, compared);
  if (signature.empty()) {
    return;
  }
  const std::string mark = std::string(mark_opening) + signature + ']';
  if (const std::string marked = schema_with_mark(label.description, mark); !marked.empty()) {
    titled.description = kept(marked);
    whole = titled;
  } else {
    whole.name = kept(mark + std::string(label.name));
  }
}

}  // namespace casty::wire
