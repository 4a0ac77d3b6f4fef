#include "ddata/shard/shard_layout.hpp"

#include <string>
#include <utility>

#include "casty/persistence/detail/journal_client.hpp"
#include "casty/sharding/sharded.hpp"
#include "core/reject_if.hpp"
#include "ddata/format/record.hpp"

namespace casty::ddata {

stored_value layout_event(const shard_settings& settings, std::uint32_t running_shards) {
  const stored_type type({"casty.data_layout", 1, "casty.data_layout/1*"});
  const bool may_differ = settings.num_shards == sharding_options().num_shards;
  const std::string text =
      encoded({.number = settings.num_shards, .count = may_differ ? running_shards : 0});
  const byte_view bytes = bytes_of(text);
  return {type, {bytes.begin(), bytes.end()}};
}

task<bool> check_layout(detail::cell* self, const shard_settings& settings,
                        std::uint32_t running_shards, bool may_store) {
  const std::string& entity = settings.entity_prefix;
  const detail::journal_use use{entity, 0, "checking the number of shards"};
  for (;;) {
    auto loading = detail::ask_journal<event_page>(self, [&](reply_to<event_page> done) {
      settings.journal->load(entity, 0, 1, std::move(done));
    });
    result<event_page> loaded = co_await loading;
    const event_page page = detail::settled_reply(std::move(loaded), use);
    if (page.last != 0) {
      const record layout =
          record_reader(page.events.empty() ? "" : text_of(page.events[0].bytes)).next();
      const std::uint64_t stored = layout.count != 0 ? layout.count : layout.number;
      const std::uint32_t wanted = layout.count != 0 ? running_shards : settings.num_shards;
      reject_if(stored != wanted, "the journal has '" + settings.type + "' with " +
                                      std::to_string(stored) + " shards, but num_shards is " +
                                      std::to_string(wanted));
      co_return true;
    }
    if (!may_store) {
      co_return false;
    }
    auto storing = detail::ask_journal<journal_status>(self, [&](reply_to<journal_status> done) {
      settings.journal->persist(entity, 0, {layout_event(settings, running_shards)},
                                std::move(done));
    });
    result<journal_status> status = co_await storing;
    if (!status || status->failure != errc::conflict) {  // a conflict: another shard was faster
      (void)detail::settled_reply(std::move(status), use);
      co_return true;
    }
  }
}

}  // namespace casty::ddata
