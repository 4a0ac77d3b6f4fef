/// @file
/// The store of the agreed log in etcd. The keys of a cluster are below PREFIX/NAME/:
///
///   head              the cluster id and the index of the newest entry
///   hash, lead, beat  see `log_head` and `append_entry`
///   log/INDEX         an entry
///   snapshot          its name and the number of its pieces, and then the last piece
///   pieces/NAME/N     the other pieces, because a request has at most 1.5 MiB
///   types/TYPE        the version of a store list, and its bytes
///
/// Numbers have 20 decimal digits. All keys of the log sort before `types/`, so that an operator
/// can delete them as one range.
#pragma once

#include <memory>
#include <string>

#include "casty/config/agreed_log_settings.hpp"
#include "consensus/log_store.hpp"
#include "net/transport/name_resolver.hpp"

namespace casty::consensus {

/// Connects to the first endpoint that replies, and checks the rights of the user.
///
/// @throws  `casty::error` with bad_argument or unavailable.
[[nodiscard]] std::unique_ptr<store_client> connect_to_etcd(
    const agreed_log_settings& settings, const std::string& cluster,
    net::name_lookup look_up = net::look_up_name);

}  // namespace casty::consensus
