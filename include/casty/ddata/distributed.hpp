/// @file
/// `distributed_data`: creates the handles of shared structures.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "casty/cluster/system.hpp"
#include "casty/ddata/barrier.hpp"         // IWYU pragma: export
#include "casty/ddata/counter.hpp"         // IWYU pragma: export
#include "casty/ddata/lock.hpp"            // IWYU pragma: export
#include "casty/ddata/map.hpp"             // IWYU pragma: export
#include "casty/ddata/options.hpp"         // IWYU pragma: export
#include "casty/ddata/queue.hpp"           // IWYU pragma: export
#include "casty/ddata/set.hpp"             // IWYU pragma: export
#include "casty/ddata/structure_info.hpp"  // IWYU pragma: export
#include "casty/ddata/topic.hpp"           // IWYU pragma: export

namespace casty {

/// The result of `node.distributed()`. A second call with the same name returns the same object. It
/// throws bad_argument if its options differ.
///
/// A structure is identified by its kind and its name, of 1 to 256 bytes. Creating a handle sends
/// no message. Handles can be copied, and may outlive their node. The functions throw
/// `casty::error` with bad_name or bad_argument.
///
/// Operations are linearizable, also while nodes fail. Those of one thread on one key take effect
/// in the order of the calls. Their futures fail with:
///
/// - timeout or unavailable. A change may have been applied, or may still be.
/// - mailbox_full if 65,536 operations or 64 MiB are open on this node, and the shard has its share
/// of them. Nothing was sent.
/// - too_large for a value above 1 MiB, or a key above 64 KiB
/// - schema_mismatch if a stored value cannot be read as the type of the handle
/// - bad_argument for a lifetime that is not positive, or a negative delay
/// - system_terminated
///
/// @thread  Any.
class distributed_data {
 public:
  [[nodiscard]] distributed_counter counter(std::string_view name,
                                            const structure_options& options = {}) const {
    return distributed_counter({port_, {detail::data_kind::counter, name, &options}});
  }
  template <class Key, class Value>
  [[nodiscard]] distributed_map<Key, Value> map(std::string_view name,
                                                const structure_options& options = {}) const {
    return distributed_map<Key, Value>(
        {port_,
         {detail::data_kind::map, name, &options, detail::key_codec_of<Key>(),
          detail::data_codec_of<Value>()}});
  }
  template <class Element>
  [[nodiscard]] distributed_set<Element> set(std::string_view name,
                                             const structure_options& options = {}) const {
    return distributed_set<Element>(
        {port_, {detail::data_kind::set, name, &options, detail::key_codec_of<Element>()}});
  }
  template <class Element>
  [[nodiscard]] distributed_queue<Element> queue(std::string_view name,
                                                 const structure_options& options = {}) const {
    return distributed_queue<Element>(
        {port_,
         {detail::data_kind::queue, name, &options, nullptr, detail::data_codec_of<Element>()}});
  }
  template <class Message>
  [[nodiscard]] distributed_topic<Message> topic(std::string_view name,
                                                 const structure_options& options = {}) const {
    return distributed_topic<Message>(
        {port_,
         {detail::data_kind::topic, name, &options, nullptr, detail::data_codec_of<Message>()}});
  }

  /// Each call returns another owner.
  [[nodiscard]] distributed_lock lock(std::string_view name,
                                      const structure_options& options = {}) const {
    return distributed_lock(
        {port_, {detail::data_kind::lock, name, &options, nullptr, nullptr, 1}});
  }
  /// Each call returns another owner.
  [[nodiscard]] distributed_semaphore semaphore(std::string_view name, std::uint32_t permits,
                                                const structure_options& options = {}) const {
    return distributed_semaphore(
        {port_, {detail::data_kind::semaphore, name, &options, nullptr, nullptr, permits}});
  }
  [[nodiscard]] distributed_barrier barrier(std::string_view name,
                                            const structure_options& options = {}) const {
    return distributed_barrier({port_, {detail::data_kind::barrier, name, &options}});
  }

  /// Lists the structures in use, ordered by kind and name. Pass `next` of each page until it is at
  /// the end. A structure that exists all that time appears once; the pages are not a snapshot.
  ///
  /// Fails with timeout if a shard does not reply in 15 s.
  ///
  /// @cost  A request to each shard.
  [[nodiscard]] future<data_page<structure_info>> structures(const page_cursor& cursor = {}) const;

  friend bool operator==(const distributed_data&, const distributed_data&) = default;

 private:
  friend clustered_actor_system;
  friend cluster_client;

  explicit distributed_data(std::shared_ptr<ddata::client_port> port) noexcept
      : port_(std::move(port)) {}

  std::shared_ptr<ddata::client_port> port_;
};

}  // namespace casty
