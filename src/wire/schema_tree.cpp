#include "wire/schema_tree.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>

#include "casty/wire/archive.hpp"

namespace casty::wire {

namespace {

struct fixed_word {
  std::string_view word;
  std::uint64_t bytes;
};
constexpr auto fixed_words = std::to_array<fixed_word>({{"nothing", 0},
                                                        {"bool", 1},
                                                        {"char", 1},
                                                        {"i8", 1},
                                                        {"u8", 1},
                                                        {"i16", 2},
                                                        {"u16", 2},
                                                        {"i32", 4},
                                                        {"u32", 4},
                                                        {"f32", 4},
                                                        {"i64", 8},
                                                        {"u64", 8},
                                                        {"f64", 8}});

struct container_word {
  std::string_view word;
  schema_kind kind;
  std::size_t parts;    // 0: any number
  std::size_t numbers;  // after the parts
};
constexpr auto container_words =
    std::to_array<container_word>({{"list", schema_kind::list, 1, 0},
                                   {"set", schema_kind::set, 1, 0},
                                   {"map", schema_kind::map, 2, 0},
                                   {"tuple", schema_kind::tuple, 0, 0},
                                   {"array", schema_kind::array, 1, 1},
                                   {"pointer", schema_kind::pointer, 1, 0},
                                   {"optional", schema_kind::optional, 1, 0},
                                   {"variant", schema_kind::variant, 0, 0},
                                   {"reply", schema_kind::reply, 1, 0},
                                   {"enum", schema_kind::fixed, 1, 0},
                                   {"duration", schema_kind::fixed, 1, 2}});

// Each function returns false, or null, for an invalid text.
class parser {
 public:
  parser(std::string_view description, std::deque<schema_node>& nodes) noexcept
      : left_(description), nodes_(&nodes) {}

  [[nodiscard]] const schema_node* read_all() {
    const schema_node* const root = read_type(0);
    return left_.empty() ? root : nullptr;
  }

 private:
  [[nodiscard]] std::string_view next_word() const noexcept {
    return left_.substr(0, left_.find_first_of("/{}<>,=*^"));
  }
  [[nodiscard]] bool take(std::string_view expected) noexcept {
    const bool is_next = left_.starts_with(expected);
    left_.remove_prefix(is_next ? expected.size() : 0);
    return is_next;
  }
  [[nodiscard]] bool read_number(std::uint64_t& number) noexcept {
    const auto [end, failure] = std::from_chars(left_.begin(), left_.end(), number);
    left_ = {end, left_.end()};
    return failure == std::errc();
  }

  [[nodiscard]] schema_node* read_type(unsigned nesting) {
    if (nesting > nesting_max) {
      return nullptr;
    }
    const char* const begin = left_.begin();
    schema_node& node = nodes_->emplace_back();
    node.depth = open_structs_.size();
    const bool is_valid = read_into(node, nesting + 1);
    node.text = {begin, left_.begin()};
    return is_valid ? &node : nullptr;
  }

  [[nodiscard]] bool read_into(schema_node& node, unsigned nesting) {
    const std::string_view word = next_word();
    const std::string_view rest = left_.substr(word.size());
    const bool stands_alone = rest.empty() || rest.find_first_of(",>}") == 0;
    const auto* const fixed = std::ranges::find(fixed_words, word, &fixed_word::word);
    if (stands_alone && (fixed != fixed_words.end() || word == "text")) {
      node.kind = word == "text" ? schema_kind::text : schema_kind::fixed;
      node.size = word == "text" ? 0 : fixed->bytes;
      return take(word);
    }
    if (take("ref<")) {
      node.kind = schema_kind::ref;
      return skip_protocol();
    }
    const auto* const container = std::ranges::find(container_words, word, &container_word::word);
    if (container != container_words.end() && rest.starts_with('<')) {
      left_ = rest.substr(1);
      return read_container(node, *container, nesting);
    }
    return read_struct(node, nesting);
  }

  [[nodiscard]] bool skip_protocol() noexcept {
    std::size_t open = 1;
    for (; open != 0 && !left_.empty(); left_.remove_prefix(1)) {
      open += left_.front() == '<' ? 1U : 0U;
      open -= left_.front() == '>' ? 1U : 0U;
    }
    return open == 0;
  }

  [[nodiscard]] bool read_container(schema_node& node, const container_word& container,
                                    unsigned nesting) {
    node.kind = container.kind;
    for (bool has_more = true; has_more;) {
      node.parts.push_back(read_type(nesting));
      if (node.parts.back() == nullptr) {
        return false;
      }
      has_more = node.parts.size() != container.parts && take(",");
    }
    for (std::size_t left = container.numbers; left != 0; --left) {
      if (!take(",") || !read_number(node.size)) {
        return false;
      }
    }
    if (node.kind == schema_kind::fixed) {
      node.size = node.parts.front()->size;
    }
    return node.parts.size() >= container.parts && take(">");
  }

  // A name from `casty::schema` may contain any character, as in "Pair<int,int>". It ends before
  // the first version.
  [[nodiscard]] bool read_name(schema_node& node) noexcept {
    const char* const begin = left_.begin();
    for (std::size_t slash = left_.find('/'); slash != std::string_view::npos;
         slash = left_.find('/')) {
      node.name = {begin, left_.substr(slash).begin()};
      left_.remove_prefix(slash + 1);
      if (read_number(node.version) && left_.substr(0, 1).find_first_of("{*^") == 0) {
        return true;
      }
    }
    return false;
  }

  [[nodiscard]] bool read_struct(schema_node& node, unsigned nesting) {
    if (!read_name(node)) {
      return false;
    }
    if (take("*")) {
      node.kind = schema_kind::own_functions;
      return true;
    }
    if (take("^")) {
      node.kind = schema_kind::recursion;
      node.enclosing = find_enclosing(node);
      return node.enclosing != nullptr;
    }
    node.kind = schema_kind::structure;
    open_structs_.push_back(&node);
    const bool is_valid = take("{}") || (take("{") && read_fields(node, nesting));
    open_structs_.pop_back();
    return is_valid;
  }

  [[nodiscard]] bool read_fields(schema_node& node, unsigned nesting) {
    for (bool has_more = true; has_more; has_more = take(",")) {
      const std::string_view word = next_word();
      const bool has_name = left_.substr(word.size()).starts_with('=');
      left_.remove_prefix(has_name ? word.size() + 1 : 0);
      schema_node* const field = read_type(nesting);
      if (field == nullptr) {
        return false;
      }
      field->field = has_name ? word : std::string_view();
      node.parts.push_back(field);
    }
    return take("}");
  }

  [[nodiscard]] const schema_node* find_enclosing(const schema_node& node) const noexcept {
    const auto found =
        std::find_if(open_structs_.rbegin(), open_structs_.rend(), [&](const schema_node* each) {
          return each->name == node.name && each->version == node.version;
        });
    return found == open_structs_.rend() ? nullptr : *found;
  }

  std::string_view left_;
  std::deque<schema_node>* nodes_;
  std::vector<const schema_node*> open_structs_;
};

}  // namespace

schema_tree::schema_tree(std::string_view description)
    : root_(parser(description, nodes_).read_all()) {}

}  // namespace casty::wire
