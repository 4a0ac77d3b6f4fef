#include "help_texts.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace tool {

namespace {

struct help_text {
  std::string_view command;
  const char* text;
};

constexpr std::array texts{
    help_text{"",
              R"(usage: casty COMMAND [--node NAME] [--json]

Looks at a program that runs on this machine, and changes its cluster. Run it as the user
of the program. The program is a node, or has a casty::observer.

  top              what is wrong, and where the time goes
  tree [PATH]      the actors, their mailboxes, and what they await
  entity TYPE ID   the place, state and stored work of an entity; a message to it; its erasure
  entities TYPE    the ids of the stored entities of a type
  dump TYPE        all events or states of a type, as JSON lines
  journal COMMAND  the entities and events of a journal
  cluster COMMAND  members, shards and distributed data; changes, export and import

  --node NAME      the program, if several of this user run on this machine: HOST:PORT of
                   a node, or SYSTEM:PID
  --json           print JSON
  --help           also after a command
  --version

Exit status: 0 done; 1 refused or failed; 2 wrong usage.

example:
  casty top
)"},
    help_text{"top",
              R"(usage: casty top [--once] [--node NAME] [--json]

Prints the findings of a program first: blocked handlers, a slow journal, actors that await
each other or keep failing, hot entities, long mailboxes, and the troubles of its cluster.
Then follow rates, workers, messages and the busiest actors. LOAD is the share of one worker.
The last table counts the open calls to outside services. QUEUED calls wait for a slot, HUNG
attempts have exceeded their timeout, and OLDEST names the entity with the oldest call.

In a terminal, it repeats each second until Ctrl-C, and waits for a node that restarts or does
not reply. Otherwise, and with --once or --json, it prints once.

example:
  casty top --node 10.0.0.1:25520
)"},
    help_text{"tree",
              R"(usage: casty tree [PATH] [--depth N] [--node NAME] [--json]

Prints the actors below PATH, by default /user, with their mailboxes and what they await.
It shows N levels, by default 3. Idle actors without a name are folded into one line, and so
are the siblings beyond 200. Exits with 1 if no actor has the path.

example:
  casty tree /user/orders --depth 1
)"},
    help_text{"entity",
              R"(usage: casty entity TYPE ID [--erase [--yes]] [--node HOST:PORT] [--json]
       casty entity TYPE ID --show | --work | --retry ITEM | --drop ITEM [--yes]
       casty entity TYPE ID --send MESSAGE [JSON] [--create] [--yes]

Prints the shard of an entity, and its owner. If the owner runs on this machine, it adds
whether the entity runs, its mailbox, and what it awaits. The command does not start the
entity. Put -- before an ID that begins with a dash. With --encoded, the ID is the encoded_id
of casty dump, which can stand for any id on one line.

  --show   print the state, the last 20 events, and the reminders, deliveries and calls with
           their values. A hosted type has the names of its fields. This starts the entity,
           and stores nothing. Exits with 1 if the entity has never stored anything.
           The last call that has reached its time limit is listed as ended, with its failure.
  --erase  delete the events, snapshots and reminders of the entity, for good. Its next
           message finds the initial state. Gives up after 30 s without progress, and can be
           repeated. Exits with 1 if the entity has never stored anything, or if its data is not
           deleted yet.
  --work   list the entity's reminders, open calls and outbox, and the deliveries to it that
           are held after crashes, up to 1,000 of each kind. This starts the entity. Keys are
           percent-encoded. TIME is the next attempt, or when a delivery was added.
  --retry ITEM
           end the pause or the hold of an item of that list
  --drop ITEM
           remove an item of that list, for good. A delivery that is under way may still arrive.
           A call ends with the outcome unanswered, if the entity's protocol lists that message.
  --send MESSAGE [JSON]
           send a message to an entity of a hosted type, and print its reply after the commit.
           The name and the JSON are those of the HTTP gateway; the default is {}. Exits with 1
           if the message is wrong or rejected, or if its handler throws; nothing has changed
           then. After a timeout or Ctrl-C, it may have been applied. It is never sent twice.
  --create also send it if the entity has never stored anything, or is erased
  --yes    do not ask for a confirmation

The owner of the entity logs each retry, drop and message.

example:
  casty entity accounts alice --show
  casty entity accounts alice --send Deposit '{"cents": 500}'
  casty entity accounts alice --drop reminder:expiry
  casty entity accounts alice --erase
)"},
    help_text{"entities",
              R"(usage: casty entities TYPE [--node HOST:PORT] [--json]

Prints the id of each entity that has stored events, from all shards, in no particular order.
It omits erased entities, and starts none. The type needs name_prefix, and a journal or
replicas. Exits with 1 if a shard does not reply; the list is incomplete then.

Control characters, and bytes that are not UTF-8, appear as escapes such as \x1B. With --json,
each line is an object, whose key is the exact id in percent-encoding.

example:
  casty entities accounts | sort
)"},
    help_text{"dump",
              R"(usage: casty dump TYPE --events | --states [--node HOST:PORT]

Prints the data of a type from the whole cluster, for jq, sqlite3 and other tools. Each line
is a JSON object with id, encoded_id, sequence, type and value. In scripts, pass encoded_id
to casty entity --encoded. Run the dump on a node that hosts the type, because only such a
node has the names of the fields.

  --events  all stored events, in order for each entity. A line also has the time of the
            commit in UTC, or null if that is unknown. No entity starts.
  --states  the current state of each entity. This starts eight entities at a time, and
            passivates those that were not running.

The service continues meanwhile, so a dump is not a snapshot of one moment, and not a backup.
The progress, notes and unreadable entities go to the standard error. Exits with 1 if the
dump is incomplete. A closed pipe or Ctrl-C ends it without harm.

example:
  casty dump bookings --states | jq -r 'select(.value.status == "failed") | .encoded_id'
)"},
    help_text{"journal",
              R"(usage: casty journal COMMAND [--journal NAME] [--node NAME] [--json]
       casty journal COMMAND --file PATH [--json]
       casty journal accept-loss --file PATH [--yes]

Reads a journal. The program must have added the journal to its observer. With --file, the
command reads a temporary copy of a closed SQLite journal. Only accept-loss changes a file.
For the events of all entities of a sharded type, use casty dump TYPE --events.

  entities        the ids of all entities
  events ID       the events of one entity, by its id or its name in the journal
  tail [-n N]     the last N events of all entities, by default 20, at most 1,000
  check           reads all events and snapshots; exits with 1 if any is damaged
  accept-loss     lets a file open again whose -wal file is damaged or missing

  --journal NAME  the journal, if the program has added several
  --encoded       the ID of events is an encoded_id of casty dump
  --json          print one JSON object on each line

Events are decoded by their stored schemas. An event with a struct that has its own
serialization functions appears as hexadecimal bytes. Each line ends with the time of the
commit in UTC, if it is known.

events also reads the sharded types of a running cluster, without starting the entity;
--journal TYPE chooses one. The other commands read replicated types only with --file.
Their entities appear as TYPE:SHARD/ID, and tail shows
N events of each shard. check compares their checksums, and prints a line for each copy.
It also compares the checksums of an archive of `casty cluster export`.

example:
  casty journal events account-7 --file bank.db
)"},
    help_text{"cluster",
              R"(usage: casty cluster COMMAND [--node HOST:PORT] [--json]

Looks at the cluster of a node that runs on this machine, and changes it. Run it as the
user of the node.

  members           the members, and why the cluster waits if it does
  status            the same, the number of clients, and the export or import of the node
  leader            the member that leads
  clients           the programs that use the cluster without being members
  shards            the shards that the members own, planned moves, and copies
  data              the structures of distributed data, with holders and waiters
  leave             the node leaves its cluster in order
  remove HOST:PORT  another member leaves the cluster
  form              the cluster forms without founders that do not run
  take-over         the node continues the cluster after the loss of the majority
  claim TYPE        the cluster takes a journal back from a cluster that came later
  recover TYPE      replicated shards continue without their absent copies
  forget HOST:PORT  replicated types stop waiting for a host that is gone
  discard TYPE N    the members delete a history that they have set aside
  drain             the copies of the node move to other nodes
  backup TYPE PATH  the node writes its copies of a replicated type to a file
  export PATH       the node writes the data of the whole cluster to an archive
  import PATH...    a cluster without data takes an archive, or journal files
  resume            ends export --final, an export that hangs, or the pause of an import
  drop TYPE         the members delete the data of a type that none of them uses
  retire TYPE NAME  a projection stops holding back the deletion of events

  --node HOST:PORT  the node to ask, if several of this user run on this machine
  --json            print JSON
  --yes             do not ask before a change
  --help            also after a command
  --version

Exit status: 0 done; 1 refused or failed; 2 wrong usage.

example:
  casty cluster members
)"},
    help_text{"cluster members",
              R"(usage: casty cluster members [--node HOST:PORT] [--json]

Prints the members as the node knows them: their roles and status, who is unreachable, who
votes and who leads. Times begin when the node learned of the change. If the cluster waits
for something, the last lines give the reason. A member that was removed after a failure is
listed as missing.

example:
  casty cluster members --node 10.0.0.1:25520
)"},
    help_text{"cluster leader",
              R"(usage: casty cluster leader [--node HOST:PORT] [--json]

Prints the address of the member that leads the cluster. Exits with 1 if there is none.

example:
  casty cluster leader
)"},
    help_text{"cluster clients",
              R"(usage: casty cluster clients [--node HOST:PORT] [--json]

Prints each cluster_client that has a session. A killed client stays in the list until its
lease has ended.

  ID       of its session
  HOST     from which the client has connected
  STARTED  the start of the client, by its own clock
  SESSION  1 at first, and one more each time that the client has lost its session
  ADDRESS  its name in logs, and as a holder or waiter in `casty cluster data`
  LABEL    client_options::label; control characters appear as escapes such as \x1B

example:
  casty cluster clients
)"},
    help_text{"cluster shards",
              R"(usage: casty cluster shards [--node HOST:PORT] [--json]

Prints for each type of entities how many shards the members own, and their NUMBERS. MOVING
counts the shards that a member hands off next. A second table lists these moves, each with
its reason:

  leaving       the owner leaves the cluster
  rebalancing   other members have fewer shards
  strategy      the strategy of the type chooses another member
  draining      the store of the owner is drained
  no store      the owner has no open store of a replicated type

A third table has the ids of the journals. The members of a type must have the same ones.

For replicated types, further tables show the stores, the stores that are IN SYNC for each
shard, the LAG of copies that catch up, and the shards that wait. A shard is RECOVERABLE if
only the return of a store, or `casty cluster recover`, ends its wait. An ABSENT HOST still
counts for the copies that a write needs: see `casty cluster forget`. For a HISTORY SET ASIDE,
see `casty cluster recover`.

example:
  casty cluster shards
)"},
    help_text{"cluster data",
              R"(usage: casty cluster data [--node HOST:PORT] [--json]

Prints the distributed data that the node has opened: the value of each counter, and the size
of each map, set and queue. The size of a topic is the number of its subscribers. A second
table has the holders and waiters of locks, semaphores, barriers and queues, in their order.
A NODE that ends with .client:0 is a client; see `casty cluster clients`.

Each shard lists up to 100 structures of a kind, and 16 holders and waiters of a structure.
Exits with 1 if a shard does not reply within 5 s.

example:
  casty cluster data
)"},
    help_text{"cluster leave",
              R"(usage: casty cluster leave [--yes] [--node HOST:PORT] [--json]

The node leaves its cluster in order. Its process and its actors continue without the
cluster. To join again, restart the process.

example:
  casty cluster leave --yes
)"},
    help_text{"cluster remove",
              R"(usage: casty cluster remove HOST:PORT [--yes] [--node HOST:PORT] [--json]

Another member leaves the cluster, as if `casty cluster leave` ran on its machine. If it is
unreachable, the command waits until the leader has removed it.

example:
  casty cluster remove 10.0.0.3:25520
)"},
    help_text{
        "cluster form",
        R"(usage: casty cluster form --without HOST:PORT... [--yes] [--node HOST:PORT] [--json]

The cluster forms without founders that do not run. Name each of them with --without. Run it
on one of the other founders, once. The missing founders can join later.

Make sure that they do not run elsewhere: they could form a second cluster.

example:
  casty cluster form --without 10.0.0.3:25520
)"},
    help_text{"cluster take-over",
              R"(usage: casty cluster take-over [--yes] [--node HOST:PORT] [--json]

The node continues the cluster alone, with the members that it knows. Use it if the majority
of the voters is lost for good. Run it on one node only: the one with the greatest log_index
in `casty cluster members --json`. Others that still run join again by themselves.

Make sure that the lost voters do not run elsewhere: two clusters would exist until they meet.

example:
  casty cluster take-over
)"},
    help_text{"cluster claim",
              R"(usage: casty cluster claim TYPE [--yes] [--node HOST:PORT] [--json]

Gives the journal of a type of entities to the cluster of the node. Use it when
`casty cluster shards` reports that another cluster uses the journal, or has taken it over.

If the other cluster still runs, its entities stop working.

example:
  casty cluster claim accounts
)"},
    help_text{"cluster recover",
              R"(usage: casty cluster recover TYPE [SHARD...] [--yes] [--node HOST:PORT] [--json]
       casty cluster recover TYPE --keep HISTORY [--yes] [--node HOST:PORT] [--json]

Shards of a replicated type that wait for absent stores continue with the newest copy that
is present, or empty. Events that only the absent stores have are lost. Without SHARD, this
applies to all such shards. A SHARD is a number, or a list such as 0-3,7.

If no member has a store of the type, the type is not replicated any more afterwards.

Make sure that the absent stores are gone for good. If their nodes can return, start these
nodes instead, because then no event is lost.

  --keep HISTORY  Forked shards switch to a history that `casty cluster shards` lists, and set
                  their running one aside. With `--keep running`, shards that have stopped
                  for an older history continue as they are. Nothing is deleted.

example:
  casty cluster recover accounts 17
)"},
    help_text{"cluster forget",
              R"(usage: casty cluster forget HOST:PORT [--yes] [--node HOST:PORT] [--json]

Says that a host is gone for good, or has no data. Replicated types stop waiting for it. If
fewer than three hosts are left, a primary may continue alone, and the loss of its machine
then loses events. The host counts again when it joins again.

example:
  casty cluster forget 10.0.0.3:25520
)"},
    help_text{"cluster discard",
              R"(usage: casty cluster discard TYPE HISTORY [--yes] [--node HOST:PORT] [--json]

All members delete a history that they have set aside. `casty cluster shards` lists these.
Its events were acknowledged, so make a backup first: it contains the history.

example:
  casty cluster discard accounts 225840103429
)"},
    help_text{"cluster drain",
              R"(usage: casty cluster drain [--cancel] [--yes] [--node HOST:PORT] [--json]

Other nodes take over the copies and shards of all replicated types from the node. The
command prints the progress, and returns when the node can stop without a loss of copies.
It has no time limit, and the drain continues if the command is interrupted.

The node gets no copies until `casty cluster drain --cancel`, or until it restarts after
the drain has finished.

example:
  casty cluster drain --node 10.0.0.3:25520
)"},
    help_text{"cluster backup",
              R"(usage: casty cluster backup TYPE PATH [--node HOST:PORT] [--json]

The node writes its store of a replicated type to a new file, while it continues to work. The
command returns when the file is complete. The file contains the shards of which this node
has a copy. For one consistent backup of the cluster, use `casty cluster export`.

example:
  casty cluster backup accounts /backups/accounts-1.db
)"},
    help_text{"cluster status",
              R"(usage: casty cluster status [--node HOST:PORT] [--json]

Prints the same as `casty cluster members`. Then follow the number of clients, if there are
any, and the progress of the export or import on this node, or its last result.

example:
  casty cluster status
)"},
    help_text{"cluster export",
              R"(usage: casty cluster export PATH [--final] [--skip TYPE]... [--allow-omissions]
                            [--node HOST:PORT] [--json]

The node writes the entities and the distributed data of the whole cluster to a new file, as
of one moment. Writes pause for that moment. The archive gets its name when it is complete.
`casty journal check --file PATH` verifies it, and `casty cluster import` restores it.

The PATH - is the standard output. For it, and for a folder that the node cannot use, the archive
passes through the node's TMPDIR, /var/tmp or /tmp, which needs the space.

  --final            For a move: the shards close first, so the archive has each acknowledged
                     write. They stay closed until `casty cluster resume`, also after a restart.
  --skip TYPE        Leaves out a type. A type without a journal and replicas needs this.
  --allow-omissions  Exits with 0 although a NOTE names data that the archive may lack.

The progress goes to the standard error. If the command is interrupted, the node continues,
and the same command follows the running export. Exits with 1 if the export fails.

examples:
  casty cluster export /backups/bank.archive
  kubectl exec ledger-0 -- casty cluster export - >bank.archive
)"},
    help_text{"cluster import",
              R"(usage: casty cluster import PATH... [--skip TYPE]... [--skip-names PREFIX]...
                            [--rename OLD=NEW]... [--paused] [--allow-omissions]
                            [--node HOST:PORT] [--json]

Copies an archive, or closed SQLite journals without replicated data, into the cluster. Start
all nodes with empty journals, and with awaits_import = true in [cluster]. Their storage and
num_shards may differ from the source. The node checks the files before it writes, and opens
the shards when it has compared the result. The PATH - is the standard input.

  --skip TYPE          Leaves out a type of the archive, or opens a type that it lacks.
  --skip-names PREFIX  Leaves out the entities whose entity_id begins with this text.
  --rename OLD=NEW     A type, or the cluster, has another name than in the archive.
  --paused             For the test of a backup: entities handle commands, but reminders,
                       deliveries, calls and projections wait until `casty cluster resume`.
  --allow-omissions    Accepts the files of pinned shards although one of them is missing.

The progress goes to the standard error. If the command is interrupted, the node continues,
and the same command follows the running import. Exits with 1 if the import fails; the same
command then continues it.

example:
  casty cluster import /backups/bank.archive
)"},
    help_text{"cluster resume",
              R"(usage: casty cluster resume [--node HOST:PORT] [--json]

Opens the shards that `casty cluster export --final` has closed, and so cancels a move. On the
node of an export that has made no progress for 30 s, it also ends that export.
After `casty cluster import --paused`, it starts reminders, deliveries, calls and projections.

Make sure that no other cluster serves the archive: both would accept writes.

example:
  casty cluster resume
)"},
    help_text{"cluster drop",
              R"(usage: casty cluster drop TYPE [--without HOST:PORT]... [--yes]
                          [--node HOST:PORT] [--json]

Deletes the data of a type that you have removed from the program, on all members and for good.
Each node with copies of the type must be a member. If the command fails, repeat it.

With PostgreSQL, first run the script drop_type.sql; see docs/types.md.

  --without HOST:PORT  go on without this node, whose data is gone, or which you clear yourself

example:
  casty cluster drop coupons
)"},
    help_text{"cluster retire",
              R"(usage: casty cluster retire TYPE PROJECTION [--yes] [--node HOST:PORT] [--json]

Entities delete events only after the projections of their type have handled them. This command
ends that wait for a projection that is removed from the program, or that keeps failing. It
changes only the parts in which the projection does not reach the last event within 3 s.

When the projection reaches the last event of such a part, it gets events_missed for each entity
with deleted events there. From then on, deletions wait for it again.

example:
  casty cluster retire accounts statements
)"},
};

}  // namespace

const char* help_of(const std::string& command) {
  const auto* const found = std::ranges::find(texts, command, &help_text::command);
  return found == texts.end() ? texts.front().text : found->text;
}

}  // namespace tool
