#include "cluster/driver/store_discovery.hpp"

#include <utility>
#include <variant>

#include "casty/core/error.hpp"

namespace casty::cluster {

store_discovery::store_discovery(first_state if_new, const former_cluster* former)
    : if_new_(std::move(if_new)), former_(former) {
  begin_again();
}

void store_discovery::begin_again() {
  consensus::agreed_log_events& events = *this;
  reader_ = std::make_unique<consensus::log_reader>(events);
  stored_.reset();
  request_ = consensus::read_log{};
}

// After a write, the store has the cluster of this node, or that of a faster one.
const cluster_state* store_discovery::receive(const consensus::store_reply& reply) {
  if (!std::holds_alternative<consensus::read_log>(request_)) {
    begin_again();
    return nullptr;
  }
  if (reader_->is_contradicted_by(reply)) {
    throw error(errc::corrupt,
                "the store lacks the entry after " + std::to_string(reader_->position().index));
  }
  if (reply.snapshot != nullptr) {
    reader_->restore(*reply.snapshot);
  }
  for (const consensus::shared_bytes& each : reply.entries) {
    reader_->apply(*each);
  }
  if (reader_->position().index < reply.head.last) {
    request_ = consensus::read_log{.previous = reader_->position().index};
    return nullptr;
  }
  if (stored_ != nullptr && !is_behind_former()) {
    return stored_.get();
  }
  const cluster_state next = next_state();
  request_ = consensus::first_content(reply.head.hash, next.get().cluster_id, next.get().index,
                                      next.snapshot());
  return nullptr;
}

// A backup may also be older than the last take-over. The founders identify such a cluster.
bool store_discovery::is_behind_former() const {
  if (former_ == nullptr) {
    return false;
  }
  const cluster_state::content& own = former_->state.get();
  const cluster_state::content& found = stored_->get();
  return found.cluster_id == own.cluster_id
             ? former_->is_contradicted || found.index < own.index
             : found.founders == own.founders && found.take_overs < own.take_overs;
}

// The later of both states names the copies that have the newest events.
cluster_state store_discovery::next_state() {
  if (former_ == nullptr) {
    return cluster_state(if_new_);
  }
  const auto age = [](const cluster_state& state) {
    return std::pair(state.get().take_overs, state.get().index);
  };
  cluster_state next =
      stored_ != nullptr && age(*stored_) > age(former_->state) ? *stored_ : former_->state;
  next.take_over(if_new_.cluster_id);
  return next;
}

cluster_state& store_discovery::stored() {
  if (stored_ == nullptr) {
    throw error(errc::corrupt, "the store has entries, but no snapshot");
  }
  return *stored_;
}

void store_discovery::committed(std::uint64_t index, byte_view command) {
  stored().apply(index, decode_command(command));
}

void store_discovery::term_started(std::uint64_t index, std::uint64_t term,
                                   consensus::log_id leader) {
  candidate_won(index, term, leader, {});
}

void store_discovery::candidate_won(std::uint64_t index, std::uint64_t /*term*/,
                                    consensus::log_id leader, byte_view description) {
  stored().start_term(index, leader, description);
}

void store_discovery::restore(std::uint64_t /*index*/, byte_view state) {
  stored_ = std::make_unique<cluster_state>(state);
}

}  // namespace casty::cluster
