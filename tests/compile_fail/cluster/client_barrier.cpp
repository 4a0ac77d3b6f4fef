// expect(g++): barrier*is inaccessible within this context
// expect(clang): 'barrier' is a private member of 'casty::cluster_client'
#include "casty/cluster.hpp"

#ifdef CASTY_CONTROL
using Node = casty::clustered_actor_system;
#else
using Node = casty::cluster_client;
#endif

void arrive(Node& node) { (void)node.barrier("start", 3); }
