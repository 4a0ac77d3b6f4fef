# Builds casty as a part of a CMake project, for FetchContent and add_subdirectory. It defines
# casty::core, casty::observe, casty::cluster, casty::ddata and casty::http: see docs/installing.md.
#
# Meson is the build of record. This file takes the versions from meson.build, and the sources from
# src/sources.txt. It has no tests, installs nothing, and changes no setting of the project.
cmake_minimum_required(VERSION 3.24)

get_filename_component(casty_root "${CMAKE_CURRENT_SOURCE_DIR}/../.." ABSOLUTE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${casty_root}/meson.build")
file(READ "${casty_root}/meson.build" casty_meson_build)
string(REGEX MATCH "\n  version: '([0-9.]+)'" casty_version "${casty_meson_build}")
project(casty VERSION ${CMAKE_MATCH_1} LANGUAGES CXX)

set(CASTY_CLUSTER AUTO CACHE STRING "casty::cluster, casty::ddata and casty::http, with OpenSSL: AUTO, ON or OFF")
set(CASTY_POSTGRES AUTO CACHE STRING "Journals in PostgreSQL, through libpq: AUTO, ON or OFF")
set_property(CACHE CASTY_CLUSTER CASTY_POSTGRES PROPERTY STRINGS AUTO ON OFF)
option(CASTY_CLI "Build the program casty; it needs CLI11" OFF)
option(CASTY_DOWNLOAD "Download the dependencies that are not installed" ON)
option(CASTY_UNITY_BUILD "Compile many sources together: a much shorter build, but more memory" ON)

include("${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/sources.cmake")

# The settings of each target of casty.
function(casty_configure target part)
  casty_add_sources(${target} ${part})
  target_compile_features(${target} PUBLIC cxx_std_20)
  target_include_directories(${target} PRIVATE "${casty_root}/src" "${CMAKE_CURRENT_BINARY_DIR}")
  # g++ takes a source that a unit includes for a header. A unit needs about 1 GB anyway, so g++
  # need not collect its garbage before that.
  target_compile_options(${target} PRIVATE
    "$<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage;--param=ggc-min-heapsize=1048576>")
  set_target_properties(${target} PROPERTIES CXX_EXTENSIONS OFF CXX_SCAN_FOR_MODULES OFF UNITY_BUILD OFF)
endfunction()

function(casty_library part)
  set(target casty-${part})
  add_library(${target})
  add_library(casty::${part} ALIAS ${target})
  casty_configure(${target} ${part})
  # Programs do not replace casty's functions, so calls within a library are direct. The last flag
  # overrides a -fvisibility=hidden of the project.
  target_compile_options(${target} PRIVATE
    "$<$<NOT:$<PLATFORM_ID:Darwin>>:-fno-semantic-interposition;-fno-plt>" -fvisibility=default)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON VISIBILITY_INLINES_HIDDEN OFF)
  if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)  # built only if it is linked
  endif()
  if(BUILD_SHARED_LIBS)
    # Until 1.0, each minor version may change the ABI.
    string(REGEX MATCH "^0\\.[0-9]+|^[0-9]+" soversion "${PROJECT_VERSION}")
    set(exports "${casty_root}/src/exports.map")
    set_target_properties(${target} PROPERTIES
      VERSION ${PROJECT_VERSION} SOVERSION ${soversion} LINK_DEPENDS "${exports}" DEFINE_SYMBOL "")
    # nodelete: the log's thread and signal handlers outlive `dlclose`. Only ELF has these flags.
    if(NOT APPLE)
      target_link_options(${target} PRIVATE
        "LINKER:--version-script=${exports}" LINKER:-Bsymbolic-functions LINKER:-z,nodelete)
    endif()
  endif()
endfunction()

casty_library(core)
target_include_directories(casty-core PUBLIC "${casty_root}/include")
target_compile_definitions(casty-core PRIVATE CASTY_VERSION="${PROJECT_VERSION}")
target_link_libraries(casty-core
  PUBLIC Threads::Threads ${casty_boost} ${casty_cereal}
  PRIVATE ${casty_spdlog} ${casty_sqlite3} ${casty_tomlplusplus})
if(casty_libpq)
  casty_use_libpq(casty-core)
endif()

casty_library(observe)
target_link_libraries(casty-observe PUBLIC casty::core)

if(casty_openssl)
  casty_library(cluster)
  target_link_libraries(casty-cluster PUBLIC casty::observe PRIVATE ${casty_openssl})
  if(casty_libpq)
    target_compile_definitions(casty-cluster PRIVATE CASTY_HAS_POSTGRES)
  endif()

  casty_library(ddata)
  target_link_libraries(casty-ddata PUBLIC casty::cluster)

  casty_library(http)
  target_link_libraries(casty-http PUBLIC casty::cluster)
endif()

if(CASTY_CLI)
  add_executable(casty-cli)
  add_executable(casty::cli ALIAS casty-cli)
  casty_configure(casty-cli cli)
  target_link_libraries(casty-cli PRIVATE casty::observe ${casty_CLI11})
  set_target_properties(casty-cli PROPERTIES OUTPUT_NAME casty)
endif()
