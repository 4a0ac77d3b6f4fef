#include "ddata/shard/shard_state.hpp"

#include <algorithm>

namespace casty::ddata {

namespace {

// The codes of the records of an event. The first three have the cluster in `number`, and the
// member in `count`.
enum class change_code : std::uint8_t {
  session = 1,  // of the next batch
  remove_session = 2,
  end_session = 3,
  batch = 4,  // number; count: open_from; mark: notices_seen; value: operations
};

[[noreturn]] void throw_unknown_code(const char* kind, std::uint8_t code) {
  throw error(errc::unknown_type, std::string("the ") + kind + " " + std::to_string(code) +
                                      " of distributed data is unknown; update casty on this node");
}

// Returns whether there is a change.
bool check_operations(std::string_view operations) {
  bool has_changes = false;
  for (record_reader reader(operations); !reader.is_at_end();) {
    const record operation = reader.next();
    const auto code = static_cast<op_code>(operation.code);
    if (code != op_code::select && !is_read(code) && !is_change(code)) {
      throw_unknown_code("operation", operation.code);
    }
    if (code == op_code::compare_and_set && (operation.number & cas_flags::has_expected) != 0) {
      (void)record_reader(operation.other).next();
    }
    has_changes = has_changes || is_change(code);
  }
  return has_changes;
}

void append_session(std::string& to, change_code code, const session_id& session) {
  append(to, {code_of(code), session.cluster_id, session.member});
}

}  // namespace

// All operations after the first deferred one are deferred, too, so that they keep their order.
void shard_state::run(const batch_view& batch, std::string& replies) {
  record selection;
  keys_.select(selection);
  for (record_reader reader(batch.operations); !reader.is_at_end();) {
    const record operation = reader.next();
    if (operation.code == code_of(op_code::select)) {
      keys_.select(selection = operation);
    } else if (replies.size() >= reply_bytes_max) {
      reply_with(replies, reply_code::again);
    } else if (kind_in(selection.key) < data_kind::queue) {
      keys_.apply(operation, replies);
    } else {
      claims_.apply(batch.session, selection, operation, replies);
    }
  }
}

// After a lost shard, the next number is below `open_from`, and the session continues there.
bool shard_state::apply(const batch_view& batch, std::uint64_t epoch, std::string& replies,
                        std::string& changes) {
  const bool has_changes = check_operations(batch.operations);
  replies.clear();
  const auto known = sessions_.find(batch.session);
  const bool is_known = known != sessions_.end();
  const std::uint64_t next = std::max(is_known ? known->second.next_batch : 0, batch.open_from);
  if (batch.number > next || (is_known && known->second.is_removed)) {
    return false;
  }
  if (!has_changes) {
    run(batch, replies);
    return true;
  }
  if (batch.number < next) {
    if (!is_known || !known->second.replies.contains(batch.number)) {
      return false;
    }
    replies = known->second.replies.at(batch.number);
    return true;
  }
  session_state& session = is_known ? known->second : sessions_[batch.session];
  session.next_batch = batch.number + 1;
  session.replies.erase(session.replies.begin(), session.replies.lower_bound(batch.open_from));
  claims_.use_epoch(epoch);
  claims_.drop_notices(batch.session, batch.notices_seen);
  run(batch, replies);
  session.replies[batch.number] = replies;
  append_session(changes, change_code::session, batch.session);
  append(changes, {code_of(change_code::batch),
                   batch.number,
                   batch.open_from,
                   batch.notices_seen,
                   {},
                   batch.operations});
  return true;
}

void shard_state::remove_session(const session_id& session, std::uint64_t epoch,
                                 std::string& changes) {
  sessions_[session] = {.is_removed = true};
  claims_.use_epoch(epoch);
  claims_.end_waiters(session);
  append_session(changes, change_code::remove_session, session);
}

void shard_state::end_session(const session_id& session, std::uint64_t epoch,
                              std::string& changes) {
  sessions_.erase(session);
  claims_.use_epoch(epoch);
  claims_.end_session(session);
  append_session(changes, change_code::end_session, session);
}

void shard_state::replay(std::string_view changes, std::uint64_t epoch) {
  session_id session;
  std::string replies;
  std::string again;
  for (record_reader reader(changes); !reader.is_at_end(); again.clear()) {
    const record change = reader.next();
    switch (static_cast<change_code>(change.code)) {
      case change_code::session:
        session = {change.number, change.count};
        break;
      case change_code::remove_session:
        remove_session({change.number, change.count}, epoch, again);
        break;
      case change_code::end_session:
        end_session({change.number, change.count}, epoch, again);
        break;
      case change_code::batch:
        if (!apply({session, change.number, change.count, change.mark, change.value}, epoch,
                   replies, again) ||
            again.empty()) {
          throw error(errc::corrupt, "a stored batch of distributed data is out of order");
        }
        break;
      default:
        throw_unknown_code("change", change.code);
    }
  }
}

shard_summary shard_state::describe() const {
  shard_summary summary;
  keys_.describe(summary);
  claims_.describe(summary);
  return summary;
}

std::string shard_state::save() const {
  std::string saved;
  saved.reserve(data_bytes() + (data_bytes() / 8));
  labels_.save(saved);
  keys_.save(saved);
  claims_.save(saved);
  for (const auto& [id, session] : sessions_) {
    append(saved, {code_of(state_code::session), id.cluster_id, id.member, session.next_batch,
                   session.is_removed ? "r" : ""});
    for (const auto& [number, replies] : session.replies) {
      append(saved, {.code = code_of(state_code::replies), .number = number, .value = replies});
    }
  }
  return saved;
}

void shard_state::restore(std::string_view saved) {
  for (record_reader reader(saved); !reader.is_at_end();) {
    const record each = reader.next();
    const auto code = static_cast<state_code>(each.code);
    if (code == state_code::label) {
      (void)labels_.add(each.key);
    } else if (code >= state_code::counter && code <= state_code::entry) {
      keys_.restore(each);
    } else if (code >= state_code::numbers && code <= state_code::notice) {
      claims_.restore(each);
    } else if (code == state_code::session) {
      sessions_[{each.number, each.count}] = {each.mark, !each.key.empty()};
    } else if (code == state_code::replies && !sessions_.empty()) {
      sessions_.rbegin()->second.replies[each.number] = each.value;
    } else {
      throw_unknown_code("part of a checkpoint", each.code);
    }
  }
}

}  // namespace casty::ddata
