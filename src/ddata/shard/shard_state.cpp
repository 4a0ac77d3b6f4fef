#include "ddata/shard/shard_state.hpp"

#include <optional>
#include <utility>

namespace casty::ddata {

namespace {

// The codes of the records of an event. The first three have the cluster in `number`, and the
// member in `count`.
enum class change_code : std::uint8_t {
  session = 1,  // of the next batch
  remove_session = 2,
  end_session = 3,
  batch = 4,      // number; count: open_from; mark: notices_seen; value: operations
  time = 5,       // number: elapsed; count: wall
  delivered = 6,  // key: the id of a topic
  trim = 7,       // number: a revision
};

[[noreturn]] void throw_unknown_code(const char* kind, std::uint8_t code) {
  throw error(errc::unknown_type, std::string("the ") + kind + " " + std::to_string(code) +
                                      " of distributed data is unknown; update casty on this node");
}

struct batch_content {
  bool has_changes = false;
  bool has_terms = false;
};

batch_content check_operations(std::string_view operations) {
  batch_content found;
  for (record_reader reader(operations); !reader.is_at_end();) {
    const record operation = reader.next();
    const auto code = static_cast<op_code>(operation.code);
    if (is_change(code)) {
      found.has_changes = true;
    } else if (is_prefix(code)) {
      found.has_terms = found.has_terms || code == op_code::terms;
    } else if (!is_read(code)) {
      throw_unknown_code("operation", operation.code);
    }
    if (code == op_code::compare_and_set) {
      (void)comparison_fields::from(operation);
    }
  }
  return found;
}

struct refusal {
  errc failure;
  std::string_view reason;
};

// The reasons are not a part of the stored state, so a replay never refuses.
std::optional<refusal> refusal_of(const batch_view& batch, const record& operation,
                                  std::uint64_t data_bytes) {
  const auto code = static_cast<op_code>(operation.code);
  if (batch.is_paused && code == op_code::take) {
    return refusal{errc::unavailable,
                   "an import has paused the queues; casty cluster resume starts them"};
  }
  if (!batch.is_replayed && data_bytes >= shard_state::data_bytes_max &&
      (code == op_code::put || code == op_code::enqueue ||
       (code == op_code::compare_and_set && comparison_fields::from(operation).has_desired))) {
    return refusal{errc::full,
                   "its shard has 64 MB of data; remove some, or choose a higher num_shards"};
  }
  return std::nullopt;
}

void append_session(std::string& to, change_code code, const session_id& session) {
  append(to, {code_of(code), session.cluster_id, session.member});
}

}  // namespace

// All operations after the first deferred one are deferred, too, so that they keep their order.
std::string shard_state::run(const batch_view& batch, std::string& replies) {
  const auto is_too_late = [&](const record& operation) {
    const end_fields end = end_fields::from(operation);
    return operation.code == code_of(op_code::end) && end.reason == end_reason::wait_over &&
           !batch.is_replayed && claims_.is_granted(batch.session, end.claim);
  };
  std::string stored;
  std::string_view rest = batch.operations;  // behind the part in `stored`
  const auto store_instead = [&](std::string_view operation, const std::string& replacement) {
    const auto offset = static_cast<std::size_t>(operation.data() - rest.data());
    stored.append(rest.substr(0, offset)).append(replacement);
    rest.remove_prefix(offset + operation.size());
  };
  selection_fields selection;
  terms_fields next_terms;
  keys_.select(selection);
  for (record_reader reader(batch.operations); !reader.is_at_end();) {
    const record operation = reader.next();
    const terms_fields terms = std::exchange(next_terms, {});
    if (operation.code == code_of(op_code::select)) {
      keys_.select(selection = selection_fields::from(operation));
    } else if (operation.code == code_of(op_code::terms)) {
      next_terms = terms_fields::from(operation);
    } else if (replies.size() >= reply_bytes_max) {
      reply_with(replies, reply_code::again);
    } else if (const auto refused = refusal_of(batch, operation, data_bytes())) [[unlikely]] {
      // The stored operation changes nothing and fails, because the structure does not have it.
      reply_with(replies, refused->failure, refused->reason);
      const bool has_keys = kind_in(selection.id) < data_kind::queue;
      store_instead(reader.last_bytes(),
                    encoded({.code = code_of(has_keys ? op_code::fail_first : op_code::put)}));
    } else if (operation.code >= code_of(op_code::publish) ||
               kind_in(selection.id) == data_kind::topic) {
      apply_to_feed(batch.session, selection, operation, replies);
    } else if (kind_in(selection.id) < data_kind::queue) {
      keys_.apply(operation, terms, replies);
    } else if (is_too_late(operation)) {
      reply_with(replies, reply_code::done, code_of(claim_state::unknown));
      store_instead(reader.last_bytes(), end_fields().bytes(op_code::end));
    } else {
      claims_.apply(batch.session, selection, operation, terms, replies);
      if (!batch.is_replayed) {
        limits_.note(selection.id, operation, terms.limit);
      }
    }
  }
  if (!stored.empty()) {
    stored += rest;
  }
  return stored;
}

void shard_state::apply_to_feed(const session_id& session, const selection_fields& selection,
                                const record& operation, std::string& replies) {
  std::string current;
  if (operation.code == code_of(op_code::subscribe)) {
    keys_.apply({.code = code_of(op_code::get), .key = operation.key}, {}, current);
  }
  feed_.apply(session, selection, operation,
              current.empty() ? record() : record_reader(current).next(), replies);
}

// The change is stored as the only batch of a session that no member has.
void shard_state::end_subscriptions(std::string_view removals, std::uint64_t epoch,
                                    std::string& changes) {
  std::string operations;
  for (record_reader reader(removals); !reader.is_at_end();) {
    const record removal = reader.next();
    for (const std::string_view topic :
         feed_.topics_of(entity_address(removal.key, removal.value))) {
      operations += selection_fields{.id = topic}.bytes();
      append(operations,
             {.code = code_of(op_code::remove_entity), .key = removal.key, .value = removal.value});
    }
  }
  if (std::string replies;
      !operations.empty() && apply({.operations = operations}, epoch, replies, changes)) {
    end_session({}, epoch, changes);
  }
}

void shard_state::set_delivered(const std::string& topic, std::string& changes) {
  feed_.set_delivered(topic);
  append(changes, {.code = code_of(change_code::delivered), .key = topic});
}

void shard_state::trim_feed(std::uint64_t last, std::string& changes) {
  if (feed_.trim(last)) {
    append(changes, {code_of(change_code::trim), last});
  }
}

void shard_state::advance_to(const shard_time& time) {
  stored_time_ = time;
  keys_.advance_to(time.elapsed);
  claims_.advance_to(time.elapsed);
}

void shard_state::store_time(std::uint64_t epoch, std::string& changes) {
  if (now_.elapsed > stored_time_.elapsed) {
    claims_.use_epoch(epoch);
    advance_to(now_);
    append(changes, {code_of(change_code::time), number_of(now_.elapsed), number_of(now_.wall)});
  }
}

void shard_state::set_time(const shard_time& now, std::uint64_t epoch, std::string& changes) {
  now_ = now;
  if (first_deadline() <= now.elapsed) {
    store_time(epoch, changes);
  }
}

// After a lost shard, the next number is below `open_from`, and the session continues there.
bool shard_state::apply(const batch_view& batch, std::uint64_t epoch, std::string& replies,
                        std::string& changes) {
  const auto [has_changes, has_terms] = check_operations(batch.operations);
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
  if (has_terms || has_seen_terms()) {  // a plain change may serve a waiter that has terms
    store_time(epoch, changes);
  }
  claims_.use_epoch(epoch);
  claims_.drop_notices(batch.session, batch.notices_seen);
  const std::string replaced = run(batch, replies);
  session.replies[batch.number] = replies;
  append_session(changes, change_code::session, batch.session);
  append(changes, {code_of(change_code::batch),
                   batch.number,
                   batch.open_from,
                   batch.notices_seen,
                   {},
                   replaced.empty() ? batch.operations : replaced});
  return true;
}

void shard_state::remove_session(const session_id& session, std::uint64_t epoch,
                                 std::string& changes) {
  sessions_[session] = {.is_removed = true};
  claims_.use_epoch(epoch);
  claims_.end_waiters(session);
  feed_.end_session(session);
  append_session(changes, change_code::remove_session, session);
}

void shard_state::end_session(const session_id& session, std::uint64_t epoch,
                              std::string& changes) {
  if (has_seen_terms()) {
    store_time(epoch, changes);
  }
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
        if (!apply({session, change.number, change.count, change.mark, change.value, true}, epoch,
                   replies, again) ||
            again.empty()) {
          throw error(errc::corrupt, "a stored batch of distributed data is out of order");
        }
        break;
      case change_code::time:
        claims_.use_epoch(epoch);
        advance_to({time_in(change.number), time_in(change.count)});
        break;
      case change_code::delivered:
        feed_.set_delivered(std::string(change.key));
        break;
      case change_code::trim:
        feed_.trim(change.number);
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
  feed_.describe(summary);
  return summary;
}

shard_list shard_state::list(list_range range, const position_times& times, duration now) const {
  range.rows_max = std::min<std::uint64_t>(range.rows_max, list_rows_max) + 1;
  shard_list found;
  keys_.list(found.structures, range);
  claims_.list(found.structures, range, times, now);
  feed_.list(found.structures, range);
  found.has_more = found.structures.size() == range.rows_max;
  if (found.has_more) {
    found.structures.pop_back();
  }
  return found;
}

std::string shard_state::save() const {
  std::string saved;
  saved.reserve(data_bytes() + (data_bytes() / 8));
  if (has_seen_terms()) {
    append(saved, {code_of(state_code::time), number_of(stored_time_.elapsed),
                   number_of(stored_time_.wall)});
  }
  labels_.save(saved);
  keys_.save(saved);
  claims_.save(saved);
  feed_.save(saved);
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
    } else if (code == state_code::time && reader.last_bytes().data() == saved.data()) {
      advance_to({time_in(each.number), time_in(each.count)});
    } else if ((code >= state_code::numbers && code <= state_code::notice) ||
               code == state_code::delayed || code == state_code::producer) {
      claims_.restore(each);
    } else if (code >= state_code::revision && code <= state_code::subscription) {
      feed_.restore(each);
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
