/// @file
/// Checks the requirements of the main headers that include cereal, which needs RTTI.
#pragma once

#include "casty/meta/requirements.hpp"

#if defined(CASTY_REQUIREMENTS_MET) && !defined(__cpp_rtti)
#error "casty needs RTTI for serialization: compile this file without -fno-rtti"
#undef CASTY_REQUIREMENTS_MET
#endif
