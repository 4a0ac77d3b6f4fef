#include "support/workload_load.hpp"

#include <string>
#include <utility>

namespace support::workload {

namespace {

std::int64_t random_delay_ms(world& run) { return run.one_of({0, 10, 900, 3000, 7000, 20'000}); }

std::string random_person(world& run) { return "p" + std::to_string(run.below(4)); }

}  // namespace

void random_load::act(bool is_burst) {
  world& run = *run_;
  simulation::node& node = (*c_)[static_cast<unsigned>(run.below(members + 1))];
  if (!node.is_up() || node.is_paused()) {
    return;
  }
  node_refs& own = run.nodes[node.number()];
  if (own.types.size() < 3 || !own.bank || !own.data) {
    if (!std::exchange(own.is_opening, true)) {
      open_client(run, node);
    }
    return;
  }
  if (!std::exchange(own.is_listening, true)) {
    start_listener(run, node);
  }
  if (run.chance(30)) {
    run.hosted.act(node.system());
  }
  const std::int64_t id = ++run.last_id;
  const std::int64_t drawn = run.below(100);
  if (drawn < 65) {
    send_command(node, draw_command(id, is_burst));
  } else if (drawn < 68) {
    const std::string person = random_person(run);
    own.types.at('p')[person].erase().then(run.record(run.erasures, id, {.from = person}));
  } else if (drawn < 90) {
    use_data(own, id);
  } else if (drawn < 98) {
    work_on_jobs(own);
  } else {
    start_reader(run, node, "a" + std::to_string(run.below(5)));
  }
}

Fact random_load::draw_command(std::int64_t id, bool is_burst) {
  world& run = *run_;
  Fact fact{.id = id,
            .from = is_burst ? run.one_of<std::string>({"a0", "a1"}) : run.one_in(holders),
            .key = std::to_string(run.below(3)),
            .delay_ms = random_delay_ms(run),
            .awaits = run.chance(15)};
  if (run.ends_entities && run.chance(10)) {
    fact.then = run.one_of({ending::stop, ending::restart, ending::passivate});
  }
  const std::int64_t drawn = run.below(65);
  if (drawn < 35) {
    fact.does = kind::send;
    fact.to = run.one_in(holders);
    fact.cents = 1 + run.below(40);
    fact.via = run.chance(40) ? "o" + std::to_string(run.below(ids_of_a_type)) : "";
  } else if (drawn < 50) {
    fact.does = kind::arm;
    fact.interval_ms = run.chance(25) ? run.one_of({1000, 6000}) : 0;
    fact.from = run.chance(30) ? random_person(run) : fact.from;
  } else if (drawn < 53) {
    fact.does = kind::cancel;
  } else if (drawn < 61) {
    fact.does = kind::note;
    fact.from = run.chance(70) ? random_person(run) : fact.from;
  } else {
    fact.does = drawn == 61 ? kind::shut : kind::gated;
    fact.from = "a2";
  }
  return fact;
}

void random_load::send_command(simulation::node& node, const Fact& fact) {
  const node_refs& own = run_->nodes[node.number()];
  const auto done = run_->record(run_->commands, fact.id, fact);
  if (fact.from == "bank") {
    node.system().ask<Command>(own.bank.value(), fact).then(done);
    return;
  }
  const auto to = own.types.at(fact.from[0])[fact.from];
  if (fact.does == kind::note) {
    node.system().ask<Plain>(to.exactly_once(), fact).then(done);
  } else if (run_->chance(70)) {
    node.system().ask<Command>(to.exactly_once(), fact).then(done);
  } else {
    node.system().ask<Command>(to, fact).then(done);
  }
}

template <class Begin>
void random_load::feed(bool& is_open, calls& list, std::int64_t id, const Begin& begin) {
  if (!std::exchange(is_open, true)) {
    ++run_->open_calls;
    begin().then([this, &is_open, done = run_->record(list, id)](const auto& reply) {
      done(reply);
      is_open = false;
      --run_->open_calls;
    });
  }
}

// The entries with odd ids expire during the run.
void random_load::use_data(const node_refs& own, std::int64_t id) {
  world& run = *run_;
  const casty::distributed_data& data = own.data.value();
  const duration delay = duration::milliseconds(10 + random_delay_ms(run));
  const std::int64_t drawn = run.below(22);
  if (drawn < 10) {
    feed(is_publishing_, run.publications, id,
         [&] { return data.topic<News>("news").publish(News{id}); });
  } else if (drawn < 15) {
    feed(is_putting_, run.puts, id,
         [&] { return data.map<int, std::int64_t>("watched").put(0, id, delay); });
  } else if (drawn < 18) {
    data.map<std::int64_t, std::int64_t>("expiring")
        .put(id, 0, id % 2 == 1 ? delay : duration::seconds(3'600'000))
        .then(run.record(run.entries, id));
  } else {
    own.jobs().enqueue(id, {.delay = delay}).then(run.record(run.jobs, id));
  }
}

void random_load::work_on_jobs(const node_refs& own) {
  world& run = *run_;
  for (casty::reservation<std::int64_t>& job : std::exchange(reserved_, {})) {
    const std::int64_t id = job.value();
    if (run.chance(70)) {
      run.worked_jobs.insert(id);
      run.acks.contains(id) ? (void)job.ack() : job.ack().then(run.record(run.acks, id));
    } else if (run.chance(50)) {
      (void)job.nack(duration::seconds(1));
    }
  }
  own.jobs().reserve(duration::seconds(1)).then([this, began = run.ticks](auto reply) {
    if (reply && *reply) {
      const auto ack = run_->acks.find((*reply)->value());
      run_->expect(ack == run_->acks.end() || !ack->second.is_accepted || ack->second.ended > began,
                   "a job does not return after its ack");
      reserved_.push_back(std::move(**reply));
    }
  });
}

void random_load::run_for(std::int64_t span_ms) {
  const duration end = c_->now() + duration::milliseconds(span_ms);
  while (c_->now() < end) {
    act();
    for (int left = run_->chance(4) ? 12 : 0; left > 0; --left) {
      act(true);
    }
    c_->run_for(duration::milliseconds(run_->below(300)));
  }
  for (int left = 6; left > 0; --left) {
    act();
  }
  c_->run_for(duration::nanoseconds(run_->below(15'000'000)));
}

}  // namespace support::workload
