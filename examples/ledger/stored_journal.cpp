#include "ledger/stored_journal.hpp"

#include <utility>

#include "casty/actor.hpp"

#include "ledger/cluster/stored_cluster.hpp"
#include "ledger/failure_note.hpp"
#include "ledger/journal/node_files.hpp"
#include "ledger/waiting.hpp"

namespace ledger {

namespace {

constexpr casty::duration check_again_after = casty::duration::seconds(1);

// A journal that has all events in one order.
class single_journal final : public stored_journal {
 public:
  single_journal(const journal_place& place, signals& stopped)
      : stopped_(stopped),
        journal_(find_journal(place)),
        system_({.name = "ledger",
                 .workers = 1,
                 .log = casty::log_level::error,
                 .log_to = failure_.log_hook()}),
        log_(system_.spawn(input_log(journal_), "input")) {}

  [[nodiscard]] input_progress read_progress() override {
    return answer_of(system_.ask<GetProgress>(log_));
  }
  [[nodiscard]] std::string batch_id(std::uint64_t batch) override {
    return answer_of(system_.ask<GetBatchId>(log_, batch));
  }
  void add_to(const std::shared_ptr<audit>& result, std::uint64_t last_batch) override {
    const auto reached = system_.spawn(milestone());
    system_.spawn(go_through(journal_, result, last_batch, reached));
    while (!system_.ask<WhenReached>(reached, last_batch).within(check_again_after).wait()) {
      failure_.check();
      stopped_.check();
    }
  }
  [[nodiscard]] std::vector<statement_row> statement_of(const std::string& account) override {
    return answer_of(system_.ask<GetStatement>(system_.spawn(statement(account, journal_))));
  }

 private:
  template <class Reply>
  Reply answer_of(casty::future<Reply> asked) {
    return ledger::answer_of(system_, failure_, std::move(asked), [this] { stopped_.check(); });
  }

  signals& stopped_;
  casty::journal journal_;
  failure_note failure_;
  casty::actor_system system_;
  casty::actor_ref<InputLog> log_;
};

}  // namespace

std::unique_ptr<stored_journal> open_stored_journal(const journal_place& place, signals& stopped) {
  if (place.kind == journal_kind::sqlite && nodes_in(place.where) != 0) {
    return open_stored_cluster(place.where, stopped);
  }
  return std::make_unique<single_journal>(place, stopped);
}

}  // namespace ledger
