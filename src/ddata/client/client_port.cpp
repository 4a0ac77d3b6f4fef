#include "ddata/client/client_port.hpp"

#include <string_view>

#include "cluster/services/node_services.hpp"
#include "ddata/conversion.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty::ddata {

namespace {

constexpr std::array<std::string_view, 34> call_names{
    " increment",    " decrement",   " get",
    " put",          " add",         " contains",
    " erase",        " remove",      " compare_and_set",
    " size",         " pages",       " destroy",
    " enqueue",      " peek",        " dequeue",
    " reserve",      " ack",         " nack",
    " acquire",      " try_acquire", " hold",
    " try_hold",     " release",     " expire",
    " extend",       " fail",        " fail_first",
    " retry_failed", " publish",     " subscribe",
    " unsubscribe",  " watch",       " unwatch",
    " arrive"};
static_assert(call_names.size() == code_of(data_call::arrive) + 1);

}  // namespace

// The id of a member is the index of its admission.
std::uint64_t last_loss(const cluster::copy_view* copies, std::uint32_t shard) noexcept {
  if (copies == nullptr || shard >= copies->shards.size()) {
    return 0;
  }
  const std::uint64_t index = copies->shards[shard].copies.lost_at;
  return index > copies->self ? index : 0;
}

bool client_port::is_valid(const grant_basis& basis, std::uint32_t shard) {
  const std::lock_guard lock(mutex_);
  return !is_closed_ &&
         last_loss(services_->copies.view_of(settings_.type).get(), shard) <= basis.loss &&
         services_->sessions.grant_period() == basis.period;
}

detail::ask_state* client_port::open_future(operation& made, data_call function,
                                            const detail::data_reply& reply,
                                            duration shown_timeout) const {
  const structure& target = *made.target;
  detail::ask_state* const ask = detail::open_future(*settings_.home, reply, duration::max());
  calls_[code_of(function)].fetch_add(1, std::memory_order_relaxed);
  ask->head.tag = detail::pack_timeout(shown_timeout);
  std::array<char, detail::lookup_target_bytes / 2> text;
  std::size_t size = call_names[code_of(function)].copy(text.data(), text.size());
  size += target.subject.copy(text.data() + size, text.size() - size);
  detail::describe_request(ask, {text.data(), size});
  made.reply = open_reply(ask);
  if (detail::current_trace.is_active()) [[unlikely]] {
    made.reply.begin_span(std::string(name_of(target.kind())).append(call_names[code_of(function)]),
                          std::string_view(target.id).substr(1));
  }
  return ask;
}

void client_port::add_metrics(detail::metric_list& to) {
  for (std::size_t at = 0; at < calls_.size(); ++at) {
    if (const std::uint64_t count = calls_[at]; count != 0) {
      to.add({"data_operations_total", "Operations on distributed data that this node has begun."},
             {{"data", settings_.type}, {"operation", std::string(call_names[at].substr(1))}},
             count);
    }
  }
  to.add({"data_operations_open", "Operations on distributed data that wait for their results."},
         {{"data", settings_.type}}, budget_.operations());
}

bool client_port::charge(operation& added, std::uint32_t shard) noexcept {
  open_reply& reply = added.reply;
  if (!reply.charge(budget_.of(shard), added.bytes.size())) {
    reply.fail(errc::mailbox_full,
               "65,536 operations or 64 MiB are open on this node; wait for some of them");
  }
  return reply.is_open();
}

void client_port::notify(std::unique_lock<std::mutex>& lock) {
  if (!std::exchange(is_notified_, true) && client_) {
    lock.unlock();
    const detail::trace_switch untraced;  // the client works for all callers
    client_->tell(client_wakeup{});
  }
}

// Entities handle messages until their hand-off, so actors may continue while the port is closing.
void client_port::submit(submission& added) {
  std::unique_lock lock(mutex_);
  if (phase_.load(std::memory_order_relaxed) == cluster::data_phase::closing) [[unlikely]] {
    if (!detail::worker::is_worker_thread() &&
        (added.claim == nullptr || added.claim->wanted == claim_request::action::begin)) {
      return;
    }
    added.content.is_late = true;
  }
  if (!is_closed_) {
    submitted_.push_back(std::move(added));
    notify(lock);
  }
}

void client_port::request_survey(survey_request request) {
  std::unique_lock lock(mutex_);
  if (!is_closed_ && surveyor_) {
    lock.unlock();
    const detail::trace_switch untraced;
    surveyor_->tell(std::move(request));
  }
}

cluster::converted_data client_port::convert(const std::vector<cluster::archived_shard>& shards,
                                             const cluster::entity_renamer& rename) const {
  cluster::converted_data converted =
      convert_shards(shards, settings_.entity_prefix, settings_.num_shards, rename);
  if (settings_.layout) {
    converted.entities.push_back({.name = settings_.entity_prefix, .events = {*settings_.layout}});
  }
  return converted;
}

void client_port::begin_phase(cluster::data_phase next) {
  std::unique_lock lock(mutex_);
  if (!is_closed_) {
    phase_ = next;
    notify(lock);
  }
}

void client_port::wake() {
  std::unique_lock lock(mutex_);
  notify(lock);
}

cluster::data_phase client_port::take(std::vector<submission>& submitted) {
  const std::lock_guard lock(mutex_);
  is_notified_ = false;
  submitted.swap(submitted_);
  return phase_;
}

// The operations fail outside of the lock, because their callbacks may submit others.
void client_port::close() {
  std::vector<submission> submitted;
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  submitted.swap(submitted_);
}

}  // namespace casty::ddata
