# Checks the compiler, and finds casty's dependencies. The variable casty_NAME gets the targets of
# the dependency NAME, or stays empty if casty is built without it.

set(casty_remedy "docs/installing.md shows how to get it, also without root")

# The oldest version of a dependency, from `versions_min` in meson.build.
function(casty_version_min name result)
  if(NOT casty_meson_build MATCHES "\n  '${name}': '([0-9.]+)',")
    message(FATAL_ERROR "casty: meson.build has no version of ${name}")
  endif()
  set(${result} ${CMAKE_MATCH_1} PARENT_SCOPE)
endfunction()

casty_version_min(gcc casty_GNU_min)
casty_version_min(clang casty_Clang_min)
casty_version_min(appleclang casty_AppleClang_min)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${casty_${CMAKE_CXX_COMPILER_ID}_min}")
  message(FATAL_ERROR
    "casty needs g++ ${casty_GNU_min} or later, or clang ${casty_Clang_min} or later, but the compiler "
    "is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}; ${casty_remedy}")
endif()

# The first of the named targets that exists, or an empty text.
function(casty_first_target result)
  set(${result} "" PARENT_SCOPE)
  foreach(target IN LISTS ARGN)
    if(TARGET ${target})
      set(${result} ${target} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

# Downloads the archive of subprojects/NAME.wrap, and returns the folder of its content.
function(casty_download name result)
  string(TOLOWER ${name} name)
  file(READ "${casty_root}/subprojects/${name}.wrap" wrap)
  string(REGEX MATCH "source_url = ([^\r\n]+)" url "${wrap}")
  set(url "${CMAKE_MATCH_1}")
  string(REGEX MATCH "source_hash = ([0-9a-f]+)" hash "${wrap}")
  set(hash ${CMAKE_MATCH_1})
  include(FetchContent)
  # With this SOURCE_SUBDIR, CMake does not run the build files of the archive. They would add
  # targets, options and files to install to the project.
  FetchContent_Declare(casty_${name} URL "${url}" URL_HASH SHA256=${hash} SOURCE_SUBDIR unused)
  FetchContent_MakeAvailable(casty_${name})
  set(${result} "${casty_${name}_SOURCE_DIR}" PARENT_SCOPE)
endfunction()

# Takes a target that the project has, else an installed package, else a download.
#
#   PACKAGE  the arguments of find_package, without the version
#   HEADERS  the include folder within the archive
function(casty_require name title)
  cmake_parse_arguments(PARSE_ARGV 2 given "" HEADERS "PACKAGE;TARGETS")
  casty_version_min(${name} version)
  casty_first_target(target ${given_TARGETS})
  list(POP_FRONT given_PACKAGE package)
  if(NOT target)
    find_package(${package} ${version} QUIET ${given_PACKAGE})
    if(${package}_FOUND)
      casty_first_target(target ${given_TARGETS})
    endif()
  elseif(${package}_VERSION AND ${package}_VERSION VERSION_LESS version)
    message(FATAL_ERROR "casty needs ${title} ${version} or later, but the project uses "
                        "${${package}_VERSION}; ${casty_remedy}")
  endif()
  if(NOT target AND NOT CASTY_DOWNLOAD)
    message(FATAL_ERROR "casty needs ${title} ${version} or later, has not found it, and may not "
                        "download it (CASTY_DOWNLOAD=OFF); ${casty_remedy}")
  elseif(NOT target)
    message(STATUS "casty needs ${title} ${version} or later, has not found it, and downloads it")
    casty_download(${name} folder)
    set(target casty-bundled-${name})
    add_library(${target} INTERFACE)
    target_include_directories(${target} SYSTEM INTERFACE "${folder}/${given_HEADERS}")
    set(casty_${name}_folder "${folder}" PARENT_SCOPE)
  endif()
  set(casty_${name} ${target} PARENT_SCOPE)
endfunction()

# The same for a dependency that is not downloaded, and that an option may demand or leave out.
function(casty_want name title option package)
  casty_version_min(${name} version)
  set(casty_${name} "" PARENT_SCOPE)
  string(TOUPPER "${${option}}" wanted)
  if(NOT wanted MATCHES "^(AUTO|ON|OFF|TRUE|FALSE|YES|NO|1|0)$")
    message(FATAL_ERROR "casty: ${option} must be AUTO, ON or OFF (is '${${option}}')")
  elseif(NOT wanted)
    return()
  endif()
  casty_first_target(target ${ARGN})
  if(NOT target)
    find_package(${package} ${version} QUIET)
    set(target ${${package}_FOUND})
  endif()
  string(TOUPPER ${package} capitals)
  set(used "${${capitals}_VERSION}${${package}_VERSION_STRING}")
  if(target AND NOT (used AND used VERSION_LESS version))
    set(casty_${name} ${ARGN} PARENT_SCOPE)
  elseif(wanted STREQUAL "AUTO")
    message(STATUS "casty has not found ${title} ${version} or later, and continues with ${option}=OFF")
  else()
    message(FATAL_ERROR "casty needs ${title} ${version} or later for ${option}=ON, and has not "
                        "found it; ${casty_remedy}")
  endif()
endfunction()

# A shared library loads libpq at its first connection, and needs only the headers: see
# docs/decisions/0104-loading-libpq.md. That requires an installed, shared libpq. A package manager
# may provide an archive or an interface target instead, which is linked.
function(casty_use_libpq target)
  get_target_property(is_imported ${casty_libpq} IMPORTED)
  get_target_property(type ${casty_libpq} TYPE)
  set(library "")
  if(is_imported AND type MATCHES "^(SHARED|UNKNOWN)_LIBRARY$")
    get_target_property(library ${casty_libpq} LOCATION)
  endif()
  if(NOT BUILD_SHARED_LIBS OR NOT library MATCHES "/libpq\\.so[.0-9]*$")
    target_link_libraries(${target} PRIVATE ${casty_libpq})
    return()
  endif()
  set(folder "")
  if(NOT CMAKE_CROSSCOMPILING)
    get_filename_component(folder "${library}" DIRECTORY)
  endif()
  target_compile_definitions(${target} PRIVATE CASTY_LOADS_LIBPQ "CASTY_LIBPQ_FOLDER=\"${folder}\"")
  target_include_directories(${target} SYSTEM PRIVATE
    "$<TARGET_PROPERTY:${casty_libpq},INTERFACE_INCLUDE_DIRECTORIES>")
  target_link_libraries(${target} PRIVATE ${CMAKE_DL_LIBS})
endfunction()

# Distributions of Linux compile spdlog and toml++ with libstdc++. Their headers also work alone.
function(casty_use_headers_with_libcxx name)
  include(CheckCXXSymbolExists)
  set(CMAKE_REQUIRED_QUIET ON)
  check_cxx_symbol_exists(_LIBCPP_VERSION cstddef casty_uses_libcxx)
  get_target_property(is_imported ${casty_${name}} IMPORTED)
  get_target_property(type ${casty_${name}} TYPE)
  if(NOT casty_uses_libcxx OR NOT is_imported OR type STREQUAL "INTERFACE_LIBRARY"
     OR NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
    return()
  endif()
  add_library(casty-headers-${name} INTERFACE)
  target_include_directories(casty-headers-${name} SYSTEM INTERFACE
    "$<TARGET_PROPERTY:${casty_${name}},INTERFACE_INCLUDE_DIRECTORIES>")
  get_target_property(definitions ${casty_${name}} INTERFACE_COMPILE_DEFINITIONS)
  if(definitions MATCHES "SPDLOG_FMT_EXTERNAL")
    target_compile_definitions(casty-headers-${name} INTERFACE SPDLOG_FMT_EXTERNAL FMT_HEADER_ONLY)
  endif()
  set(casty_${name} casty-headers-${name} PARENT_SCOPE)
endfunction()

find_package(Threads REQUIRED)
casty_require(boost Boost PACKAGE Boost CONFIG TARGETS Boost::headers Boost::boost HEADERS .)
casty_require(cereal cereal PACKAGE cereal CONFIG TARGETS cereal::cereal HEADERS include)
casty_require(spdlog spdlog PACKAGE spdlog CONFIG TARGETS spdlog::spdlog HEADERS include)
casty_require(tomlplusplus toml++
  PACKAGE tomlplusplus CONFIG TARGETS tomlplusplus::tomlplusplus HEADERS include)
casty_use_headers_with_libcxx(spdlog)
casty_use_headers_with_libcxx(tomlplusplus)
casty_require(sqlite3 SQLite PACKAGE SQLite3 TARGETS SQLite3::SQLite3 SQLite::SQLite3 HEADERS .)
if(CASTY_CLI)
  casty_require(CLI11 CLI11 PACKAGE CLI11 CONFIG TARGETS CLI11::CLI11 HEADERS include)
endif()
casty_want(libpq libpq CASTY_POSTGRES PostgreSQL PostgreSQL::PostgreSQL)
casty_want(openssl OpenSSL CASTY_CLUSTER OpenSSL OpenSSL::SSL OpenSSL::Crypto)

# SQLite is the only download that is compiled. subprojects/packagefiles has the same flags.
if(casty_sqlite3_folder)
  enable_language(C)
  add_library(casty-sqlite3 STATIC EXCLUDE_FROM_ALL "${casty_sqlite3_folder}/sqlite3.c")
  target_compile_definitions(casty-sqlite3 PRIVATE SQLITE_THREADSAFE=2 SQLITE_OMIT_LOAD_EXTENSION)
  target_compile_options(casty-sqlite3 PRIVATE -w)
  set_target_properties(casty-sqlite3 PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_link_libraries(casty-bundled-sqlite3 INTERFACE casty-sqlite3)
endif()
