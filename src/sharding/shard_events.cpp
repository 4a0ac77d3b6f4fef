// `sharded_ref::events_of`: a journal that reads the events of one replicated shard.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/sharding/entity_ref.hpp"
#include "sharding/shard_runner.hpp"

namespace casty::detail {

namespace {

class events_of_one_shard final : public event_journal {
 public:
  events_of_one_shard(const actor_handle& shard_actor, std::uint32_t number) noexcept
      : shard_actor_(shard_actor), number_(number) {}

  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    const auto pass_on = [=, number = number_](const sharding::shard_runner& runner) {
      runner.type().storage->shards().read(number, previous, count_max, done);
    };
    sharding::tell(shard_actor_, sharding::runner_event(pass_on));
  }

  void persist(std::string_view /*entity*/, std::uint64_t /*previous*/,
               std::vector<stored_value> /*events*/, reply_to<journal_status> done) override {
    refuse(done);
  }
  void load(std::string_view /*entity*/, std::uint64_t /*previous*/, std::size_t /*count_max*/,
            reply_to<event_page> done) override {
    refuse(done);
  }
  void save_snapshot(std::string_view /*entity*/, stored_snapshot /*snapshot*/,
                     std::uint32_t /*keep*/, reply_to<journal_status> done) override {
    refuse(done);
  }
  void load_snapshot(std::string_view /*entity*/, reply_to<snapshot_result> done) override {
    refuse(done);
  }
  void delete_to(std::string_view /*entity*/, std::uint64_t /*sequence*/,
                 reply_to<journal_status> done) override {
    refuse(done);
  }
  void entities(std::string_view /*previous*/, std::size_t /*count_max*/,
                reply_to<entity_page> done) override {
    refuse(done);
  }

 private:
  template <class Reply>
  static void refuse(const reply_to<Reply>& done) {
    done.tell(refusal<Reply>(
        {errc::bad_argument, "the journal of events_of is for projections, and can only read"}));
  }

  actor_handle shard_actor_;
  std::uint32_t number_;
};

}  // namespace

journal events_of_shard(const shard_actors& shards, std::uint32_t shard) {
  (void)sharding::storage_behind(shards);  // throws on a client
  if (shard >= shards->size()) {
    throw error(errc::bad_argument, "events_of: the shard is " + std::to_string(shard) +
                                        ", but the type has the shards 0 to " +
                                        std::to_string(shards->size() - 1));
  }
  return std::make_shared<events_of_one_shard>((*shards)[shard], shard);
}

}  // namespace casty::detail
