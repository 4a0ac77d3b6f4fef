#include "persistence/entities/snapshot_cache.hpp"

#include <elf.h>
#include <link.h>

#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <span>
#include <string>

namespace casty::detail {

namespace {

constexpr std::string_view cache_prefix = "casty.cache/";
constexpr std::size_t program_digits = 16;

std::string_view bytes_of_segment(const dl_phdr_info& binary, const ElfW(Phdr) & segment) noexcept {
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  return {reinterpret_cast<const char*>(binary.dlpi_addr + segment.p_vaddr), segment.p_filesz};
}

// Empty if the notes have no build id.
std::string_view build_id_in(std::string_view notes, std::size_t alignment) noexcept {
  const auto aligned = [alignment](std::size_t size) {
    return (size + alignment - 1) / alignment * alignment;
  };
  for (ElfW(Nhdr) note = {}; notes.size() >= sizeof(note);) {
    std::memcpy(&note, notes.data(), sizeof(note));
    const std::size_t content_at = aligned(sizeof(note) + note.n_namesz);
    const std::size_t end = aligned(content_at + note.n_descsz);
    if (end > notes.size()) {
      break;
    }
    if (note.n_type == NT_GNU_BUILD_ID && notes.substr(sizeof(note)).starts_with("GNU")) {
      return notes.substr(content_at, note.n_descsz);
    }
    notes.remove_prefix(end);
  }
  return {};
}

// A sanitizer would object to the gaps between constants.
[[gnu::no_sanitize_address]] std::uint64_t hash_of_segment(const char* bytes,
                                                           std::size_t size) noexcept {
  std::uint64_t hash = 0;
  for (std::size_t at = 0; at < size; ++at) {
    hash = (hash ^ static_cast<unsigned char>(bytes[at])) * 0x100000001B3U;
  }
  return hash;
}

// Some linkers add no build id. Then the code and the constants stand for it.
std::uint64_t hash_of_binary(const dl_phdr_info& binary) noexcept {
  const std::span segments(binary.dlpi_phdr, binary.dlpi_phnum);
  for (const ElfW(Phdr) & each : segments) {
    const std::string_view id = each.p_type == PT_NOTE ? build_id_in(bytes_of_segment(binary, each),
                                                                     each.p_align == 8 ? 8 : 4)
                                                       : "";
    if (!id.empty()) {
      return wire::fingerprint_of_text(id);
    }
  }
  std::uint64_t hash = 0;
  for (const ElfW(Phdr) & each : segments) {
    if (each.p_type == PT_LOAD && (each.p_flags & (PF_R | PF_W)) == PF_R) {
      const std::string_view bytes = bytes_of_segment(binary, each);
      hash += hash_of_segment(bytes.data(), bytes.size());
    }
  }
  return hash;
}

// Event handlers may call any library of the program. Those of the system differ between machines.
std::uint64_t hash_of_build() noexcept {
  std::uint64_t hash = 0;
  dl_iterate_phdr(
      [](dl_phdr_info* binary, std::size_t /*size*/, void* sum) {
        const std::string_view path = binary->dlpi_name;
        if (!path.starts_with("/lib") && !path.starts_with("/usr/lib") &&
            !path.starts_with("linux-")) {
          *static_cast<std::uint64_t*>(sum) += hash_of_binary(*binary);
        }
        return 0;
      },
      &hash);
  return hash;
}

}  // namespace

stored_type cache_label(const stored_type& state, std::string_view version) {
  static const std::uint64_t build = hash_of_build();
  std::array<char, program_digits + 1> digits = {};
  (void)std::snprintf(digits.data(), digits.size(), "%016" PRIx64,
                      build ^ wire::fingerprint_of_text(version));
  const wire::type_label& label = state.label();
  const std::string name =
      std::string(cache_prefix).append(digits.data()).append("/").append(label.name);
  return stored_type({name, label.version, label.description});
}

std::optional<stored_type> state_in_cache(const stored_type& snapshot) {
  constexpr std::size_t state_at = cache_prefix.size() + program_digits + 1;
  const wire::type_label& label = snapshot.label();
  if (!label.name.starts_with(cache_prefix) || label.name.size() < state_at) {
    return std::nullopt;
  }
  return stored_type({label.name.substr(state_at), label.version, label.description});
}

}  // namespace casty::detail
