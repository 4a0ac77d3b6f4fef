/// @file
/// A store of the agreed log in memory. A copy of it is a backup.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "consensus/log_store.hpp"

namespace casty::simulation {

class memory_store final : public consensus::store_client {
 public:
  [[nodiscard]] consensus::store_reply execute(const consensus::store_request& request) override {
    return std::visit([this](const auto& each) { return run(each); }, request);
  }
  /// As an operator does. The lists stay.
  void delete_log() { run(consensus::replace_log{.expected_hash = head_.hash}); }

 private:
  [[nodiscard]] consensus::store_reply run(const consensus::read_log& request) const {
    consensus::store_reply reply{.head = head_};
    if (head_.last > request.previous && !entries_.contains(request.previous + 1)) {
      reply.snapshot = snapshot_;
      return reply;
    }
    for (auto each = entries_.upper_bound(request.previous);
         each != entries_.end() && reply.entries.size() < consensus::read_log::entries_max;
         ++each) {
      reply.entries.push_back(each->second);
    }
    return reply;
  }
  consensus::store_reply run(const consensus::append_entry& request) {
    if (head_.hash != request.expected.hash ||
        (request.starts_term && head_.beat != request.expected.beat)) {
      return {};
    }
    entries_[++head_.last] = request.entry;
    head_.hash = request.hash;
    if (request.starts_term) {
      lead_ = head_.beat = request.hash;
    }
    return {.is_written = true};
  }
  consensus::store_reply run(const consensus::renew_lead& request) {
    if (lead_ != request.lead) {
      return {};
    }
    head_.beat = request.beat;
    return {.is_written = true};
  }
  consensus::store_reply run(const consensus::store_snapshot& request) {
    if (head_.hash != request.expected_hash) {
      return {};
    }
    snapshot_ = request.snapshot;
    entries_.erase(entries_.begin(), entries_.upper_bound(request.delete_to));
    return {.is_written = true};
  }
  consensus::store_reply run(const consensus::replace_log& request) {
    if (head_.hash != request.expected_hash) {
      return {};
    }
    head_ = request.head;
    lead_ = 0;
    snapshot_ = request.snapshot;
    entries_.clear();
    return {.is_written = true};
  }
  [[nodiscard]] consensus::store_reply run(const consensus::read_list& request) const {
    const auto found = lists_.find(request.type);
    return {.list = found == lists_.end() ? std::string() : found->second.bytes};
  }
  consensus::store_reply run(const consensus::keep_list& request) {
    consensus::keep_list& stored = lists_[request.type];
    if (stored.version > request.version) {
      return {};
    }
    stored = request;
    return {.is_written = true};
  }

  consensus::log_head head_;
  std::uint64_t lead_ = 0;
  consensus::shared_bytes snapshot_;
  std::map<std::uint64_t, consensus::shared_bytes> entries_;
  std::map<std::string, consensus::keep_list> lists_;  // by type
};

}  // namespace casty::simulation
