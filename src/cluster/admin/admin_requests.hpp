/// @file
/// Replies to the program `casty`, with which operators look at a cluster and change it.
///
/// A request is one line: `casty 1`, a command, and its arguments. The number is the version. The
/// reply is one line of JSON, with `version`, and with `error` if the node refuses the request.
///
///   status       the members and their shards as this node knows them, and why the cluster waits
///   findings     the `findings` of this node about its cluster, each with `kind` and `text`
///   clients      the `clients` that have a session, as this node knows them
///   leave        this node leaves its cluster
///   remove ID    another member leaves; the leader removes unreachable members by itself
///   form HOST:PORT...
///                the cluster forms without these founders, which do not run
///   take-over    this node continues the cluster without the lost majority
///   claim TYPE   the cluster takes the journals of a type back from a later cluster
///   recover TYPE [SHARDS...]
///                replicated shards continue without their absent stores
///   plan-recover TYPE [SHARDS...]
///                changes nothing; the reply has `shard_numbers` and `consequences` of `recover`
///   forget HOST:PORT
///                replicated types stop waiting for a host that is gone, or has no data
///   keep TYPE HISTORY, discard TYPE HISTORY
///                forked shards continue with that history, or their stores delete it
///   drain, cancel-drain
///                other stores replace the copies of this node
///   backup TYPE PATH
///                this node copies its store; `backups` in the status has the result
///   data         begins to list the distributed data; the reply has the number of that `survey`
///   data SURVEY  `data` in the reply has the list, or null until it is complete
///   transfer ORDER
///                begins an export, an import or `resume`, unless the same one `was_running`; the
///                reply describes the `transfer`
///   transfer-state ID
///                the reply describes that `transfer` again
///   entities ?type=TYPE
///                begins to list the ids of a type; the reply has the id of that `listing`
///   erase ?type=TYPE&id=ID
///                begins to erase an entity; that `listing` has the entity if it has existed
///   work ?type=TYPE&id=ID&action=ACTION&item=ITEM
///                begins to `list` the stored messages of an entity, or to `retry` or `drop` one
///   entities-page LISTING
///                the reply has the next `page`, or null until it has arrived
///   send ?type=TYPE&id=ID&message=NAME&json=JSON[&create]
///                sends a message to an entity; the reply has the id of a `job`
///   dump ?type=TYPE&cursor=CURSOR[&states]
///                the same for a page of events or states
///   result JOB   the only reply with further lines: see `value_admin`
///
/// Requests return at once. Clients repeat `status` until the change has happened.
#pragma once

#include <string>
#include <string_view>

#include "cluster/admin/admin.hpp"

namespace casty::cluster {

/// @param request  A line, without its end.
/// @thread         The event loop.
[[nodiscard]] std::string reply_to_request(admin& node, duration now, std::string_view request);

}  // namespace casty::cluster
