/// @file
/// The headers that most units of casty-cluster, and the tests of simulated clusters, include.
///
/// tests/precompiled/meson.build precompiles them. No source file includes this header, or may
/// rely on it.
#pragma once
// Before g++ 15, a precompiled header loses the pragmas that turn warnings off. A system header
// needs none. The fully optimized units still show the warnings in these headers.
#pragma GCC system_header

#include "casty/precompiled.hpp"
#include "casty/simulation.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/state/list_text.hpp"
#include "core/check.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/entity_places.hpp"
