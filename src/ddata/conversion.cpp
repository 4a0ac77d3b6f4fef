#include "ddata/conversion.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "ddata/client/structure.hpp"
#include "ddata/shard/shard_log.hpp"

namespace casty::ddata {

namespace {

std::string checkpoint_without_claims(const cluster::archived_shard& load) {
  shard_state state;
  shard_log log(state);
  event_page page;
  do {
    page = load(log.confirmed());
    if (page.events.empty() && page.last != log.confirmed()) {
      throw error(errc::corrupt, "the newest events of an archived data shard are missing");
    }
    for (std::uint64_t sequence = page.first; const stored_value& each : page.events) {
      if (!log.replay(each, sequence++)) {
        throw error(errc::unknown_type, "an archived data shard has an event of the unknown type " +
                                            std::string(each.type.label().name));
      }
    }
  } while (log.confirmed() != page.last);
  log.end_replay(0);
  state.end_all_claims(0);
  return state.save();
}

/// Copies the records of old checkpoints into new ones. `state_code` names their fields.
class checkpoint_splitter {
 public:
  /// The checkpoints have no claims, and must outlive the splitter.
  checkpoint_splitter(const std::vector<std::string>& checkpoints, std::uint32_t num_shards)
      : num_shards_(num_shards), sources_(checkpoints.size()), targets_(num_shards) {
    for (std::size_t at = 0; at < checkpoints.size(); ++at) {
      index(checkpoints[at], sources_[at]);
    }
  }

  [[nodiscard]] cluster::converted_data split(const std::string& entity_prefix,
                                              const cluster::entity_renamer& rename) && {
    for (new_shard& each : targets_) {
      if (first_wall_) {
        append(each.open,
               {code_of(state_code::time), number_of(first_elapsed), number_of(*first_wall_)});
      }
      labels_.save(each.open);
      append(each.open, {code_of(state_code::numbers), last_ticket_, last_position_ + elements_});
    }
    for (const auto& [id, pieces] : structures_) {  // `restore` needs ascending ids
      const bool has_keys = pieces.front().head.code == code_of(state_code::map);
      if (id.empty() || (!has_keys && pieces.size() > 1)) {
        throw error(errc::corrupt, "an archived structure has no name, or is in two data shards");
      }
      const std::uint32_t home = home_of(id.substr(1), num_shards_);
      if (has_keys) {
        copy_map(pieces, home);
      } else if (kind_in(id) == data_kind::topic) {
        copy_topic(pieces.front(), targets_[home], rename);
      } else {
        copy_counter_or_queue(pieces.front(), targets_[home]);
      }
    }
    cluster::converted_data converted{.epoch = last_ticket_ >> ticket_bits};
    for (std::uint32_t shard = 0; shard < num_shards_; ++shard) {
      targets_[shard].end_part(true);
      // It begins with event 2, because a replay from event 1 skips all checkpoints.
      converted.entities.push_back(
          {shard, entity_of_shard(entity_prefix, shard), 1, std::move(targets_[shard].parts)});
    }
    return converted;
  }

 private:
  // The time of the new shards at `first_wall_`. 0 would mean that they have no time.
  static constexpr duration first_elapsed = duration::nanoseconds(1);

  struct old_shard {
    shard_time time;
    std::vector<std::uint32_t> labels;  // the new numbers
  };
  /// The records of one structure in one old shard.
  struct piece {
    const old_shard* source;
    record head;
    std::string_view content;  // the entries, elements or entities
  };
  struct new_shard {
    void add(const record& added) {
      if (open.size() >= part_bytes) {
        end_part(false);
      }
      append(open, added);
    }
    void end_part(bool is_last) {
      parts.push_back(checkpoint_part(parts.size(), is_last, std::exchange(open, {})));
    }

    std::vector<stored_value> parts;
    std::string open;
    std::string_view last_map;
  };

  // It omits the sessions and their replies.
  void index(std::string_view checkpoint, old_shard& source) {
    using enum state_code;
    piece* last = nullptr;
    for (record_reader reader(checkpoint); !reader.is_at_end();) {
      const record each = reader.next();
      const std::string_view bytes = reader.last_bytes();
      const auto code = static_cast<state_code>(each.code);
      if (code == time) {
        source.time = {time_in(each.number), time_in(each.count)};
        first_wall_ = std::min(first_wall_.value_or(duration::max()), source.time.wall);
      } else if (code == label) {
        source.labels.push_back(labels_.add(each.key));
      } else if (code == numbers) {
        last_ticket_ = std::max(last_ticket_, each.number);
        last_position_ = std::max(last_position_, each.count);
      } else if (code == counter || code == map || code == contended || code == channel) {
        last =
            &structures_[each.key].emplace_back(piece{&source, each, bytes.substr(bytes.size())});
      } else if (last != nullptr &&
                 (code == entry || code == element || code == delayed || code == entity)) {
        last->content = {last->content.data(), last->content.size() + bytes.size()};
        elements_ += code == entry || code == entity ? 0 : 1;
      } else if (code != session && code != replies && code != revision) {
        throw error(errc::unknown_type, "the record " + std::to_string(each.code) +
                                            " of a checkpoint cannot be imported");
      }
    }
  }

  // The same moment of the wall clock, in the time of the new shards. 0 is no deadline.
  [[nodiscard]] std::uint64_t new_deadline(std::uint64_t deadline, const old_shard& source) const {
    if (deadline == 0 || !first_wall_) {
      return deadline;
    }
    return number_of(first_elapsed + (source.time.wall - *first_wall_) +
                     (time_in(deadline) - source.time.elapsed));
  }

  static void copy_topic(const piece& from, new_shard& to, const cluster::entity_renamer& rename) {
    to.add(from.head);
    for (record_reader reader(from.content); !reader.is_at_end();) {
      record entity = reader.next();
      const entity_address renamed =
          rename ? rename(entity.key, entity.value) : entity_address(entity.key, entity.value);
      entity.key = renamed.first;
      entity.value = renamed.second;
      to.add(entity);
    }
  }

  // Elements get new positions, because positions must be unique in a shard.
  void copy_counter_or_queue(const piece& from, new_shard& to) {
    record head = from.head;
    head.mark = new_deadline(head.mark, *from.source);
    to.add(head);
    for (record_reader reader(from.content); !reader.is_at_end();) {
      record element = reader.next();
      std::string delay;
      if (element.code == code_of(state_code::delayed)) {
        const std::uint64_t until = record_reader(element.other).next().number;
        delay = encoded({.number = new_deadline(until, *from.source)});
      }
      element.number = from.source->labels[element.number];
      element.count = ++last_position_;
      element.other = delay;
      to.add(element);
    }
  }

  // A handle may have left a part with a former definition after a `destroy`. A shard cannot hold
  // two definitions, so only the definition of the home shard stays, or else that of the largest
  // part.
  void copy_map(const std::vector<piece>& pieces, std::uint32_t home) {
    record head = std::ranges::max(pieces, {}, [](const piece& each) {
                    return std::pair(each.head.number, each.content.size());
                  }).head;
    const auto open_map = [&head](new_shard& target) {
      if (std::exchange(target.last_map, head.key) != head.key) {
        target.add(head);
      }
    };
    if (head.number != 0) {
      open_map(targets_[home]);
      head.number = 0;
    }
    const std::uint32_t parts = parts_of(head.count, num_shards_);
    for (const piece& each : pieces) {
      if (each.head.count != head.count || each.head.other != head.other) {
        continue;
      }
      for (record_reader reader(each.content); !reader.is_at_end();) {
        record entry = reader.next();
        entry.number = each.source->labels[entry.number];
        entry.mark = new_deadline(entry.mark, *each.source);
        new_shard& target = targets_[shard_of_key(entry.key, home, parts, num_shards_)];
        open_map(target);
        target.add(entry);
      }
    }
  }

  std::uint32_t num_shards_;
  std::vector<old_shard> sources_;
  std::vector<new_shard> targets_;
  std::map<std::string_view, std::vector<piece>> structures_;
  value_labels labels_;
  // The earliest stored time, so that the fast clock of one owner ends no deadline of another
  // shard. Empty if no shard has seen terms.
  std::optional<duration> first_wall_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_position_ = 0;
  std::uint64_t elements_ = 0;
};

}  // namespace

cluster::converted_data convert_shards(const std::vector<cluster::archived_shard>& shards,
                                       const std::string& entity_prefix, std::uint32_t num_shards,
                                       const cluster::entity_renamer& rename) {
  std::vector<std::string> checkpoints(shards.size());
  std::ranges::transform(shards, checkpoints.begin(), checkpoint_without_claims);
  std::ranges::sort(checkpoints);
  return checkpoint_splitter(checkpoints, num_shards).split(entity_prefix, rename);
}

}  // namespace casty::ddata
