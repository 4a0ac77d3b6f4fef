/// @file
/// A caller makes random calls on one structure of distributed data, one at a time, and records
/// them for the models.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "cluster/services/node_services.hpp"
#include "support/data_history.hpp"
#include "support/data_models.hpp"

namespace support::data {

inline std::string name_of(const call& made) {
  constexpr std::array names{"get",        "contains",        "peek",    "size",    "increment",
                             "put",        "compare_and_set", "expire",  "erase",   "enqueue",
                             "fail_first", "retry_failed",    "destroy", "dequeue", "reserve",
                             "hold",       "arrive",          "ack",     "nack",    "fail",
                             "extend",     "release"};
  return std::string(made.is_for_failed ? "failed " : "") +
         names.at(static_cast<std::size_t>(made.function)) +
         (made.wait == duration() ? "" : " with a wait");
}

struct structure_history {
  std::string title;
  std::string name;
  model_limits limits = {};
  std::deque<call> calls = {};
};

struct call_history : history {
  std::deque<structure_history> structures;
  std::set<std::string> reached;
  bool has_only_reads = false;
  bool has_crashes = false;
  std::map<unsigned, duration> stops;                // the nodes that terminate now, and since when
  duration time_max = duration::milliseconds(1500);  // of lifetimes and delays
};

class caller : public std::enable_shared_from_this<caller> {
 public:
  struct place {
    simulation::node& node;
    call_history& seen;
    structure_history& subject;
    casty::distributed_data data;
  };

  explicit caller(place at)
      : at_(std::move(at)),
        sessions_(&casty::detail::cluster_services_of(at_.node.system()).sessions) {}
  caller(const caller&) = delete;
  caller& operator=(const caller&) = delete;
  virtual ~caller() = default;

  /// Begins the next call, unless one is open.
  void step() {
    if (is_calling_ || at_.seen.nodes == nullptr) {
      return;
    }
    if (probes_ != 0) {
      settle();
    } else if (grant_ != nullptr) {
      use_grant();
    } else if (at_.seen.has_load) {
      if (const call next = draw(); next.function <= verb::size || !at_.seen.has_only_reads) {
        begin(next);
      }
    }
  }

  /// Reads the whole structure from the thread of the test, after all other calls.
  virtual void audit() = 0;

 protected:
  [[nodiscard]] virtual call draw() = 0;
  /// Calls the handle, and passes the future to `record`.
  virtual void perform(call& made) = 0;
  /// A read that takes effect after the earlier calls. Structures of one name share their shard.
  virtual void probe() { await_probe(data().counter(name()).get()); }
  [[nodiscard]] virtual call draw_for_grant() { return {verb::release}; }
  virtual void drop_grant() {}
  [[nodiscard]] virtual bool is_held() const { return has_session(); }

  [[nodiscard]] const casty::distributed_data& data() const { return at_.data; }
  [[nodiscard]] const std::string& name() const { return at_.subject.name; }
  [[nodiscard]] const model_limits& limits() const { return at_.subject.limits; }
  [[nodiscard]] bool once_in(std::uint64_t times) const { return at_.node.random() % times == 0; }
  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) const {
    return std::data(values)[at_.node.random() % values.size()];
  }
  [[nodiscard]] duration up_to(duration bound) const {
    return duration::nanoseconds(static_cast<std::int64_t>(at_.node.random() / 2) % bound.count() +
                                 1);
  }
  /// Often about as long as a round trip, so that its end races with a grant.
  [[nodiscard]] duration some_wait() const {
    return up_to(duration::milliseconds(one_of({10, 50, 500})));
  }
  [[nodiscard]] duration some_time() const {
    return up_to(once_in(2) ? duration::milliseconds(200) : at_.seen.time_max);
  }
  [[nodiscard]] casty::structure_options options() const {
    casty::structure_options chosen;
    if (at_.seen.has_load && once_in(8)) {
      chosen.timeout = some_wait();
    }
    return chosen;
  }

  std::int64_t call_and_wait(const call& wanted) {
    const call& made = begin(wanted);
    at_.seen.nodes->eventually(
        "the last calls succeed", [&] { return made.result.has_value(); }, duration::seconds(15));
    return made.result.value_or(0);
  }
  void complete(call& made, std::int64_t result) {
    is_calling_ = false;
    made.result = result;
    made.during.to = now();
    made.given_up.reset();
    if (result == is_unreadable && made.is_claim()) {  // the element returns after the error
      made.given_up = {made.during.from};
      grant_ = &made;
      probes_ = 1;
    } else if (result != 0 && (made.function == verb::reserve || made.function == verb::hold)) {
      made.given_up = {made.during.from};
      grant_ = &made;
      period_ = sessions_->grant_period();
    } else if (made.function >= verb::ack && result == 0 && !has_session()) {
      made.is_refused = true;  // by the client, while the shard may still have the grant
      probes_ = 1;
    } else if (made.function >= verb::ack && made.function != verb::extend) {
      std::exchange(grant_, nullptr)->given_up.reset();
    }
  }

  /// Abandons some futures. That would not end the wait of a producer.
  template <class Reply, class Number>
  void record(call& made, casty::future<Reply> reply, Number number_in) {
    const bool may_abandon = at_.seen.has_load && once_in(8) &&
                             (made.function != verb::enqueue || made.wait == duration());
    if (may_abandon) {
      reply = std::move(reply).within(some_wait());
    }
    std::move(reply).then(
        [self = shared_from_this(), &made, number_in, may_abandon](casty::result<Reply> ended) {
          if (self->at_.seen.nodes != nullptr) {
            ended ? self->complete(made, number_in(*ended))
                  : self->fail(made, ended.exception(), may_abandon);
          }
        });
  }
  template <class Reply>
  void record(call& made, casty::future<Reply> reply) {
    record(made, std::move(reply), [](Reply number) { return static_cast<std::int64_t>(number); });
  }
  template <class Reply>
  void await_probe(casty::future<Reply> reply) {
    std::move(reply).then([self = shared_from_this()](const casty::result<Reply>& ended) {
      self->is_calling_ = false;
      if (ended && self->at_.seen.nodes != nullptr && --self->probes_ == 0) {
        self->end_doubt();
      }
    });
  }

 private:
  [[nodiscard]] duration now() const { return at_.seen.nodes->now(); }
  [[nodiscard]] bool has_session() const {
    return period_ != 0 && sessions_->grant_period() == period_;
  }

  call& begin(const call& wanted) {
    call& made = at_.subject.calls.emplace_back(wanted);
    made.id = std::ssize(at_.subject.calls);
    made.during = {now()};
    if (made.is_claim()) {
      made.given_up = made.during;
    }
    if (grant_ == nullptr) {
      period_ = sessions_->grant_period();
    }
    is_calling_ = true;
    perform(made);
    return made;
  }

  void use_grant() {
    if (is_held()) {
      grant_->given_up = {now()};
    } else {
      at_.seen.reached.insert("a grant is lost");
    }
    if (at_.seen.keeps_grants || once_in(3)) {
      return;
    }
    if (once_in(8)) {
      probes_ = 1;
      settle();
    } else {
      call next = draw_for_grant();
      next.argument = grant_->id;
      begin(next);
    }
  }

  void fail(call& made, const casty::error& failure, bool may_abandon) {
    using casty::errc;
    const std::string text = failure.what();
    const auto has = [&](const char* part) { return text.find(part) != std::string::npos; };
    is_calling_ = false;
    // The actors of a terminating node can begin calls until it has left. They take no elements.
    const auto stop = at_.seen.stops.find(at_.node.number());
    const bool is_cut_off =
        failure.code() == errc::unavailable || failure.code() == errc::system_terminated;
    const bool is_late =
        is_cut_off && stop != at_.seen.stops.end() && made.during.from >= stop->second;
    const bool takes_element = made.function == verb::dequeue || made.function == verb::reserve;
    if (failure.code() == errc::full) {
      complete(made, is_full);
    } else if (has("poison")) {
      complete(made, is_unreadable);
    } else if (has("others hold it") || has("not all parties have arrived")) {
      complete(made, 0);
    } else if (has("this node leaves its cluster") || (is_late && takes_element)) {
      made.is_refused = true;
      at_.seen.reached.insert("a stop ends a wait");
    } else {
      const bool is_overtaken =
          has("the queue was destroyed") || has("the grant has ended") || has("could not withdraw");
      at_.seen.expect(failure.code() == errc::timeout || is_overtaken ||
                          (is_cut_off && at_.seen.has_crashes) ||
                          (is_late && made.function != verb::ack),
                      text.c_str());
      at_.seen.reached.insert(may_abandon ? "abandoned" : std::string(to_string(failure.code())));
      doubtful_ = &made;
      grant_ = made.is_claim() ? &made : grant_;
      // Without a wait, an abandoned claim is only returned after its reply.
      probes_ = made.is_claim() && made.wait == duration() ? 2 : 1;
    }
  }

  void settle() {
    is_calling_ = true;
    drop_grant();
    probe();
  }

  // Only the calls of one session keep their order.
  void end_doubt() {
    call* const doubtful = std::exchange(doubtful_, nullptr);
    call* const grant = std::exchange(grant_, nullptr);
    if (doubtful != nullptr && has_session()) {
      doubtful->during.to = now();
    }
    if (grant != nullptr && grant->given_up && has_session()) {
      grant->given_up->to = now();
      grant->has_kept_session = true;
    }
  }

  place at_;
  casty::cluster::node_sessions* sessions_;
  std::uint64_t period_ = 0;  // of the grant, or else of the last call
  call* grant_ = nullptr;
  call* doubtful_ = nullptr;  // a call without a result
  unsigned probes_ = 0;       // after so many, the doubtful call and the grant have ended
  bool is_calling_ = false;
};

}  // namespace support::data
