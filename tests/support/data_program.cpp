#include "support/data_program.hpp"

#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace support::data {

// Each workload returns whether its operations have succeeded.

casty::task<bool> use_registers(user& self) {
  using enum register_request::verb;
  history& seen = self.seen;
  const auto cells = self.data.map<std::uint64_t, Cell>("cells");
  const std::uint64_t key = self.below(3);
  const auto cell = [&](std::uint64_t value) {
    return value == 0 ? std::nullopt
                      : std::optional(Cell{value, std::string(seen.program.padding, 'x')});
  };
  const duration start = seen.tick();
  auto reading = cells.get(key).outcome();
  const casty::result<std::optional<Cell>> read = co_await reading;
  if (!read) {
    co_return false;
  }
  const std::uint64_t value = read->value_or(Cell()).value;
  seen.registers.push_back({std::to_string(key), {get}, start, value, seen.tick()});

  const register_request change{std::array{put, erase, compare_and_set}.at(self.below(3)),
                                ++seen.last_value, value};
  const std::size_t at = seen.registers.size();
  seen.registers.push_back({std::to_string(key), change, seen.tick()});
  casty::future<bool> asked =
      change.function == put     ? cells.put(key, cell(change.value).value_or(Cell()))
      : change.function == erase ? cells.erase(key)
                                 : cells.compare_and_set(key, cell(value), cell(change.value));
  auto changing = asked.outcome();
  const casty::result<bool> changed = co_await changing;
  seen.registers[at].reply = number_of(changed);
  seen.registers[at].end = seen.tick();
  co_return changed.has_value();
}

namespace {

// Several large bursts are open at the same time, in batches of their own.
casty::task<bool> use_counter(user& self) {
  history& seen = self.seen;
  counter_history& counter = seen.counter;
  const casty::distributed_counter hits = self.data.counter("hits");
  const auto last = std::make_shared<std::int64_t>(counter.greatest);
  const std::uint64_t burst = self.below(4) == 0 ? 32 : 1;
  for (std::uint64_t left = burst * (1 + self.below(3)); left != 0; --left) {
    ++counter.sent;
    hits.increment().then([&seen, last](const casty::result<std::int64_t>& value) {
      if (value && !seen.may_lose_data) {
        seen.expect(seen.counter.acknowledged.insert(*value).second, "an increment is lost");
        seen.expect(*value > std::exchange(*last, *value), "increments are out of order");
        seen.counter.greatest = std::max(seen.counter.greatest, *value);
      }
    });
    if (left % burst == 1 % burst) {
      auto pause = self.ctx.sleep(self.up_to(4));
      co_await pause;
    }
  }
  const std::int64_t known = counter.greatest;
  auto reading = hits.get().outcome();
  const casty::result<std::int64_t> value = co_await reading;
  if (value && !seen.may_lose_data) {
    seen.expect(*value >= std::max(known, *last), "a read is outdated");
    counter.greatest = std::max(counter.greatest, *value);
  }
  co_return value.has_value();
}

casty::task<bool> watch_counter(user& self) {
  counter_history& counter = self.seen.counter;
  const std::int64_t known = counter.greatest;
  auto reading = self.data.counter("hits").get().outcome();
  const casty::result<std::int64_t> value = co_await reading;
  if (value && !self.seen.may_lose_data) {
    self.seen.expect(*value >= known, "a read is outdated");
    counter.greatest = std::max(counter.greatest, *value);
  }
  co_return value.has_value();
}

casty::task<void> keep_grant(user& self) {
  do {
    auto pause = self.ctx.sleep(self.up_to(200));
    co_await pause;
  } while (self.seen.keeps_grants);
}

casty::task<bool> use_permits(user& self, casty::distributed_semaphore handle,
                              std::uint32_t permits) {
  history& seen = self.seen;
  const std::string name(handle.name());
  permit_history& granted = seen.permits[name];
  const unsigned node = self.node.number();
  holder& own = granted.holders.emplace_back(holder{node, self.node.starts(), seen.pauses[node]});
  const std::uint64_t known = granted.tokens.empty() ? 0 : *granted.tokens.rbegin();
  handle.on_lost([&seen, &own] {
    own.is_holding = false;
    ++seen.lost_grants;
  });
  auto acquiring =
      handle.acquire(self.below(3) == 0 ? duration::max() : self.some_wait()).outcome();
  const casty::result<std::uint64_t> token = co_await acquiring;
  if (!token) {
    granted.holders.remove_if([&](const holder& each) { return &each == &own; });
    co_return false;
  }
  own.token = *token;
  own.is_holding = handle.token() != 0;
  ++granted.grants;
  seen.expect(granted.tokens.insert(*token).second && *token > known, "a token does not grow");
  seen.expect(seen.holders_of(name).size() <= permits, "a permit has two holders");
  auto keeping = keep_grant(self);
  co_await keeping;
  own.is_holding = false;
  handle.on_lost({});
  granted.holders.remove_if([&](const holder& each) { return &each == &own; });
  if (self.below(2) == 0) {  // otherwise the end of the handle releases
    auto releasing = handle.release().outcome();
    (void)co_await releasing;
  }
  co_return true;
}

casty::task<bool> use_lock(user& self) { return use_permits(self, self.data.lock("lock"), 1); }
casty::task<bool> use_semaphore(user& self) {
  return use_permits(self, self.data.semaphore("pool", pool_permits), pool_permits);
}

casty::task<bool> produce(user& self) {
  const std::uint64_t element = ++self.seen.last_value;
  auto enqueuing = self.data.queue<std::uint64_t>("jobs").enqueue(element).outcome();
  const casty::result<std::uint64_t> size = co_await enqueuing;
  if (size) {
    self.seen.queue.enqueued.insert(element);
  }
  co_return size.has_value();
}

casty::task<bool> consume(user& self) {
  queue_history& queue = self.seen.queue;
  const auto jobs = self.data.queue<std::uint64_t>("jobs");
  const duration wait = self.below(3) == 0 ? duration() : self.some_wait();
  if (self.below(3) == 0) {
    ++queue.open_dequeues;
    auto dequeuing = jobs.dequeue(wait).outcome();
    const casty::result<std::optional<std::uint64_t>> element = co_await dequeuing;
    queue.open_dequeues -= element ? 1U : 0U;
    if (const std::optional<std::uint64_t> taken = element.value_or(std::nullopt)) {
      note_taken(self.seen, *taken);
    }
    co_return element.has_value();
  }
  auto reserving = jobs.reserve(wait).outcome();
  auto reserved = co_await reserving;
  const bool has_reply = reserved.has_value();
  const auto job = std::move(reserved).value_or(std::nullopt);
  if (!job) {
    co_return has_reply;
  }
  const std::uint64_t element = job->value();
  auto acknowledge = [&job] { return job ? job->ack() : throw std::bad_optional_access(); };
  ++queue.reservations[self.node.number()];
  auto keeping = keep_grant(self);
  co_await keeping;
  --queue.reservations[self.node.number()];
  if (self.below(4) != 0) {  // otherwise the element returns
    const bool was_unknown = !queue.maybe_taken.insert(element).second;
    auto acknowledging = acknowledge().outcome();
    const casty::result<bool> is_removed = co_await acknowledging;
    if (is_removed && !was_unknown) {
      queue.maybe_taken.erase(element);
    }
    if (is_removed.value_or(false)) {
      note_taken(self.seen, element);
    }
  }
  co_return true;
}

casty::task<bool> use_barrier(user& self) {
  history& seen = self.seen;
  ++seen.open_arrivals;
  auto arriving = self.data.barrier("meeting").arrive(barrier_parties, self.up_to(1500)).outcome();
  const casty::result<casty::barrier_passed> passed = co_await arriving;
  const bool is_known = passed || passed.error() == casty::errc::timeout;
  seen.open_arrivals -= is_known ? 1U : 0U;
  seen.passed_arrivals += passed ? 1U : 0U;
  co_return is_known;
}

// Other elements come and go before the stable ones, while the pages are read.
casty::task<bool> use_pages(user& self) {
  if (!self.seen.program.has_pages || self.node.number() != 0) {
    co_return true;
  }
  const auto elements = listed_set(self.data);
  std::multiset<std::string> stable;
  for (casty::page_cursor cursor; !cursor.is_at_end();) {
    auto reading = elements.pages(cursor).outcome();
    casty::result<casty::data_page<std::string>> page = co_await reading;
    if (!page) {
      co_return false;
    }
    for (std::string& each : page->entries) {
      if (each.size() > 3) {
        stable.insert(std::move(each));
      }
    }
    cursor = page->next;
    const std::string other = std::to_string(self.below(volatile_elements));
    (void)(self.below(2) == 0 ? elements.add(other) : elements.remove(other));
  }
  self.seen.expect(stable.size() == stable_elements &&
                       std::set(stable.begin(), stable.end()).size() == stable_elements,
                   "a key is not on exactly one page");
  auto pause = self.ctx.sleep(duration::seconds(1));
  co_await pause;
  co_return true;
}

constexpr std::array workloads{&use_registers, &use_counter,   &watch_counter,
                               &use_lock,      &use_semaphore, &produce,
                               &consume,       &use_barrier,   &use_pages};
static_assert(workloads.size() == workload_count);

casty::task<casty::behavior<Round>> run_round(user self, unsigned workload) {
  const unsigned node = self.node.number();
  if (self.seen.has_load) {
    ++self.seen.open_rounds[node];
    auto running = workloads.at(workload)(self);
    if (co_await running) {
      self.seen.successes[node].insert(workload);
    }
    --self.seen.open_rounds[node];
  }
  self.ctx.timers().once("round", Round{}, self.up_to(800));
  co_return casty::behaviors::same;
}

}  // namespace

void note_taken(history& seen, std::uint64_t element) {
  seen.expect(seen.queue.taken.insert(element).second || seen.may_lose_data,
              "an element is taken twice");
}

casty::distributed_set<std::string> listed_set(const casty::distributed_data& data) {
  return data.set<std::string>("listed", {.shards = 1});
}

casty::distributed_data open_data(simulation::node& node, const data_settings& chosen) {
  casty::distributed_options options = chosen.options;
  if (chosen.store == data_settings::medium::files) {
    options.journal = node.journal("data.db");
  } else if (chosen.store == data_settings::medium::database) {
    options.journal = node.shared_journal("data");
    options.replication = {};
  }
  return node.system().distributed(options);
}

void start_program(simulation::node& node, history& seen) {
  const casty::distributed_data data = open_data(node, seen.program);
  seen.objects.insert_or_assign(node.number(), data);
  seen.open_rounds[node.number()] = 0;
  seen.queue.reservations[node.number()] = 0;
  for (unsigned workload = 0; workload < workloads.size(); ++workload) {
    node.system()
        .spawn(casty::behaviors::receive<Round>(
            [&node, &seen, data, workload](casty::actor_context<Round>& ctx, Round /*round*/) {
              return run_round({ctx, node, seen, data}, workload);
            }))
        .tell(Round{});
  }
}

}  // namespace support::data
