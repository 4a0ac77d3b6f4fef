/// @file
/// The feed of a data shard: the subscriptions to its topics and keys, and one bounded queue of
/// their recent messages and changes. Revisions number these entries.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ddata/format/feed_reply.hpp"
#include "ddata/format/fields.hpp"
#include "ddata/format/summary.hpp"
#include "ddata/shard/value_labels.hpp"

namespace casty::ddata {

/// The type and the id of an entity.
using entity_address = std::pair<std::string, std::string>;

class feed {
 public:
  /// It exists while it has subscribers.
  struct channel {
    std::string type_name = {};                       // of the messages of a topic; empty: any
    std::map<session_id, std::size_t> sessions = {};  // with the number of their claims
    std::size_t claims = 0;
    std::map<entity_address, std::uint64_t> entities = {};  // with the revision at their addition
    std::deque<std::uint64_t> revisions = {};
    std::uint64_t dropped = 0;  // the revision of the last entry that the feed has dropped

    [[nodiscard]] std::size_t subscribers() const noexcept { return claims + entities.size(); }
    [[nodiscard]] std::uint64_t last_revision() const noexcept {
      return revisions.empty() ? dropped : revisions.back();
    }
  };

  using channel_table = std::map<channel_name, channel, channel_order>;
  using channel_list = std::vector<const channel_table::value_type*>;

  explicit feed(value_labels& labels) noexcept : labels_(&labels) {}

  /// Appends one reply.
  ///
  /// @param current  For `subscribe`: the reply that `get` has for the key.
  void apply(const session_id& session, const selection_fields& selection, const record& operation,
             record current, std::string& replies);
  [[nodiscard]] bool is_watched(std::string_view id, std::string_view key) const {
    return !channels_.empty() && find({id, key}) != nullptr;
  }
  /// Adds an entry for a watched key.
  void add_change(const channel_view& name, std::optional<data_value> value);
  void end_session(const session_id& session);
  /// After a loss or an export: only the entities stay, and they may have missed messages.
  void end_all();
  /// Drops the entries up to a revision, except in undelivered topics. False if there are none.
  bool trim(std::uint64_t last);

  /// The topics whose entities may lack a message or the report of a gap.
  [[nodiscard]] const std::set<std::string>& undelivered() const noexcept { return undelivered_; }
  void set_delivered(const std::string& topic) { undelivered_.erase(topic); }

  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  [[nodiscard]] bool has_claims() const noexcept { return !claims_.empty(); }
  [[nodiscard]] const channel* find(const channel_view& name) const;
  /// The ids of the topics to which the entity has subscribed.
  [[nodiscard]] std::vector<std::string_view> topics_of(const entity_address& entity) const;
  [[nodiscard]] const data_value& value_at(std::uint64_t number) const {
    return entries_.at(number).value;
  }
  [[nodiscard]] const value_labels& labels() const noexcept { return *labels_; }
  /// Includes each channel that has had an entry after that revision.
  [[nodiscard]] channel_list changed_since(std::uint64_t seen) const;
  /// The reply to `follow`. Empty if the feed has nothing for the session after `seen`, up to
  /// `last`.
  [[nodiscard]] std::string entries_for(const session_id& session, std::uint64_t seen,
                                        std::uint64_t last = UINT64_MAX) const;

  /// Of the entries.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// Includes the entries that this object has dropped.
  [[nodiscard]] std::uint64_t added_bytes() const noexcept { return added_bytes_; }
  void save(std::string& to) const;
  /// Takes the records of `save`, in order.
  ///
  /// @throws  `casty::error` with corrupt.
  void restore(const record& saved);
  void describe(shard_summary& to) const;
  /// Appends the topics until `to` has `rows_max` rows.
  void list(std::vector<listed_structure>& to, const list_range& range) const;

 private:
  using channel_ref = channel_table::iterator;
  using claim_id = std::pair<session_id, std::uint64_t>;
  struct entry {
    channel_ref source;
    data_value value;
    bool is_erased;
  };

  void apply_to_topic(channel_ref topic, const selection_fields& selection, const record& operation,
                      std::string& replies);
  void add_claim(const claim_id& id, channel_ref target);
  void remove_claim(claim_id id);
  void add(std::uint64_t number, entry&& added);
  /// The entry must be the first of its channel.
  void drop(std::map<std::uint64_t, entry>::iterator first);
  void close_if_unused(channel_ref target);

  value_labels* labels_;
  channel_table channels_;
  std::map<claim_id, channel_ref> claims_;
  std::map<std::uint64_t, entry> entries_;
  std::set<std::string> undelivered_;
  std::uint64_t revision_ = 0;
  std::uint64_t last_dropped_ = 0;  // no channel has a greater `dropped`
  std::size_t bytes_ = 0;
  std::uint64_t added_bytes_ = 0;
};

}  // namespace casty::ddata
