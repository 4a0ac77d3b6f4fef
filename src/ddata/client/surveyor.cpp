#include "ddata/client/surveyor.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/sharding/detail/shard_region.hpp"
#include "core/retry_schedule.hpp"
#include "ddata/client/listing.hpp"
#include "ddata/client/survey.hpp"
#include "ddata/shard/data_metrics.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/entity_places.hpp"

namespace casty::ddata {

namespace {

// A request may be lost without a failed ask, so a listing repeats it after this time.
constexpr duration list_ask_timeout = duration::seconds(3);
constexpr duration list_retry_delay = duration::milliseconds(100);
constexpr duration survey_timeout = duration::seconds(5);
constexpr duration start_interval = duration::seconds(5);
constexpr duration checkpoint_timeout = duration::seconds(25);

using reply_handler = std::function<void(const result<data_replies>&)>;

struct shard_replied {
  reply_handler handle;
  result<data_replies> replies;
};
struct retries_due {};
struct starts_due {};
struct surveyor_inputs : protocol<survey_request, shard_replied, retries_due, starts_due> {};

class surveyor {
 public:
  surveyor(const actor_context<surveyor_inputs>& ctx, client_settings settings)
      : ctx_(ctx), settings_(std::move(settings)) {
    ctx_.timers().once("starts", starts_due{}, start_interval);
  }

  void receive(const survey_request& request) {
    if (request.ordered) {
      pass_on(request);
      return;
    }
    if (request.page == nullptr) {
      begin_survey(request.described);
      return;
    }
    const detail::retry_schedule retries({list_retry_delay}, now() + structure_options().timeout);
    for (std::uint32_t shard = 0; shard < num_shards(); ++shard) {
      request_part({request.page, shard, retries});
    }
  }

  static void receive(const shard_replied& ended) { ended.handle(ended.replies); }

  void receive(retries_due /*due*/) {
    for (const page_part& each : std::exchange(retries_, {})) {
      request_part(each);
    }
  }

  // A poll also finds a shard that has dropped its state after a failed write.
  void receive(starts_due /*due*/) {
    ctx_.timers().once("starts", starts_due{}, start_interval);
    const auto view = settings_.services->sessions.view();
    const auto self = view->members.find(view->self);
    if (self == view->members.end() || view->is_leaving ||
        !settings_.services->shards.has_lease()) {
      return;
    }
    const std::vector<std::string> owners = sharding::owners_of(settings_.services->shards, type());
    const std::vector<bool> started = settings_.metrics->started(owners.size());
    for (std::uint32_t shard = 0; shard < owners.size(); ++shard) {
      if (owners[shard] == self->second && !started[shard] && starting_.insert(shard).second) {
        ask(shard, request_kind::list, {.rows_max = 0}, duration::seconds(60),
            [this, shard](const result<data_replies>& /*replies*/) { starting_.erase(shard); });
      }
    }
  }

 private:
  struct page_part {
    std::shared_ptr<listing> page;
    std::uint32_t shard;
    detail::retry_schedule retries;
    bool cannot_start = false;
  };

  [[nodiscard]] duration now() const { return detail::services_of(ctx_.system())->now(); }
  [[nodiscard]] const std::string& type() const { return settings_.port->settings().type; }
  [[nodiscard]] std::uint32_t num_shards() const { return settings_.port->settings().num_shards; }

  // These requests belong to no session.
  void ask(std::uint32_t shard, request_kind kind, const list_range& range, duration timeout,
           reply_handler handle) {
    constexpr std::uint64_t unused = 0;
    ctx_.pipe_to_self(
        ctx_.ask<data_request>(settings_.entity_of(shard), kind, unused, unused, range.rows_max,
                               unused, unused, std::string(range.after_id))
            .within(timeout),
        [handle = std::move(handle)](result<data_replies> replies) {
          return shard_replied{handle, std::move(replies)};
        });
  }

  void request_part(const page_part& part) {
    open_reply& reply = part.page->reply();
    const duration left = part.retries.time_left(now());
    if (settings_.services->sessions.view()->has_left) {
      reply.fail(errc::unavailable, "this node has left its cluster");
    } else if (left <= duration()) {
      reply.fail(errc::timeout, obstacle_of(part));
    } else if (!reply.is_abandoned()) {
      ask(part.shard, request_kind::list, part.page->range(), std::min(left, list_ask_timeout),
          [this, part](const result<data_replies>& replies) { receive_part(part, replies); });
    }
  }

  // It also repeats an ask with a lasting failure, because the shard may move to another node.
  void receive_part(page_part part, const result<data_replies>& replies) {
    if (replies) {
      part.page->add(part.shard, *replies);
      return;
    }
    if (retries_.empty()) {
      ctx_.timers().once("retries", retries_due{}, part.retries.next_pause());
    }
    part.cannot_start |= replies.error() == errc::start_failed;
    retries_.push_back(std::move(part));
  }

  [[nodiscard]] std::string obstacle_of(const page_part& part) const {
    const detail::receiver_text owner =
        detail::description_of_receiver((*settings_.shard_actors)[part.shard]);
    return !owner.obstacle.empty()
               ? owner.obstacle
               : "shard " + std::to_string(part.shard) + " of " + owner.place +
                     (part.cannot_start ? " cannot start; the log of its node has the reason"
                                        : " has not replied");
  }

  void pass_on(const survey_request& request) {
    struct open_order {
      std::uint32_t missing;
      std::function<void(const journal_status&)> done;
      journal_status status = {};
    };
    const auto open = std::make_shared<open_order>(open_order{num_shards(), request.ordered});
    const std::vector<std::string>& names = request.order.names;
    std::string removals;
    for (std::size_t at = 1; at < names.size(); ++at) {
      append(removals,
             {.code = code_of(op_code::remove_entity), .key = names.front(), .value = names[at]});
    }
    const bool drops_history = request.order.drops_history;
    for (std::uint32_t shard = 0; shard < num_shards(); ++shard) {
      ask(shard, drops_history ? request_kind::drop_history : request_kind::end_subscriptions,
          {removals}, drops_history ? checkpoint_timeout : list_ask_timeout,
          [open, shard](const result<data_replies>& replies) {
            if (!replies || replies->refusal != 0) {
              open->status = {errc::unavailable, "shard " + std::to_string(shard) + ": " +
                                                     (replies ? replies->bytes : "no reply")};
            }
            if (--open->missing == 0) {
              open->done(open->status);
            }
          });
    }
  }

  void begin_survey(const client_port::survey_handler& done) {
    const auto merged = std::make_shared<survey>(type(), num_shards());
    for (std::uint32_t shard = 0; shard < num_shards(); ++shard) {
      for (const request_kind kind : {request_kind::survey, request_kind::list}) {
        ask(shard, kind, survey::first_queues, survey_timeout,
            [this, merged, done, shard, kind](const result<data_replies>& replies) {
              merged->add(shard, kind, replies ? *replies : data_replies());
              if (merged->is_complete()) {
                done(merged->json(*settings_.services->sessions.view()));
              }
            });
      }
    }
  }

  actor_context<surveyor_inputs> ctx_;
  client_settings settings_;
  std::vector<page_part> retries_;
  std::set<std::uint32_t> starting_;
};

template <class... Messages>
behavior<surveyor_inputs> surveyor_behavior(const std::shared_ptr<surveyor>& self,
                                            protocol<Messages...> /*inputs*/) {
  return behaviors::receive<surveyor_inputs>([self](Messages&& message) {
    self->receive(message);
    return behaviors::same;
  }...);
}

}  // namespace

void spawn_surveyor(actor_system& system, const client_settings& settings) {
  auto start = [settings](actor_context<surveyor_inputs>& ctx) {
    return surveyor_behavior(std::make_shared<surveyor>(ctx, settings), surveyor_inputs{});
  };
  settings.port->connect_surveyor(detail::ref_access::make<surveyor_inputs>(detail::spawn_own(
      detail::services_of(system), behaviors::setup<surveyor_inputs>(std::move(start)),
      "_list:" + settings.port->settings().type, {.home = detail::own_home::beside_network})));
}

}  // namespace casty::ddata
