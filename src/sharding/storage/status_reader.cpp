#include "sharding/storage/status_reader.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <exception>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "persistence/current_failure.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/paused_work.hpp"
#include "sharding/storage/prefix_check.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/taken_by.hpp"

namespace casty::sharding {

namespace {

constexpr duration status_interval = duration::seconds(1);
constexpr duration opening_interval = duration::milliseconds(50);  // no operator is needed
constexpr unsigned polled_limits =
    storage_limit::closed | storage_limit::frozen | storage_limit::paused;

struct status_due {};
struct requests_due {};
struct status_messages : protocol<status_request, status_due, requests_due> {};

// Handles one message at a time, so an older status never replaces a newer one.
class status_reader {
 public:
  status_reader(const actor_context<status_messages>& ctx, std::shared_ptr<type_storage> type)
      : ctx_(ctx), self_(detail::ref_access::get(ctx.self()).actor), type_(std::move(type)) {}

  void take(status_request&& request) {
    if (requests_.empty()) {
      ctx_.self().tell(requests_due{});
    }
    requests_.push_back(std::move(request));
  }

  // The requests in the mailbox share a round of reads. No entity waits for unused streams.
  task<behavior<status_messages>> serve() {
    const std::vector<status_request> requests = std::exchange(requests_, {});
    const auto is_for_all = [](const status_request& each) { return each.token == nullptr; };
    std::vector<token_ptr> tokens;
    if (std::ranges::any_of(requests, is_for_all)) {
      tokens = type_->tokens();
    } else if (!type_->layout().has_streams()) {
      tokens = tokens_with(storage_limit::unread);
    }
    for (const status_request& each : requests) {
      if (!is_for_all(each) && access_of(*each.token).has(storage_limit::unread)) {
        tokens.push_back(each.token);
      }
    }
    const journal_status failure = co_await read(std::move(tokens));
    for (const status_request& each : requests) {
      const bool is_read = !is_for_all(each) && !access_of(*each.token).has(storage_limit::unread);
      each.reply_to.tell(is_read ? journal_status() : failure);
    }
    co_return behaviors::same;
  }

  task<behavior<status_messages>> review() {
    auto reading = read(tokens_with(polled_limits));
    (void)co_await reading;
    co_return behaviors::same;
  }

 private:
  [[nodiscard]] std::vector<token_ptr> tokens_with(unsigned limits) const {
    std::vector<token_ptr> tokens = type_->tokens();
    std::erase_if(tokens, [&](const token_ptr& each) { return !access_of(*each).has(limits); });
    return tokens;
  }

  // Returns the last failure.
  task<journal_status> read(std::vector<token_ptr> tokens) {
    std::map<std::uint32_t, std::vector<const shard_access*>> parts;
    for (const token_ptr& each : tokens) {
      if (access_of(*each).store() != nullptr) {
        parts[access_of(*each).part()].push_back(&access_of(*each));
      }
    }
    std::deque<pending<event_page>> loads;
    for (const auto& each : parts) {
      loads.push_back(begin_load(self_, *each.second.front()->store(),
                                 type_->layout().status_entity(each.first), 0,
                                 detail::events_a_page));
    }
    journal_status failure;
    for (const auto& each : parts) {
      try {
        auto reading = status_of(each.second.front(), std::move(loads.front()));
        const part_status status = co_await reading;
        for (const shard_access* const access : each.second) {
          access->apply(status);
        }
      } catch (const std::exception&) {
        failure = detail::current_failure();
      }
      loads.pop_front();
    }
    if (!released_.empty()) {
      type_->services().imports->add(type_->layout().type,
                                     {type_->layout().parts, std::exchange(released_, {})});
    }
    report();
    co_return failure;
  }

  // A stream that continues after an accepted loss may have lost its status, too.
  task<part_status> status_of(const shard_access* access, pending<event_page> first) {
    const std::string entity = type_->layout().status_entity(access->part());
    auto loading = load_last(self_, *access->store(), entity, std::move(first));
    const event_page page = co_await loading;
    part_status status = page.events.empty() ? part_status() : status_in_event(page.events.back());
    if (type_->awaits_import() && status.is_released) {
      cluster::set_shard_bit(released_, access->part());
    } else if (type_->awaits_import() && !type_->services().awaits_import() &&
               !status.is_importing) {
      co_await release(access, &status, page.last);
    }
    if (!status.is_released && type_->awaits_import()) {
      auto checking =
          reply_of_journal(begin_snapshot_load(self_, *access->store(), detail::loss_mark));
      const snapshot_result mark = co_await checking;
      status.is_released = mark.newest.has_value();
    }
    if (type_->checks_prefix_in_streams()) {
      auto checking = check_prefix_in_stream(self_, *access->store(), type_->layout().type,
                                             type_->layout().name_prefix.value_or(""));
      std::string refusal = co_await checking;
      access->set_refusal(std::move(refusal));
    }
    co_return status;
  }

  // The type was added after the import. The release is stored, because the imported types may be
  // absent at a later start. If the write fails, the next review tries again.
  task<void> release(const shard_access* access, part_status* status, std::uint64_t last) {
    part_status released = *status;
    released.is_released = true;
    auto storing = detail::ask_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
      (*access->store())
          ->persist(type_->layout().status_entity(access->part()), last, {stored_status(released)},
                    std::move(done));
    });
    const result<journal_status> reply = co_await storing;
    status->is_released = reply && !reply->failed();
  }

  void report() {
    report_pause(*type_);
    std::string closure;
    std::optional<duration> interval;
    for (const token_ptr& each : tokens_with(polled_limits)) {
      const std::string reason = access_of(*each).closure();
      const bool is_opening = reason.empty() && access_of(*each).has(storage_limit::closed);
      interval = is_opening ? opening_interval : interval.value_or(status_interval);
      closure = closure.empty() ? reason : closure;
    }
    if (interval) {
      ctx_.timers().once("status", status_due{}, *interval);
    }
    if (std::exchange(closure_, closure) == closure) {
      return;
    }
    if (!closure.empty()) {
      ctx_.log().warning("messages to entities wait",
                         {{"type", type_->layout().type}, {"reason", closure}});
    }
    type_->shards().report_closure(std::move(closure));
  }

  actor_context<status_messages> ctx_;
  detail::cell* self_;
  std::shared_ptr<type_storage> type_;
  std::vector<status_request> requests_;
  std::string closure_;
  cluster::shard_bits released_;  // the parts of this round of reads
};

}  // namespace

detail::actor_handle spawn_status_reader(actor_system& system, std::shared_ptr<type_storage> type) {
  using context = actor_context<status_messages>;
  auto start = [type = std::move(type)](context& ctx) {
    const auto reader = std::make_shared<status_reader>(ctx, type);
    return behaviors::receive<status_messages>(
        taken_by<status_request>(reader),
        [reader](context& /*ctx*/, requests_due /*due*/) { return reader->serve(); },
        [reader](context& /*ctx*/, status_due /*due*/) { return reader->review(); });
  };
  return detail::spawn_own(detail::services_of(system),
                           behaviors::setup<status_messages>(std::move(start)), {},
                           {.home = detail::own_home::beside_network});
}

}  // namespace casty::sharding
