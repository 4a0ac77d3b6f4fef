#include "archive/cluster_parts.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/reject_if.hpp"

namespace casty::archive {

namespace {

using streams::record_kind;
using streams::stream_record;

constexpr std::uint64_t kept_statuses = 32;
constexpr std::uint64_t listed_names_max = 1024;
// A type keeps its hosts in a failover. It has none only while all of them restart.
constexpr duration hosts_timeout = duration::seconds(10);

void add_missing(std::vector<std::string>& to, const std::vector<std::string>& from) {
  for (const std::string& each : from) {
    if (std::ranges::find(to, each) == to.end()) {
      to.push_back(each);
    }
  }
}

part_reply lack_of_hosts(const std::string& type, const cluster::unused_types& unused) {
  std::string text = "no member runs '" + type + "'; start one, or use --skip";
  if (const auto found = unused.listed.find(type); found != unused.listed.end()) {
    text += "; it is not dormant, because " + cluster::reasons_text(found->second.possible_hosts);
  }
  return unavailable_part(std::move(text));
}

void take_status(cluster_parts::known_part& known, const part_values& reply) {
  known.status = {};
  known.sequence = 0;
  sharding::for_each_record(reply.records, [&](const stream_record& record) {
    known.sequence = record.number + record.values.size();
    if (!record.values.empty()) {
      known.status = sharding::status_in_event(record.values.back());
    }
  });
}

}  // namespace

task<void> cluster_parts::describe(std::function<bool(const std::string&)> is_wanted) {
  co_await client_->survey();
  const duration began = client_->now();
  for (detail::retry_schedule retries = client_->new_retries();;) {
    part_reply failed;
    std::vector<part_call> calls;
    for (const auto& [type, placed] : client_->places()) {
      if (!is_wanted(type) || client_->unused().is_dormant(type)) {
        continue;
      }
      for (const std::string& host : placed.hosts) {
        calls.push_back({.type = type, .host = host, .operation = part_operation::describe});
      }
      if (placed.hosts.empty()) {
        failed = lack_of_hosts(type, client_->unused());
        if (client_->now() - began >= hosts_timeout) {
          throw error(errc::unavailable, failed.detail);
        }
      }
    }
    if (client_->services().sessions.view()->self == 0) {
      failed = unavailable_part("this node is not a member of a cluster");
    }
    const std::vector<part_reply> replies = co_await client_->try_all(std::move(calls));
    parts_.clear();
    types_.clear();
    for (const part_reply& each : replies) {
      if (each.failure != 0) {
        failed = each;
      } else {
        add_description(
            sharding::decode_own<type_description>(sharding::only_value(each.values.records)));
      }
    }
    if (failed.failure == 0) {
      break;
    }
    co_await client_->prepare_retry(retries, std::move(failed));
  }
  for (const auto& [type, each] : types_) {
    for (std::uint32_t part = 0; each.layout.stores_events() && part < each.layout.parts; ++part) {
      parts_.push_back({{&each.layout, part}});
    }
  }
}

void cluster_parts::add_description(const type_description& described) {
  type_description& known = types_.try_emplace(described.layout.type, described).first->second;
  reject_if(known.layout.kind != described.layout.kind ||
                known.layout.name_prefix != described.layout.name_prefix,
            "the members differ in the journal or the name_prefix of '" + known.layout.type +
                "'; finish their update first");
  known.awaits_import = known.awaits_import && described.awaits_import;
  known.has_other_journal = known.has_other_journal || described.has_other_journal;
  known.has_plain_events = known.has_plain_events || described.has_plain_events;
  known.has_stray_descendants = known.has_stray_descendants || described.has_stray_descendants;
  known.damage = known.damage.empty() ? described.damage : known.damage;
  known.is_waiting = known.is_waiting || described.is_waiting;
  add_missing(known.projections, described.projections);
  add_missing(known.replicated_types, described.replicated_types);
}

part_call cluster_parts::status_write(const known_part& known, const part_status& status) {
  const std::string entity = known.layout->status_entity(known.part);
  sharding::record_packer records;
  records.add(record_kind::events, entity, known.sequence, sharding::stored_status(status));
  if (known.sequence > kept_statuses && known.sequence % kept_statuses == 0) {
    records.add(record_kind::deletion, entity, known.sequence - kept_statuses);
  }
  return known.call(part_operation::write, {.records = records.text()});
}

task<void> cluster_parts::change_statuses(status_change change) {
  std::vector<std::size_t> open(parts_.size());
  std::iota(open.begin(), open.end(), 0);
  for (detail::retry_schedule retries = client_->new_retries(); !open.empty();) {
    std::vector<part_call> reads;
    for (const std::size_t at : open) {
      const std::string entity = parts_[at].layout->status_entity(parts_[at].part);
      reads.push_back(parts_[at].call(part_operation::last_events, {.names = {entity}}));
    }
    std::vector<part_reply> replies = co_await client_->try_all(std::move(reads));
    part_reply failed;
    std::vector<part_call> writes;
    auto reply = replies.begin();
    for (const std::size_t at : std::exchange(open, {})) {
      if (reply->failure != 0) {
        failed = *reply;
        open.push_back(at);
      } else {
        take_status(parts_[at], reply->values);
        part_status wanted = parts_[at].status;
        change(at, wanted);
        if (wanted != parts_[at].status) {
          writes.push_back(status_write(parts_[at], wanted));
          open.push_back(at);
        }
      }
      ++reply;
    }
    replies = co_await client_->try_all(std::move(writes));
    for (const part_reply& each : replies) {
      if (each.failure != 0 || each.values.number != 0) {
        failed = each.failure != 0 ? each : unavailable_part("another command changes the shards");
      }
    }
    if (failed.failure != 0) {
      co_await client_->prepare_retry(retries, std::move(failed));
    }
  }
}

std::vector<part_call> cluster_parts::calls_to_hosts(part_operation operation,
                                                     std::uint64_t number) const {
  std::vector<part_call> calls;
  for (const auto& [type, placed] : client_->places()) {
    if (const auto known = types_.find(type);
        known != types_.end() && known->second.layout.stores_events()) {
      for (const std::string& host : placed.hosts) {
        calls.push_back({.type = type, .host = host, .operation = operation, .values = {number}});
      }
    }
  }
  return calls;
}

part_reply cluster_parts::shortfall_in(const std::vector<part_reply>& replies) const {
  const std::vector<part_call> calls = calls_to_hosts({});
  std::map<std::string, std::uint64_t> counted;
  for (std::size_t at = 0; at < replies.size(); ++at) {
    if (replies[at].failure != 0) {
      return replies[at];
    }
    counted[calls[at].type] += replies[at].values.number;
  }
  for (const auto& [type, each] : types_) {
    if (each.layout.stores_events() && counted[type] != each.layout.num_shards) {
      return unavailable_part("shards of '" + type + "' are moving, or have no owner");
    }
  }
  return {};
}

task<void> cluster_parts::change_and_notify(status_change change) {
  co_await change_statuses(std::move(change));
  auto trying = client_->try_all(calls_to_hosts(part_operation::refresh), duration::seconds(2));
  (void)co_await trying;
}

task<void> cluster_parts::await_owners() {
  co_await client_->survey();
  for (detail::retry_schedule retries = client_->new_retries();;) {
    auto trying = client_->try_all(calls_to_hosts(part_operation::refresh));
    const std::vector<part_reply> replies = co_await trying;
    part_reply failed = shortfall_in(replies);
    if (failed.failure == 0) {
      co_return;
    }
    co_await client_->prepare_retry(retries, std::move(failed));
  }
}

task<std::vector<std::vector<std::size_t>>> cluster_parts::journals(
    std::uint64_t part_status::* field, std::uint64_t id) {
  std::vector<std::vector<std::size_t>> groups;
  std::map<std::string, std::size_t> left;  // by the entity of the status
  for (std::size_t at = 0; at < parts_.size(); ++at) {
    if (parts_[at].status.*field == id && parts_[at].is_stream()) {
      groups.push_back({at});
    } else if (parts_[at].status.*field == id) {
      left[parts_[at].layout->status_entity(parts_[at].part)] = at;
    }
  }
  while (!left.empty()) {
    groups.push_back({left.extract(left.begin()).mapped()});
    part_call probe = parts_[groups.back().front()].call(part_operation::last_events);
    for (const auto& each : left) {
      probe.values.names.push_back(each.first);
    }
    auto probing = look_up_all(*client_, std::move(probe), [&](const stream_record& found) {
      if (!found.values.empty() && sharding::status_in_event(found.values.back()).*field == id) {
        groups.back().push_back(left.at(found.entity));
        left.erase(found.entity);
      }
    });
    co_await probing;
  }
  co_return groups;
}

task<std::vector<std::string>> names_after(part_client& client, part_ref part,
                                           std::string previous) {
  for (;;) {
    auto listing = client.call(part.call(part_operation::list, {listed_names_max, {previous}}));
    part_values page = co_await listing;
    if (page.names.empty()) {
      co_return std::move(page.names);
    }
    previous = page.names.back();
    std::erase_if(page.names, is_journal_mark);
    if (!page.names.empty()) {
      co_return std::move(page.names);
    }
  }
}

task<void> look_up_all(part_client& client, part_call call,
                       std::function<void(const stream_record&)> visit) {
  std::vector<std::string>& names = call.values.names;
  while (!names.empty()) {
    const part_values found = co_await client.call(call);
    sharding::for_each_record(found.records, visit);
    const auto handled = std::clamp<std::size_t>(found.number, 1, names.size());
    names.erase(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(handled));
  }
}

}  // namespace casty::archive
