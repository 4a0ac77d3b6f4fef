// A build step: fails if the types of this program do not fit those of its last release.
#include "../replicated_account.hpp"
#include "casty/wire/schema_lock.hpp"

// part: main
int main(int count, char** arguments) {
  namespace wire = casty::wire;
  return wire::lock_main<wire::sent<Account>, wire::stored<Deposited>>(count, arguments);
}
// end of part
