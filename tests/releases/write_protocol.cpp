// Prints the samples of the node protocol, each on a line: its name, and its bytes in hexadecimal.
#include <cstdio>
#include <exception>

#include "protocol_samples.hpp"

int main() {
  try {
    for (const auto& [name, bytes] : releases::all_samples()) {
      std::printf("%s ", name.c_str());
      for (const char each : bytes) {
        std::printf("%02x", static_cast<unsigned char>(each));
      }
      std::puts("");
    }
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
