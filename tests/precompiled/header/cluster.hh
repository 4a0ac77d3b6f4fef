// The precompiled header of casty-cluster and of simulated clusters. g++ ignores the pragmas of
// src/precompiled.hpp unless another file includes it.
#include "libraries.hh"
#include "precompiled.hpp"
