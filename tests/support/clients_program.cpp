#include "support/clients_program.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "casty/persistence.hpp"
#include "cluster/services/node_services.hpp"
#include "support/admin_request.hpp"
#include "support/data_program.hpp"
#include "support/entity_forms.hpp"
#include "support/simulated_members.hpp"

namespace support::clients {

namespace {

namespace behaviors = casty::behaviors;
using data::Round;

casty::behavior<Wallet> wallet(const std::string& id, const casty::journal& journal) {
  using bookings = std::vector<Booked>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "wallets/" + id,
      .journal = journal,
      .initial_state = bookings(),
      .on_event = casty::on_event<Booked>([](bookings booked, const Booked& e) {
        booked.push_back(e);
        return booked;
      }),
      .on_command = casty::on_command<Wallet>(
          [](const bookings& /*booked*/, const Book& m) {
            m.reply_to.tell(m.booking);
            return behaviors::persisted(Booked{m.booking, m.cents});
          },
          [](const bookings& booked, const Audit& m) {
            m.reply_to.tell(booked);
            return behaviors::same;
          })});
}

casty::sharded_ref<Wallet> open_wallets(simulation::node& node, const run_settings& chosen) {
  using bookings = std::vector<Booked>;
  const casty::journal journal =
      chosen.replicates_wallets ? node.journal("wallets.db") : node.shared_journal("wallets");
  casty::sharding_options options{
      .num_shards = 3, .journal = journal, .skips_late = false, .wait_max = casty::duration()};
  if (chosen.replicates_wallets) {
    options.replication.replicas = 2;
  }
  if (!chosen.hosts_wallets) {
    const auto make = [journal](const std::string& id) { return wallet(id, journal); };
    return node.system().spawn(behaviors::sharded(make, options), "wallets");
  }
  const auto hosted = behaviors::entity(
      bookings(),
      casty::on_event<Booked>([](bookings& booked, const Booked& e) { booked.push_back(e); }),
      casty::on_command<Wallet>(
          [](casty::entity_context<Wallet, Booked>& ctx, const Book& m) {
            ctx.persist(Booked{m.booking, m.cents});
            return m.booking;
          },
          [](const bookings& booked, const Audit& /*m*/) { return booked; }));
  return node.system().host(casty::entity_type<Wallet>("wallets"), hosted,
                            hosted_like(options, chosen.has_admission));
}

// A paused former owner handles its mailbox late, so each incarnation checks the order by itself.
casty::behavior<Recorder> recorder(unsigned node, observations& seen) {
  const auto last = std::make_shared<std::map<std::uint64_t, std::uint64_t>>();
  const auto waiting = std::make_shared<std::vector<Await>>();
  return behaviors::receive<Recorder>(
      [&seen, node, last, waiting](const Note& m) {
        seen.expect(std::exchange((*last)[m.stream], m.number) < m.number,
                    "tells keep their order");
        seen.notes[m.stream].push_back(m.number);
        for (const Await& each : std::exchange(*waiting, {})) {
          each.reply_to.tell(node);
        }
        return behaviors::same;
      },
      [node](const Locate& m) {
        m.reply_to.tell(node);
        return behaviors::same;
      },
      [&seen](casty::actor_context<Recorder>& ctx, const Export& m) {
        m.reply_to.tell(seen.sinks.emplace_back(casty::open_sink<int>(ctx.system())).source());
        return behaviors::same;
      },
      [waiting](const Await& m) {
        waiting->push_back(m);
        return behaviors::same;
      },
      [&seen, node](const Introduce& m) {
        if (m.through.empty()) {
          seen.listeners.insert_or_assign(node, m.listener);
        } else {
          seen.handles.at(node).recorders[m.through].tell(Introduce{m.listener, ""});
        }
        return behaviors::same;
      });
}

// Each workload returns whether its operations have succeeded.

casty::task<bool> use_map(data::user& self, observations& /*seen*/) {
  return data::use_registers(self);
}

casty::task<bool> use_lock(data::user& self, observations& seen) {
  const std::uint64_t known = seen.greatest_token;
  auto holding = self.data.lock("lock").hold(self.some_wait()).outcome();
  casty::result<casty::held_lock> held = co_await holding;
  if (!held) {
    co_return false;
  }
  const auto own = std::make_shared<casty::held_lock>(std::move(*held));
  seen.expect(own->token() > known, "tokens grow");
  seen.greatest_token = std::max(seen.greatest_token, own->token());
  seen.holders.push_back({self.node.number(), self.node.starts(), own});
  std::erase_if(seen.holders, [&](const lock_holder& each) {
    const simulation::node& node = (*seen.nodes)[each.node];
    return !node.is_up() || node.starts() != each.starts || each.lock.expired() ||
           !each.lock.lock()->is_held();
  });
  seen.expect(seen.holders.size() <= 1, "a lock has one holder");
  auto pause = self.ctx.sleep(self.up_to(300));
  co_await pause;
  co_return true;
}

casty::task<bool> transfer(data::user& self, observations& seen) {
  const auto wallets = seen.handles.at(self.node.number()).wallets;
  const auto amount = static_cast<std::int64_t>(1 + self.below(100));
  for (std::int64_t sign = -1; sign <= 1; sign += 2) {
    const std::uint64_t booking = ++seen.last_value;
    const auto to = wallets[std::to_string(self.below(entity_count))].exactly_once();
    auto asking = self.node.system().ask<Book>(to, booking, sign * amount).outcome();
    const casty::result<std::uint64_t> reply = co_await asking;
    if (!reply) {
      seen.booking_failure = reply.exception().what();
      co_return false;
    }
    seen.expect(*reply == booking, "a request gets its own reply");
    seen.acknowledged_bookings.insert(booking);
  }
  co_return true;
}

casty::task<bool> tell_notes(data::user& self, observations& seen) {
  const auto recorders = seen.handles.at(self.node.number()).recorders;
  const std::uint64_t process = (self.node.starts() * seen.nodes->size()) + self.node.number();
  for (unsigned count = 0; count < 20; ++count) {
    const std::uint64_t entity = self.below(entity_count);
    const std::uint64_t stream = (process * entity_count) + entity;
    recorders[std::to_string(entity)].tell(Note{stream, ++seen.sent_notes[stream]});
    auto pause = self.ctx.sleep(self.up_to(20));
    co_await pause;
  }
  auto asking = self.node.system().ask<Locate>(recorders["0"]).outcome();
  const casty::result<unsigned> reply = co_await asking;
  co_return reply.has_value();
}

// The outcome of a failed publication is unknown, so a stream ends with it.
casty::task<bool> publish_notes(data::user& self, observations& seen) {
  const auto topic = self.data.topic<Note>("notes");
  auto subscribing = topic.subscribe(seen.subscribers.at(self.node.number())).outcome();
  const casty::result<bool> subscribed = co_await subscribing;
  if (!subscribed) {
    co_return false;
  }
  Note& note = seen.published[self.node.number()];
  const std::uint64_t earlier = note.number;
  while (note.number < earlier + 5) {
    ++note.number;
    auto publishing = topic.publish(note).outcome();
    const casty::result<std::uint64_t> reply = co_await publishing;
    if (!reply) {
      note = {++seen.last_value, 0};
      co_return false;
    }
    auto pause = self.ctx.sleep(self.up_to(100));
    co_await pause;
  }
  co_return seen.publications[self.node.number()][note.stream].number > earlier;
}

casty::behavior<Subscriber> subscriber(unsigned node, observations& seen) {
  seen.publications.erase(node);
  seen.published[node] = {++seen.last_value, 0};
  return behaviors::receive<Subscriber>(
      [&seen, node](const Note& m) {
        const publication last =
            std::exchange(seen.publications[node][m.stream], {m.number, seen.gaps[node]});
        seen.expect(m.number > last.number, "a publication arrives once, and in order");
        seen.expect(last.number == 0 || m.number == last.number + 1 || last.gaps != seen.gaps[node],
                    "each gap is reported");
        return behaviors::same;
      },
      [&seen, node](const casty::messages_missed& /*gap*/) {
        ++seen.gaps[node];
        return behaviors::same;
      });
}

constexpr std::array workloads{&use_map, &use_lock, &transfer, &tell_notes, &publish_notes};
constexpr std::size_t workloads_of_members = 2;  // the first ones

casty::task<casty::behavior<Round>> run_workload(data::user self, observations& seen,
                                                 unsigned workload) {
  const unsigned node = self.node.number();
  if (seen.has_load) {
    ++seen.open_rounds[node];
    auto running = workloads.at(workload)(self, seen);
    const bool has_succeeded = co_await running;
    if (has_succeeded) {
      seen.successes[node].insert(workload);
    }
    --seen.open_rounds[node];
  }
  self.ctx.timers().once("round", Round{}, self.up_to(self.node.is_client() ? 400 : 2000));
  co_return behaviors::same;
}

void start_workloads(simulation::node& node, observations& seen, const node_handles& opened) {
  seen.handles.emplace(node.number(), opened);
  const std::size_t count = node.is_client() ? workloads.size() : workloads_of_members;
  for (unsigned workload = 0; workload < count; ++workload) {
    const auto on_round = [&node, &seen, shared = opened.data, workload](
                              casty::actor_context<Round>& ctx, Round /*round*/) {
      return run_workload({ctx, node, seen, shared}, seen, workload);
    };
    node.system().spawn(behaviors::receive<Round>(on_round)).tell(Round{});
  }
}

// The members may not have spawned the types yet.
casty::task<casty::behavior<Round>> open_types(casty::actor_context<Round> ctx,
                                               simulation::node& node, observations& seen) {
  casty::cluster_client& client = casty::client_of(ctx.system());
  auto opening_wallets = client.sharded<Wallet>("wallets").outcome();
  auto opening_recorders = client.sharded<Recorder>("recorders").outcome();
  auto opening_data = client.distributed().outcome();
  const auto wallets = co_await opening_wallets;
  const auto recorders = co_await opening_recorders;
  const auto shared = co_await opening_data;
  if (wallets && recorders && shared) {
    start_workloads(node, seen, {*wallets, *recorders, *shared});
  } else {
    ctx.timers().once("round", Round{}, duration::milliseconds(200));
  }
  co_return behaviors::same;
}

void start_client(simulation::node& node, observations& seen) {
  seen.subscribers.insert_or_assign(node.number(),
                                    node.client().spawn(subscriber(node.number(), seen)));
  (void)node.client().subscribe_members(
      [&seen](const casty::removed_from_cluster& /*event*/) { ++seen.ended_sessions; });
  const auto on_round = [&node, &seen](casty::actor_context<Round>& ctx, Round /*round*/) {
    return open_types(ctx, node, seen);
  };
  node.client().spawn(behaviors::receive<Round>(on_round)).tell(Round{});
}

void start_member(simulation::node& node, observations& seen, const run_settings& chosen) {
  casty::clustered_actor_system& system = node.system();
  (void)system.subscribe_members(
      [&seen, &node](const casty::leader_changed& event) {
        seen.leader = event.leader.address == node.address() ? node.number() : seen.leader;
      },
      [&seen](const casty::member_up& event) {
        seen.expect(event.member.address.starts_with("node"), "a client is not a member");
      });
  const auto make_recorder = [&seen, &node](const std::string& /*id*/) {
    return recorder(node.number(), seen);
  };
  const auto make_clerk = [&seen, &node] {
    ++seen.singleton_starts;
    return recorder(node.number(), seen);
  };
  data::data_settings named = chosen.data;
  named.options.name = "data";
  (void)system.spawn(behaviors::singleton(make_clerk), "clerk");
  start_workloads(node, seen,
                  {open_wallets(node, chosen),
                   system.spawn(behaviors::sharded(make_recorder, chosen.recorders), "recorders"),
                   data::open_data(node, named)});
  system.started();
}

bool has_all_copies(const client_run& run, const std::string& type) {
  const std::vector<unsigned> members = run.members();
  const auto view = run.copies(members.front(), type);
  return view == nullptr || std::ranges::all_of(view->shards, [&](const auto& shard) {
           const auto is_present = [&](const casty::cluster::store_row& store) {
             return store.member != 0 && is_in_sync(shard.copies, store.id);
           };
           const auto wanted = std::min<std::size_t>(view->rules.replicas + 1, members.size());
           return shard.owner != 0 && shard.copies.in_sync.size() == wanted &&
                  std::cmp_equal(std::ranges::count_if(view->stores, is_present), wanted);
         });
}

bool do_only_members_own(const client_run& run, unsigned member) {
  const auto view = run.copies(member, "data");
  return view == nullptr || std::ranges::all_of(view->shards, [&](const auto& shard) {
           return shard.owner == 0 ||
                  run.sessions(member)->members.at(shard.owner).starts_with("node");
         });
}

}  // namespace

run_settings::run_settings(std::uint64_t seed, unsigned members, unsigned clients)
    : options(three_founders(seed, members + clients)),
      hosts_wallets(is_hosted_seed(seed)),
      has_admission(keeps_admission(seed)) {
  options.length = {};
  options.clients = clients;
  options.node.clients_may_erase = true;
  options.client.seed_nodes = options.node.seed_nodes;
}

std::vector<unsigned> client_run::members() const {
  std::vector<unsigned> found = nodes_up(c);
  std::erase_if(found, [&](unsigned each) { return c[each].is_client(); });
  return found;
}

std::vector<unsigned> client_run::clients() const {
  std::vector<unsigned> found = nodes_up(c);
  std::erase_if(found, [&](unsigned each) { return !c[each].is_client(); });
  return found;
}

std::shared_ptr<const casty::cluster::session_view> client_run::sessions(unsigned node) const {
  return casty::detail::cluster_services_of(c[node].system()).sessions.view();
}

std::shared_ptr<const casty::cluster::copy_view> client_run::copies(unsigned node,
                                                                    const std::string& type) const {
  return casty::detail::cluster_services_of(c[node].system()).copies.view_of(type);
}

duration client_run::up_to(duration limit) const {
  return duration::nanoseconds(static_cast<std::int64_t>(1 + c.below(limit.count())));
}

casty::result<unsigned> client_run::locate(unsigned from, const std::string& recorder) const {
  return c[from].system().ask<Locate>((*this)[from].recorders[recorder]).wait();
}

std::string client_run::recorder_on(unsigned member) const {
  unsigned id = 0;
  expect("the member has a shard",
         [&] { return locate(member, std::to_string(++id)).value() == member; });
  return std::to_string(id);
}

bool client_run::have_all_notes_arrived() const {
  return std::ranges::all_of(seen.sent_notes, [&](const auto& sent) {
    const std::vector<std::uint64_t>& arrived = seen.notes[sent.first];
    return arrived.size() == sent.second &&
           std::ranges::adjacent_find(arrived, std::greater_equal()) == arrived.end();
  });
}

bool client_run::are_leases_kept() const {
  return std::ranges::all_of(clients(), [&](unsigned client) {
    const auto own = sessions(client);
    return !c[client].client().is_connected() ||
           std::ranges::none_of(members(), [&](unsigned member) {
             const auto view = sessions(member);
             return view->cluster_id == own->cluster_id &&
                    view->end_of(own->cluster_id, own->self).has_value();
           });
  });
}

void client_run::expect(const char* promise, const std::function<bool()>& holds,
                        duration timeout) const {
  for (const duration deadline = c.now() + timeout; !holds();) {
    c.check(seen.broken, seen.broken.empty());
    c.check(promise, c.now() < deadline);
    c.check("a client is not removed during its lease", are_leases_kept());
    c.check("only members own shards", std::ranges::all_of(members(), [&](unsigned each) {
              return do_only_members_own(*this, each);
            }));
    c.run_for(duration::milliseconds(20));
  }
}

void client_run::expect_recovery() const {
  const std::vector<unsigned> running = members();
  const bool has_voters = !c[0].inside().run.settings.node.seed_nodes.empty();
  expect("the members recover", [&] {
    return is_whole(c, running) && has_all_copies(*this, "data") &&
           has_all_copies(*this, "wallets") &&
           (!has_voters || has_all_voters(admin_request(c, running[0], "status"), running.size()));
  });
  expect(
      "each client has a session, and the members",
      [&] {
        return std::ranges::all_of(clients(), [&](unsigned each) {
          return seen.handles.contains(each) && c[each].client().is_connected() &&
                 c[each].client().members() == c[running[0]].system().members();
        });
      },
      duration::seconds(15));
  c.run_for(duration::milliseconds(300));
}

void client_run::expect_service() const {
  seen.has_load = true;
  seen.successes.clear();
  expect(
      "each workload succeeds on each client",
      [&] {
        return std::ranges::all_of(clients(), [&](unsigned each) {
          return seen.successes[each].size() == workloads.size();
        });
      },
      duration::seconds(30));
}

void client_run::expect_history() const {
  seen.has_load = false;
  expect("each operation ends", [&] {
    return std::ranges::all_of(nodes_up(c),
                               [&](unsigned each) { return seen.open_rounds[each] == 0; });
  });
  const unsigned client = clients().front();
  std::set<std::uint64_t> applied;
  for (unsigned id = 0; id < entity_count; ++id) {
    const auto audited = (*this)[client].wallets[std::to_string(id)].exactly_once();
    for (const Booked& each : c[client].client().ask<Audit>(audited).get()) {
      c.check("no request is doubled", applied.insert(each.booking).second);
    }
  }
  c.check("no request is lost", std::ranges::includes(applied, seen.acknowledged_bookings));
  c.check("the map is linearizable",
          static_cast<bool>(casty::testkit::linearizable(seen.registers, std::uint64_t{0},
                                                         data::apply_to_register)));
  c.check("the lock is free at the end",
          (*this)[client].data.lock("lock").hold(duration::seconds(20)).wait().has_value());
}

simulation::report run_program(const run_settings& chosen,
                               const std::function<void(client_run&)>& scenario) {
  return simulation::run<observations>(
      chosen.options,
      [&](simulation::node& node, observations& seen) {
        seen.handles.erase(node.number());
        seen.open_rounds[node.number()] = 0;
        node.is_client() ? start_client(node, seen) : start_member(node, seen, chosen);
      },
      [&](simulation::cluster& c, observations& seen) {
        seen.nodes = &c;
        expect_both_forms(c, chosen.hosts_wallets);
        client_run run{c, seen};
        scenario(run);
        c.check(seen.broken, seen.broken.empty());
      });
}

void with_clients(const std::function<void(client_run&)>& scenario, const run_settings& chosen) {
  (void)run_program(chosen, [&](client_run& run) {
    run.expect_recovery();
    run.c.run_for(duration::seconds(3));
    scenario(run);
  });
}

}  // namespace support::clients
