// Prints the samples of node protocol 7, each on a line: its name, and its bytes in hexadecimal.
#include <cstdio>
#include <exception>

#include "protocol_samples.hpp"

int main() {
  try {
    releases::samples samples = releases::protocol_7_samples();
    for (const auto& earlier : {releases::protocol_samples(), releases::protocol_6_samples()}) {
      for (const auto& sample : earlier) {
        if (sample.first.starts_with("handshake/")) {
          samples.insert(sample);
        }
      }
    }
    for (const auto& [name, bytes] : samples) {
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
