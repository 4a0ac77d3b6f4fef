#include "os/shared_libraries.hpp"

#ifdef CASTY_LOADS_LIBPQ

#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

#include <span>

namespace casty::os {

namespace {

constexpr int loading_mode = RTLD_NOW | RTLD_LOCAL;

[[maybe_unused]] bool is_folder_of_system(const std::string& folder) {
  return !folder.empty() && ::access((folder + "/libc.so.6").c_str(), F_OK) == 0;
}

}  // namespace

void* find_loaded_library(const char* soname) noexcept {
  return ::dlopen(soname, loading_mode | RTLD_NOLOAD);
}

void* load_library(const std::string& file, std::string& reason) {
  void* const library = ::dlopen(file.c_str(), loading_mode);
  if (library == nullptr) {
    const char* const text = ::dlerror();  // NOLINT(concurrency-mt-unsafe): it is thread-local
    reason = text == nullptr ? "" : text;
  }
  return library;
}

void* find_symbol(void* library, const char* name) noexcept { return ::dlsym(library, name); }

std::string path_of_library(void* library) {
  const link_map* file = nullptr;
  return ::dlinfo(library, RTLD_DI_LINKMAP, static_cast<void*>(&file)) == 0 ? file->l_name : "";
}

std::vector<std::string> preferred_library_folders([[maybe_unused]] const std::string& last) {
  std::vector<std::string> folders;
#ifdef __GLIBC__
  Dl_info symbol{};
  void* core = nullptr;
  Dl_serinfo size{};
  if (::dladdr1(&loading_mode, &symbol, &core, RTLD_DL_LINKMAP) == 0 ||
      ::dlinfo(core, RTLD_DI_SERINFOSIZE, &size) != 0) {
    return folders;
  }

  // The loader lists RPATH, LD_LIBRARY_PATH and RUNPATH, and then the folders of the system.
  std::vector<Dl_serinfo> buffer((size.dls_size / sizeof(size)) + 1, size);
  if (::dlinfo(core, RTLD_DI_SERINFO, buffer.data()) == 0) {
    for (const Dl_serpath& each : std::span(&buffer[0].dls_serpath[0], size.dls_cnt)) {
      if (is_folder_of_system(each.dls_name)) {
        break;
      }
      folders.emplace_back(each.dls_name);
    }
  }
  const std::string path = static_cast<const link_map*>(core)->l_name;
  for (const std::string& each : {path.substr(0, path.rfind('/')), last}) {
    if (each.starts_with('/') && !is_folder_of_system(each)) {
      folders.push_back(each);
    }
  }
#endif
  return folders;
}

}  // namespace casty::os

#endif
