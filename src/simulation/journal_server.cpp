#include "simulation/journal_server.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "persistence/fenced_snapshots.hpp"

namespace casty::simulation {

namespace {

constexpr duration call_step_max = duration::milliseconds(1);
constexpr duration slow_call_step_max = duration::milliseconds(100);

// The `reply_to` of a call. It must not outlive the actor system of its process.
class journal_caller {
 public:
  virtual ~journal_caller() = default;
  virtual void refuse(const journal_status& status) const = 0;
};

template <class Reply>
struct journal_caller_of final : journal_caller {
  explicit journal_caller_of(reply_to<Reply> to) : done(std::move(to)) {}
  void refuse(const journal_status& status) const override {
    done.tell(casty::detail::refusal<Reply>(status));
  }

  reply_to<Reply> done;
};

}  // namespace

struct journal_server::call {
  // Replies to the caller, unless the caller is null.
  std::function<void(const journal_caller* caller)> execute;
  std::unique_ptr<journal_caller> caller;
  bool has_reached_server = false;  // the server was up when the call left its process
};

struct journal_server::connection {
  process_number process = nobody;
  bool has_ended = false;
  std::deque<call> unsent;
  std::deque<call> sent;
  duration last_departure;
  duration last_arrival;
};

class journal_server::client final : public event_journal, public casty::detail::fenced_snapshots {
 public:
  client(journal_server& server, journal stored, std::shared_ptr<connection> link)
      : server_(server), stored_(std::move(stored)), link_(std::move(link)) {}

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    ask(std::move(done), &event_journal::persist, std::string(entity), previous, std::move(events));
  }
  void admit(const journal_writer& writer, reply_to<journal_status> done) override {
    ask(std::move(done), &event_journal::admit, writer);
  }
  void persist_as(const journal_writer& writer, std::string_view entity, std::uint64_t previous,
                  std::vector<stored_value> events, reply_to<journal_status> done) override {
    ask(std::move(done), &event_journal::persist_as, writer, std::string(entity), previous,
        std::move(events));
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    ask(std::move(done), &event_journal::load, std::string(entity), previous, count_max);
  }
  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    ask(std::move(done), &event_journal::save_snapshot, std::string(entity), std::move(snapshot),
        keep);
  }
  void save_snapshot_as(const journal_writer& writer, std::string_view entity,
                        stored_snapshot snapshot, std::uint32_t keep,
                        reply_to<journal_status> done) override {
    const auto save = [](event_journal& stored, const auto&... arguments) {
      dynamic_cast<fenced_snapshots&>(stored).save_snapshot_as(arguments...);
    };
    ask(std::move(done), save, writer, std::string(entity), std::move(snapshot), keep);
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    ask(std::move(done), &event_journal::load_snapshot, std::string(entity));
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    ask(std::move(done), &event_journal::delete_to, std::string(entity), sequence);
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    ask(std::move(done), &event_journal::entities, std::string(previous), count_max);
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    ask(std::move(done), &event_journal::read, previous, count_max);
  }

 private:
  template <class Reply, class Function, class... Arguments>
  void ask(reply_to<Reply> done, Function function, Arguments... arguments) {
    if (link_->has_ended) {
      return;
    }
    call request;
    request.execute = [stored = stored_, function,
                       ... kept = std::move(arguments)](const journal_caller* caller) {
      const auto* const typed = static_cast<const journal_caller_of<Reply>*>(caller);
      std::invoke(function, *stored, kept...,
                  typed == nullptr ? reply_to<Reply>(ignored) : typed->done);
    };
    request.caller = std::make_unique<journal_caller_of<Reply>>(std::move(done));
    server_.send(link_, std::move(request));
  }

  journal_server& server_;
  journal stored_;
  std::shared_ptr<connection> link_;
};

journal journal_server::open(std::string_view name, process_number process) {
  auto found = journals_.find(name);
  if (found == journals_.end()) {
    found = journals_.emplace(std::string(name), in_memory_journal()).first;
  }
  std::shared_ptr<connection>& link = connections_[process];
  if (link == nullptr) {
    link = std::make_shared<connection>();
    link->process = process;
  }
  return {std::make_shared<client>(*this, found->second, link)};
}

void journal_server::end_process(process_number process) {
  const auto ended = connections_.extract(process);
  if (ended.empty()) {
    return;
  }
  connection& link = *ended.mapped();
  link.has_ended = true;
  link.unsent.clear();
  for (call& each : link.sent) {
    each.caller.reset();
  }
}

void journal_server::send(const std::shared_ptr<connection>& link, call request) {
  link->unsent.push_back(std::move(request));
  link->last_departure = std::max(link->last_departure, world_.now() + step_time());
  world_.at(link->last_departure, [this, link] { depart(link); }, link->process);
}

void journal_server::depart(const std::shared_ptr<connection>& link) {
  link->sent.push_back(std::move(link->unsent.front()));
  link->unsent.pop_front();
  link->sent.back().has_reached_server = state_ != database_state::down;
  link->last_arrival = std::max(link->last_arrival, world_.now() + step_time());
  world_.at(link->last_arrival, [this, link] { arrive(*link); });
}

void journal_server::arrive(connection& link) {
  const call request = std::move(link.sent.front());
  link.sent.pop_front();
  if (request.has_reached_server && state_ != database_state::down) {
    request.execute(request.caller.get());
  } else {
    if (request.has_reached_server && world_.below(2) == 0) {
      request.execute(nullptr);
    }
    if (request.caller != nullptr) {
      request.caller->refuse({errc::unavailable, "the simulated database is down"});
    }
  }
  world_.wake(link.process);
}

duration journal_server::step_time() {
  return world_.below(state_ == database_state::slow ? slow_call_step_max : call_step_max);
}

}  // namespace casty::simulation
