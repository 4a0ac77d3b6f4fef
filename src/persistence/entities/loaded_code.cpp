#include "persistence/entities/loaded_code.hpp"

#include <elf.h>
#include <link.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <mutex>
#include <optional>
#include <string_view>

#include "casty/wire/codec.hpp"
#include "core/fork_locks.hpp"

namespace casty::detail {

namespace {

// The beginnings of file names.
constexpr auto platform_libraries = std::to_array<std::string_view>(
    {// the kernel and the C runtime
     "linux-vdso", "linux-gate", "ld-linux", "ld-musl", "ld64.so", "libc.so", "libc.musl",
     "libm.so", "libmvec.so", "libdl.so", "libpthread.so", "librt.so", "libresolv.so", "libnss_",
     "libutil.so", "libanl.so",
     // the C++ runtimes
     "libstdc++.so", "libc++.so", "libc++abi.so", "libgcc_s.so", "libatomic.so", "libunwind.so",
     // the dependencies of casty
     "libsqlite3.so", "libpq.so", "libssl.so", "libcrypto.so", "libspdlog.so", "libfmt.so",
     "libtomlplusplus.so"});
// These libraries load modules at run time, from such folders.
constexpr auto platform_module_folders = std::to_array<std::string_view>(
    {"/gconv/", "/ossl-modules/", "/engines-3/", "/krb5/plugins/", "/sasl2/"});

std::string_view file_name_of_binary(std::string_view path) noexcept {
  return path.substr(path.rfind('/') + 1);
}

bool is_of_platform(std::string_view path) noexcept {
  const auto is_library = [name = file_name_of_binary(path)](std::string_view beginning) {
    return name.starts_with(beginning);
  };
  const auto is_module = [path](std::string_view folder) {
    return path.find(folder) != std::string_view::npos;
  };
  return std::ranges::any_of(platform_libraries, is_library) ||
         std::ranges::any_of(platform_module_folders, is_module);
}

// Adds the libraries that the chosen binaries need, directly or not. It adds none of the platform.
std::vector<bool> with_needed_libraries(std::span<const loaded_binary> binaries,
                                        std::vector<bool> is_chosen) {
  std::vector<std::size_t> open;
  for (std::size_t at = 0; at < binaries.size(); ++at) {
    if (is_chosen[at]) {
      open.push_back(at);
    }
  }
  while (!open.empty()) {
    const std::vector<std::string>& needed = binaries[open.back()].needed;
    open.pop_back();
    for (std::size_t at = 0; at < binaries.size(); ++at) {
      if (!is_chosen[at] &&
          std::ranges::find(needed, file_name_of_binary(binaries[at].path)) != needed.end() &&
          !is_of_platform(binaries[at].path)) {
        is_chosen[at] = true;
        open.push_back(at);
      }
    }
  }
  return is_chosen;
}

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
      const auto* const path = reinterpret_cast<const char*>(texts + each.d_un.d_val);
      needed.emplace_back(file_name_of_binary(path));
    }
  }
  return needed;
}

std::vector<loaded_binary> list_loaded_binaries() {
  std::vector<loaded_binary> binaries;
  dl_iterate_phdr(
      [](dl_phdr_info* binary, std::size_t /*size*/, void* list) {
        static_cast<std::vector<loaded_binary>*>(list)->push_back(
            {binary->dlpi_name, is_of_platform(binary->dlpi_name) ? 0 : hash_of_binary(*binary),
             libraries_needed_by(*binary)});
        return 0;
      },
      &binaries);
  return binaries;
}

// Grows whenever the process loads or unloads a library.
std::uint64_t count_loader_changes() noexcept {
  std::uint64_t changes = 0;
  dl_iterate_phdr(
      [](dl_phdr_info* binary, std::size_t /*size*/, void* count) {
        *static_cast<std::uint64_t*>(count) = binary->dlpi_adds + binary->dlpi_subs;
        return 1;
      },
      &changes);
  return changes;
}

// It also covers `dl_iterate_phdr`, whose own lock would stay locked in a child of `fork`.
constinit std::mutex loaded_code_mutex;

[[gnu::constructor]] void hold_loaded_code_during_fork() { hold_during_fork(loaded_code_mutex); }

}  // namespace

// A library that both the program and the platform need counts, whether or not the platform has
// loaded its part yet.
std::uint64_t hash_of_program(std::span<const loaded_binary> binaries) {
  std::vector<bool> is_platform;
  for (const loaded_binary& each : binaries) {
    is_platform.push_back(is_of_platform(each.path));
  }
  std::vector<bool> is_own = with_needed_libraries(binaries, is_platform);
  is_own.flip();
  const std::vector<bool> counts = with_needed_libraries(binaries, is_own);
  std::uint64_t hash = 0;
  for (std::size_t at = 0; at < binaries.size(); ++at) {
    hash += counts[at] ? binaries[at].hash : 0;
  }
  return hash;
}

// Each call of `stored_in` needs the hash, and a binary without a build id takes long to read.
std::uint64_t hash_of_loaded_code() {
  static std::optional<std::uint64_t> hashed_at;
  static std::uint64_t hash = 0;
  const std::lock_guard lock(loaded_code_mutex);
  const std::uint64_t changes = count_loader_changes();
  if (hashed_at != changes) {
    hash = hash_of_program(list_loaded_binaries());
    hashed_at = changes;
  }
  return hash;
}

}  // namespace casty::detail
