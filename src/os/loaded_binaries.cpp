#include "os/loaded_binaries.hpp"

#include "os/forms.hpp"

#if CASTY_OS_LINUX
#include <elf.h>
#include <link.h>
#endif

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <span>
#include <utility>

namespace casty::os {

#if CASTY_OS_LINUX

namespace {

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
std::uint64_t hash_of_binary(const dl_phdr_info& binary, const binary_hashing& hashing) {
  const std::span segments(binary.dlpi_phdr, binary.dlpi_phnum);
  for (const ElfW(Phdr) & each : segments) {
    const std::string_view id = each.p_type == PT_NOTE ? build_id_in(bytes_of_segment(binary, each),
                                                                     each.p_align == 8 ? 8 : 4)
                                                       : "";
    if (!id.empty()) {
      return hashing.hash_build_id(id);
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

std::vector<std::string> libraries_needed_by(const dl_phdr_info& binary) {
  using dynamic_entry = ElfW(Dyn);
  std::span<const dynamic_entry> entries;
  for (const ElfW(Phdr) & each : std::span(binary.dlpi_phdr, binary.dlpi_phnum)) {
    if (each.p_type == PT_DYNAMIC) {
      const std::string_view bytes = bytes_of_segment(binary, each);
      entries = {reinterpret_cast<const dynamic_entry*>(bytes.data()),
                 bytes.size() / sizeof(dynamic_entry)};
    }
  }
  entries = {entries.begin(), std::ranges::find(entries, DT_NULL, &dynamic_entry::d_tag)};
  const auto table = std::ranges::find(entries, DT_STRTAB, &dynamic_entry::d_tag);
  if (table == entries.end()) {
    return {};
  }
  // Most loaders have replaced the offset of the table with its address.
  const ElfW(Addr) stored = table->d_un.d_ptr;
  const ElfW(Addr) texts = stored < binary.dlpi_addr ? binary.dlpi_addr + stored : stored;
  std::vector<std::string> needed;
  for (const dynamic_entry& each : entries) {
    if (each.d_tag == DT_NEEDED) {
      // NOLINTNEXTLINE(performance-no-int-to-ptr)
      const std::string_view path = reinterpret_cast<const char*>(texts + each.d_un.d_val);
      needed.emplace_back(path.substr(path.rfind('/') + 1));
    }
  }
  return needed;
}

struct binary_listing {
  const binary_hashing* hashing;
  std::vector<loaded_binary> binaries = {};
};

int add_to_listing(dl_phdr_info* binary, std::size_t /*size*/, void* state) {
  auto& listing = *static_cast<binary_listing*>(state);
  const bool is_wanted = listing.hashing->is_wanted(binary->dlpi_name);
  listing.binaries.push_back({binary->dlpi_name,
                              is_wanted ? hash_of_binary(*binary, *listing.hashing) : 0,
                              libraries_needed_by(*binary)});
  return 0;
}

}  // namespace

std::optional<std::uint64_t> count_loader_changes() noexcept {
  std::uint64_t changes = 0;
  dl_iterate_phdr(
      [](dl_phdr_info* binary, std::size_t /*size*/, void* count) {
        *static_cast<std::uint64_t*>(count) = binary->dlpi_adds + binary->dlpi_subs;
        return 1;
      },
      &changes);
  return changes;
}

std::vector<loaded_binary> list_loaded_binaries(const binary_hashing& hashing) {
  binary_listing listing{&hashing};
  dl_iterate_phdr(&add_to_listing, &listing);
  return std::move(listing.binaries);
}

#else

std::optional<std::uint64_t> count_loader_changes() noexcept { return std::nullopt; }

std::vector<loaded_binary> list_loaded_binaries(const binary_hashing& /*hashing*/) { return {}; }

#endif

}  // namespace casty::os
