#include "cluster/services/node_journals.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

#include "cluster/membership/gossip.hpp"
#include "cluster/membership/record_text.hpp"

namespace casty::cluster {

namespace {

constexpr std::string_view journal_key_prefix = "journal\n";  // the type follows
constexpr std::string_view projections_key_prefix = "projections\n";
constexpr std::string_view holds_key_prefix = "holds\n";
constexpr std::string_view pinned_key_prefix = "pinned\n";
constexpr std::string_view database_key_prefix = "database\n";
constexpr std::string_view excluded_key_prefix = "excluded\n";
constexpr const char* given_up_key = "casty\ngiven up";
constexpr std::size_t given_up_max = 16;

bool has_number(const std::vector<std::uint64_t>& numbers, std::uint64_t number) noexcept {
  return std::ranges::find(numbers, number) != numbers.end();
}

}  // namespace

void node_journals::update(const cluster_state& agreed, member_id self) {
  const cluster_state::content& state = agreed.get();
  const std::lock_guard lock(mutex_);
  self_ = {.member = self,
           .cluster_id = state.cluster_id,
           .origin = cluster_id_of(state.founders),
           .take_overs = state.take_overs,
           .newest_epoch = state.epoch_base + state.index};
  std::erase_if(addresses_, [&](const auto& each) { return !state.members.contains(each.first); });
  for (const auto& [id, each] : state.members) {
    addresses_.try_emplace(id, each.node.address);
  }
  for (const auto& [name, type] : state.shards) {
    types_[name].is_user = has_number(type.users, self);
    types_[name].hosts = type.hosts;
  }
}

// The change is posted, so that the other records of the same message are known before it.
void node_journals::note_writer(member_id writer, bool has_records) {
  transport_.post([this, writer, has_records] {
    const std::lock_guard lock(mutex_);
    if (has_records) {
      writers_.insert(writer);
    } else {
      writers_.erase(writer);
    }
  });
}

bool node_journals::record_changed(member_id writer, const std::string& key,
                                   const std::string* value) {
  std::unique_lock lock(mutex_);
  if (key == presence_key) {
    lock.unlock();
    note_writer(writer, value != nullptr);
  } else if (key == given_up_key) {
    update_record(given_up_, writer, value);
  } else if (key.starts_with(projections_key_prefix)) {
    update_record(types_[key.substr(projections_key_prefix.size())].projections, writer, value);
  } else if (key.starts_with(holds_key_prefix)) {
    update_record(types_[key.substr(holds_key_prefix.size())].holds, writer, value);
  } else if (key.starts_with(database_key_prefix)) {
    update_record(types_[key.substr(database_key_prefix.size())].databases, writer, value);
  } else if (key.starts_with(pinned_key_prefix)) {
    const std::string pinned = key.substr(pinned_key_prefix.size());
    auto files = record_value<std::set<std::string>>(value);
    types_[pinned].repeated_files.insert(files.begin(), files.end());
    lock.unlock();
    add_pinned_files(pinned, std::move(files));
    lock.lock();
    types_[pinned].file_sharers.insert(writer);  // last, because it ends the wait of a keeper
  } else if (key.starts_with(excluded_key_prefix)) {
    const std::string type = key.substr(excluded_key_prefix.size());
    if (value == nullptr) {
      types_[type].excluded.erase(writer);
    } else {
      types_[type].excluded.insert(writer);
    }
    lock.unlock();
    on_exclusion_(type);
  } else if (!key.starts_with(journal_key_prefix)) {
    return false;
  } else {
    update_record(types_[key.substr(journal_key_prefix.size())].others, writer, value);
  }
  return true;
}

void node_journals::member_ended(const member_ending& ending) {
  if (ending.has_given_up && self_.cluster_id != 0) {
    cluster_given_up(self_.cluster_id);
  }
  for (const auto& [name, type] : types_) {
    if (!type.pinned_files.empty() || type.on_files) {
      host_.write_record(std::string(pinned_key_prefix) + name, std::nullopt);
    }
  }
  std::unique_lock lock(mutex_);
  self_ = {};
  addresses_.clear();
  writers_.clear();
  std::erase_if(given_up_, [](const auto& each) { return each.first != 0; });
  for (auto& [name, type] : types_) {
    type = {.own = std::move(type.own),
            .is_excluded = type.is_excluded,
            .own_projections = std::move(type.own_projections),
            .holds = {{0, std::move(type.holds[0])}}};
  }
  lock.unlock();
  for (const auto& each : types_) {
    on_exclusion_(each.first);
  }
}

void node_journals::cluster_given_up(std::uint64_t cluster_id) {
  std::unique_lock lock(mutex_);
  std::vector<std::uint64_t>& own = given_up_[0];
  own.push_back(cluster_id);
  if (own.size() > given_up_max) {
    own.erase(own.begin());
  }
  lock.unlock();
  host_.write_record(given_up_key, record_text(own));
}

void node_journals::publish(const std::string& type, journal_record record) {
  std::unique_lock lock(mutex_);
  journal_record& own = types_[type].own;
  if (record.overruled.empty() && record.cluster_id == own.cluster_id) {
    record.overruled = own.overruled;
  }
  own = std::move(record);
  lock.unlock();
  host_.write_record(std::string(journal_key_prefix) + type, record_text(own));
}

bool node_journals::overrule_successors(const std::string& type) {
  journal_record record = record_of(type, self_.member);
  record.cluster_id = self_.cluster_id;
  record.overruled.clear();
  for (const auto& [member, each] : records_of(type)) {
    for (const std::uint64_t key : each->successors) {
      if (!has_number(record.overruled, key)) {
        record.overruled.push_back(key);
      }
    }
  }
  if (record.overruled.empty()) {
    return false;
  }
  publish(type, std::move(record));
  return true;
}

void node_journals::publish_exclusion(const std::string& type, bool is_excluded) {
  transport_.post([this, type, is_excluded] {
    host_.write_record(std::string(excluded_key_prefix) + type,
                       is_excluded ? std::optional(record_text(true)) : std::nullopt);
    std::unique_lock lock(mutex_);
    types_[type].is_excluded = is_excluded;
    lock.unlock();
    on_exclusion_(type);
  });
}

std::set<member_id> node_journals::excluded_hosts(const std::string& type) const {
  const auto found = types_.find(type);
  if (found == types_.end()) {
    return {};
  }
  std::set<member_id> excluded = found->second.excluded;
  if (found->second.is_excluded) {
    excluded.insert(self_.member);
  }
  return excluded;
}

std::vector<host_journals> node_journals::other_hosts_of(const std::string& type) const {
  const std::lock_guard lock(mutex_);
  const auto found = types_.find(type);
  if (found == types_.end()) {
    return {};
  }
  std::vector<host_journals> others;
  bool is_older = true;
  for (const member_id each : found->second.hosts) {
    is_older = is_older && each != self_.member;
    if (each == self_.member || !addresses_.contains(each)) {
      continue;
    }
    others.push_back({each, addresses_.at(each), is_older});
    if (const auto record = found->second.others.find(each);
        record != found->second.others.end() && record->second.cluster_id == self_.cluster_id) {
      others.back().journal_ids = record->second.journal_ids;
    }
  }
  return others;
}

std::vector<std::pair<member_id, const journal_record*>> node_journals::records_of(
    const std::string& type) const {
  std::vector<std::pair<member_id, const journal_record*>> records;
  if (const auto found = types_.find(type); found != types_.end() && self_.member != 0) {
    records.emplace_back(self_.member, &found->second.own);
    for (const auto& [member, each] : found->second.others) {
      records.emplace_back(member, &each);
    }
  }
  std::erase_if(records,
                [&](const auto& each) { return each.second->cluster_id != self_.cluster_id; });
  return records;
}

claimant node_journals::self() const {
  const std::lock_guard lock(mutex_);
  return self_;
}

type_hosts node_journals::hosts_of(const std::string& type) const {
  const std::lock_guard lock(mutex_);
  const auto found = types_.find(type);
  if (found == types_.end()) {
    return {};
  }
  const std::vector<member_id>& hosts = found->second.hosts;
  type_hosts result{.is_user = found->second.is_user,
                    .is_host = has_number(hosts, self_.member),
                    .has_hosts = !hosts.empty(),
                    .is_newest_host = !hosts.empty() && hosts.back() == self_.member};
  for (const auto& [member, each] : records_of(type)) {
    if (member == self_.member || !has_number(hosts, member)) {
      continue;
    }
    result.has_checked_host = result.has_checked_host || each->is_checked;
    if (result.journal_id == 0 && each->checked_id != 0) {
      result.address = addresses_.at(member);
      result.journal_id = each->checked_id;
    }
  }
  return result;
}

bool node_journals::may_replace(const std::string& type, std::uint64_t cluster_id,
                                std::uint64_t claim_key) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(
             given_up_, [&](const auto& each) { return has_number(each.second, cluster_id); }) ||
         std::ranges::any_of(records_of(type), [&](const auto& each) {
           return has_number(each.second->overruled, claim_key);
         });
}

journal_record node_journals::record_of(const std::string& type, member_id member) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [writer, each] : records_of(type)) {
    if (writer == member) {
      return *each;
    }
  }
  return {};
}

std::string node_journals::problem_of(const std::string& type) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [member, each] : records_of(type)) {
    if (!each->problem.empty() && addresses_.contains(member)) {
      return "on " + addresses_.at(member) + ", " + each->problem;
    }
  }
  return {};
}

void node_journals::publish_projections(const std::string& type, projection_record record) {
  transport_.post([this, type, record = std::move(record)] {
    host_.write_record(std::string(projections_key_prefix) + type, record_text(record));
    const std::lock_guard lock(mutex_);
    types_[type].own_projections = record;
  });
}

std::map<member_id, projection_record> node_journals::projections_of(
    const std::string& type) const {
  const std::lock_guard lock(mutex_);
  std::map<member_id, projection_record> records;
  if (const auto found = types_.find(type); found != types_.end()) {
    records = found->second.projections;
    records[self_.member] = found->second.own_projections;
  }
  return records;
}

void node_journals::publish_holds(const std::string& type, deletion_holds holds) {
  transport_.post([this, type, holds = std::move(holds)] {
    host_.write_record(std::string(holds_key_prefix) + type,
                       holds.empty() ? std::nullopt : std::optional(record_text(holds)));
    const std::lock_guard lock(mutex_);
    types_[type].holds[0] = holds;
  });
}

deletion_holds node_journals::holds_of(const std::string& type) const {
  const std::lock_guard lock(mutex_);
  deletion_holds longest;
  if (const auto found = types_.find(type); found != types_.end()) {
    for (const auto& [member, holds] : found->second.holds) {
      for (const auto& [name, seconds] : holds) {
        longest[name] = std::max(longest[name], seconds);
      }
    }
  }
  return longest;
}

void node_journals::publish_pinned_file(const std::string& type, const std::string& address) {
  transport_.post([this, type, address] { add_pinned_files(type, {address}); });
}

// The write is posted, because the gossip may be in the middle of a change.
void node_journals::add_pinned_files(const std::string& type, std::set<std::string> addresses) {
  const std::lock_guard lock(mutex_);
  std::set<std::string>& known = types_[type].pinned_files;
  const std::size_t former = known.size();
  known.merge(addresses);
  if (known.size() != former) {
    transport_.post([this, type] { write_pinned_files(type); });
  }
}

void node_journals::write_pinned_files(const std::string& type) {
  const known_type& known = types_.at(type);
  host_.write_record(std::string(pinned_key_prefix) + type, record_text(known.pinned_files));
  if (known.on_files) {
    known.on_files(known.pinned_files);
  }
}

void node_journals::share_pinned_files(const std::string& type, std::set<std::string> addresses,
                                       files_handler on_change) {
  transport_.post([this, type, addresses = std::move(addresses), on_change = std::move(on_change)] {
    std::unique_lock lock(mutex_);
    types_[type].pinned_files.insert(addresses.begin(), addresses.end());
    types_[type].on_files = on_change;
    lock.unlock();
    write_pinned_files(type);
  });
}

bool node_journals::have_shared_files(const std::string& type,
                                      const std::vector<std::string>& addresses) const {
  const std::lock_guard lock(mutex_);
  const auto found = types_.find(type);
  return std::ranges::all_of(addresses_, [&](const auto& each) {
    return each.first == self_.member || std::ranges::count(addresses, each.second) == 0 ||
           (found != types_.end() && found->second.file_sharers.contains(each.first));
  });
}

bool node_journals::has_pinned_file(const std::string& type, const std::string& address) const {
  const std::lock_guard lock(mutex_);
  const auto found = types_.find(type);
  return found != types_.end() && found->second.pinned_files.contains(address);
}

bool node_journals::is_pinned_file_repeated(const std::string& type,
                                            const std::string& address) const {
  const std::lock_guard lock(mutex_);
  const auto found = types_.find(type);
  return addresses_.size() <= 1 ||
         (found != types_.end() && found->second.repeated_files.contains(address));
}

bool node_journals::has_all_records() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::all_of(addresses_, [this](const auto& each) {
    return each.first == self_.member || writers_.contains(each.first);
  });
}

void node_journals::publish_database(const std::string& type, database_record record) {
  transport_.post([this, type, record] {
    host_.write_record(
        std::string(database_key_prefix) + type,
        record == database_record() ? std::nullopt : std::optional(record_text(record)));
  });
}

std::map<std::string, database_record> node_journals::databases_of(const std::string& type) const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, database_record> records;
  if (const auto found = types_.find(type); found != types_.end()) {
    for (const auto& [member, record] : found->second.databases) {
      if (addresses_.contains(member)) {
        records[addresses_.at(member)] = record;
      }
    }
  }
  return records;
}

}  // namespace casty::cluster
