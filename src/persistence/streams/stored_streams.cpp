#include "persistence/streams/stored_streams.hpp"

#include <utility>

namespace casty::streams {

namespace {

class journal_of_copy final : public event_journal {
 public:
  journal_of_copy(std::shared_ptr<stream_store> store, std::uint32_t shard) noexcept
      : store_(std::move(store)), shard_(shard) {}

  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    store_->load(shard_, entity, previous, count_max, std::move(done));
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    store_->load_snapshot(shard_, entity, std::move(done));
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    store_->entities(shard_, previous, count_max, std::move(done));
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    store_->events(shard_, previous, count_max, std::move(done));
  }

  void persist(std::string_view /*entity*/, std::uint64_t /*previous*/,
               std::vector<stored_value> /*events*/, reply_to<journal_status> done) override {
    refuse(done);
  }
  void save_snapshot(std::string_view /*entity*/, stored_snapshot /*snapshot*/,
                     std::uint32_t /*keep*/, reply_to<journal_status> done) override {
    refuse(done);
  }
  void delete_to(std::string_view /*entity*/, std::uint64_t /*sequence*/,
                 reply_to<journal_status> done) override {
    refuse(done);
  }

 private:
  static void refuse(const reply_to<journal_status>& done) {
    done.tell({errc::bad_argument, "only the primary of a shard writes to its stream"});
  }

  std::shared_ptr<stream_store> store_;
  std::uint32_t shard_;
};

}  // namespace

journal stored_stream(std::shared_ptr<stream_store> store, std::uint32_t shard) {
  return journal(std::make_shared<journal_of_copy>(std::move(store), shard));
}

}  // namespace casty::streams
