// Writes the journal that stored_values.cpp opens: write_values FILE.
#include <cstdio>
#include <exception>

#include "unusual_values.hpp"

int main(int count, char** words) {
  if (count != 2) {
    std::fputs("usage: write_values FILE\n", stderr);
    return 2;
  }
  try {
    unusual::store_samples(casty::sqlite_journal(words[1]));
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
