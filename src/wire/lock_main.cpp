// The program around `check_lock`.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "casty/wire/schema_lock.hpp"
#include "core/file_content.hpp"
#include "wire/lock_file.hpp"

namespace casty::wire::detail {

namespace {

constexpr std::string_view lock_usage =
    "usage: PROGRAM [--allow-no-rollback | --write] FILE\n\n"
    "Compares the types of this program with FILE, the schemas of the last release.\n\n"
    "  --allow-no-rollback  fails only if this program cannot read what that release writes\n"
    "  --write              writes the schemas of this program to FILE, for a release\n";

[[noreturn]] void throw_file_error(const std::string& text) {
  throw std::system_error(errno, std::generic_category(), text);
}

std::string read_lock(const std::string& path) {
  constexpr std::size_t lock_bytes_max = std::size_t{16} << 20U;
  const auto [text, error_number] = casty::detail::content_of_file(path, lock_bytes_max + 1);
  if (error_number != 0) {
    throw std::system_error(
        error_number, std::generic_category(),
        error_number == ENOENT ? "cannot be opened (--write creates it)" : "cannot be read");
  }
  if (text.size() > lock_bytes_max) {
    throw std::length_error("a lock has at most 16 MiB");
  }
  if (lock_file::parse(text).types.empty()) {  // each change would pass as a new type
    throw std::invalid_argument("has no schema; restore the file of the earlier release");
  }
  return text;
}

// A full disk does not destroy the earlier file.
void write_lock(const std::string& name, const std::string& text) {
  namespace fs = std::filesystem;
  const fs::path path = fs::weakly_canonical(name);  // a symbolic link stays one
  const fs::file_status earlier = fs::status(path);
  if (fs::exists(earlier) && !fs::is_regular_file(earlier)) {
    throw std::invalid_argument("is not a regular file");
  }
  if (fs::exists(earlier) && (earlier.permissions() & fs::perms::owner_write) == fs::perms::none) {
    throw std::invalid_argument("is read-only");
  }
  const std::string draft = path.string() + ".new";
  try {
    std::ofstream file(draft, std::ios::binary);
    file << text;
    file.close();
    if (!file) {
      throw_file_error("cannot be written");
    }
    if (fs::exists(earlier)) {
      fs::permissions(draft, earlier.permissions());
    }
    fs::rename(draft, path);
  } catch (...) {
    std::error_code ignored;
    fs::remove(draft, ignored);
    throw;
  }
}

compatibility print_findings(const std::vector<lock_finding>& findings) {
  compatibility worst = compatibility::same;
  for (const lock_finding& each : findings) {
    // A build step may hide the output, but shows the errors.
    (each.verdict <= compatibility::compatible ? std::cout : std::cerr)
        << each.type << ": " << to_string(each.verdict) << (each.reason.empty() ? "" : ": ")
        << each.reason << '\n';
    worst = std::max(worst, each.verdict);
  }
  return worst;
}

// The lock does not know which of the stored types are states.
void warn_of_replays(const locked_program& program, const lock_file& lock,
                     const std::vector<lock_finding>& findings) {
  const auto has_changed = [&](const lock_finding& found) {
    const auto is_stored = [&](const locked_type* each) {
      return each->is_stored && each->label.name == found.type &&
             std::ranges::count(lock.types, each->label.description, &type_label::description) == 0;
    };
    return std::ranges::any_of(program.types, is_stored) &&
           std::ranges::count(lock.types, found.type, &type_label::name) != 0;
  };
  for (const lock_finding& each : findings) {
    if (has_changed(each)) {
      std::cout << "If " << each.type
                << " is the state of a hosted type, its snapshots are discarded, and requests wait "
                   "for replays unless the type has replays_in_background.\n";
    }
  }
}

}  // namespace

int lock_main(const locked_program& program, int count, const char* const* arguments) {
  const std::span given(arguments, static_cast<std::size_t>(count));
  std::vector<std::string> words(given.begin() + std::min(count, 1), given.end());
  if (std::erase(words, "--help") != 0) {
    std::cout << lock_usage;
    return 0;
  }
  const bool writes = std::erase(words, "--write") != 0;
  const bool allows_no_rollback = std::erase(words, "--allow-no-rollback") != 0;
  if (words.size() != 1 || words.front().starts_with('-')) {
    std::cerr << lock_usage;
    return 2;
  }
  try {
    if (writes) {
      write_lock(words.front(), lock_text_of(program));
      return 0;
    }
    const std::string lock = read_lock(words.front());
    const std::vector<lock_finding> findings = check_lock(program, lock);
    const compatibility worst = print_findings(findings);
    warn_of_replays(program, lock_file::parse(lock), findings);
    if (lock_file::parse(lock).names.empty() &&
        !lock_file::parse(lock_text_of(program)).names.empty()) {
      std::cout << "The lock has no names, so it misses fields and enumerators that have moved. "
                   "Write it again with --write, from the sources of its release.\n";
    } else if (lock_file::parse(lock).traits.empty() &&
               !lock_file::parse(lock_text_of(program)).traits.empty()) {
      std::cout << "If casty 0.5 has written the lock, it misses changes of multimaps, multisets "
                   "and the functions of enums. Write it again with --write, from the sources of "
                   "its release.\n";
    }
    if (worst == compatibility::broken) {
      std::cerr << "This program cannot read all that the locked release sends or has stored, or "
                   "it breaks HTTP callers.\n";
      return 1;
    }
    if (worst == compatibility::no_rollback && !allows_no_rollback) {
      std::cerr << "The locked release cannot read all that this program may send or store. If "
                   "that is intended, use --allow-no-rollback.\n"
                   "To keep the rollback, use two releases: the first one only handles a new type, "
                   "enumerator or alternative, and the second one uses it. Add a new message "
                   "instead of a field to a stored one.\n";
      return 1;
    }
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << words.front() << ": " << failed.what() << '\n';
    return 2;
  }
}

}  // namespace casty::wire::detail
