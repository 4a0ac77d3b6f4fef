// Writes the schema lock that stored_data.cpp checks: write_lock --write FILE.
#include "wallet.hpp"

int main(int count, char** words) {
  return casty::wire::lock_main<bank::SentByWallets, bank::StoredByWallets>(count, words);
}
