# A foreign project that builds casty with CMake. It has found spdlog itself, and hides its symbols.
cmake_minimum_required(VERSION 3.24)
project(fetching CXX)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
find_package(spdlog REQUIRED)

include(FetchContent)
FetchContent_Declare(casty GIT_REPOSITORY "${CASTY_URL}" GIT_TAG ${CASTY_COMMIT} SOURCE_SUBDIR src/cmake)
FetchContent_MakeAvailable(casty)

add_executable(three_nodes "${casty_SOURCE_DIR}/examples/28_replicated_files.cpp")
target_link_libraries(three_nodes casty::cluster spdlog::spdlog)
add_executable(data "${casty_SOURCE_DIR}/tests/install/consumer/data.cpp")
target_link_libraries(data casty::ddata)
