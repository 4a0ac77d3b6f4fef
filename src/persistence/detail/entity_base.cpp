#include "casty/persistence/detail/entity_base.hpp"

#include <array>
#include <memory>
#include <string>
#include <utility>

#include "casty/persistence/command_context.hpp"
#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/detail/command_batch.hpp"
#include "persistence/detail/entity_state.hpp"
#include "persistence/messages/serve_task.hpp"
#include "persistence/messages/work_queue.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

// It keeps its address when the entity moves.
struct entity_core {
  entity_core(entity_base& entity, cell* self, const std::string& id, const journal& named,
              std::uint32_t commands_per_write)
      : state(entity, self, id, named), batch(state, commands_per_write) {}

  static void* operator new(std::size_t bytes) {
    return allocate_block(static_cast<std::uint32_t>(bytes));
  }
  static void operator delete(void* block) noexcept { free_block(block, sizeof(entity_core)); }

  entity_state state;
  command_batch batch;
  std::unique_ptr<work_queue> work;  // from the first call on
  std::array<void*, 2> context = {};
};

namespace {

task<behavior_base> same_after(task<void> started) {
  co_await started;
  co_return behavior_base(outcome::same);
}

}  // namespace

void refuse_empty_batches(std::string_view entity) {
  throw error(errc::bad_argument,
              "'" + std::string(entity) +
                  "': commands_per_write is 0; use 1 for one write per command, or more");
}

void throw_outside_of_handler() {
  throw error(errc::bad_argument, "a command_context is only valid during its handler");
}

stored_value encode_state(const stored_type& type, const wire::detail::value_kind& kind,
                          wire::detail::value_writer write, const void* state) {
  wire::byte_buffer buffer;
  wire::detail::encode_value(buffer, wire::detail::origin::storage, kind, write, state);
  const byte_view bytes = buffer.view();
  return {type, {bytes.begin(), bytes.end()}};
}

entity_base::entity_base(cell* self, const std::string& id, const journal& named,
                         std::uint32_t commands_per_write)
    : core_(std::make_unique<entity_core>(*this, self, id, named, commands_per_write)) {}

entity_base::entity_base(entity_base&& other) noexcept { *this = std::move(other); }

entity_base& entity_base::operator=(entity_base&& other) noexcept {
  core_ = std::move(other.core_);
  if (core_ != nullptr) {
    core_->state.entity_moved(*this);
  }
  return *this;
}

entity_base::~entity_base() = default;

task<behavior_base> entity_base::run(void* command, const command_handler& handler) {
  if (core_->work != nullptr) [[unlikely]] {
    core_->work->command_begins();
  }
  return core_->batch.run(command, handler);
}

task<behavior_base> entity_base::serve(recovery /*message*/) {
  cell* const self = core_->state.log().actor();
  auto recovering = core_->batch.make_current([self](replay_moment moment) {
    return moment == replay_moment::hand_off ? !leave_to_next_owner(self)
                                             : !skip_waiting_asks(self);
  });
  co_await recovering;
  // A caller gets its reply first, and the snapshot follows that command. Any other message may be
  // the passivation, which would lose the result of the replay.
  if (core_->state.is_snapshot_urgent() && (skip_waiting_asks(self) || !is_ask_next(self))) {
    co_await core_->batch.save_snapshot();
  }
  co_return behavior_base(outcome::same);
}

task<behavior_base> entity_base::serve(end_of_batch /*message*/) {
  return same_after(core_->batch.write());
}

task<behavior_base> entity_base::serve(const entity_call& message) {
  if (core_->work == nullptr) {
    core_->work =
        std::make_unique<work_queue>(core_->state.log().actor(), commands().handlers.size());
  }
  return serve_task(core_->state, core_->batch, *core_->work, message.call);
}

bool entity_base::has_open_batch() const noexcept { return core_->batch.is_open(); }

bool entity_base::keeps_command(envelope* command) { return core_->batch.keep_command(command); }

void* entity_base::context_storage() const noexcept {
  return static_cast<void*>(core_->context.data());
}

void entity_base::write_batch_before(envelope* command) { core_->batch.write_before(command); }

void entity_base::check_draft() const {
  if (const command_draft* const draft = core_->state.running_draft()) {
    draft->check();
  }
}

void entity_base::begin_change() noexcept { core_->state.begin_change(); }

void entity_base::become_partial(const stored_type& stored) { core_->state.become_partial(stored); }

duration wall_time_of(entity_base& entity) noexcept {
  return wall_time_of(entity.core().state.log().actor());
}

const std::string& entity_base::name() const noexcept { return core_->state.log().id(); }

command_draft& draft_of(entity_base& entity) { return entity.core().batch.draft(); }

entity_state& state_of(const entity_base& entity) noexcept { return entity.core().state; }

cell* actor_of(const entity_base& entity) noexcept { return entity.core().state.log().actor(); }

logger logger_of(const entity_base& entity) noexcept {
  return logger(system_of(actor_of(entity)), actor_of(entity));
}

void reject_command(entity_base& entity, std::vector<stored_value>& records) noexcept {
  records.clear();
  send_watch::withdraw_held();
  if (command_draft* const draft = entity.core().state.running_draft()) {
    draft->reject();
  }
}

void fail_command(entity_base& entity, std::vector<stored_value>& records, const error& failure) {
  if (const command_draft* const draft = entity.core().state.running_draft();
      draft != nullptr && draft->is_of_delivery()) {
    throw error(failure);
  }
  reject_command(entity, records);
}

void add_watcher(entity_base& entity, const actor_ref<entity_changed>& watcher) {
  entity.core().state.add_watcher(watcher);
}

std::shared_ptr<const void>* shared_reply(entity_base& entity, const shared_read& read) {
  return entity.core().state.shared_reply(read);
}

}  // namespace casty::detail
