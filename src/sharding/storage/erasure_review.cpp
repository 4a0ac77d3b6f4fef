#include "sharding/storage/erasure_review.hpp"

#include <optional>

#include "cluster/services/entity_erasure.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::sharding {

namespace {

constexpr duration descendant_check_timeout = duration::seconds(60);

// Each line stands for data that someone has to delete, so none is left out.
void report_failed_check(const type_storage& type, const std::string& id,
                         const journal_status& status) {
  if (!status.failed() || status.failure == errc::system_terminated) {
    return;
  }
  const std::string name = type.layout().type + '/' + id;
  type.node().log().warning("ctx.erase() may have left data of an entity",
                            {{"entity", name}, {"reason", status.detail}});
  type.limits().meter().incomplete_erasure.change([&](std::optional<detail::entity_trouble>& last) {
    last = {name,
            "may still have data in a descendant, or in a history that is set aside. The log has "
            "the reason",
            detail::services_of(type.node())->now().count()};
  });
}

}  // namespace

journal_status check_side_histories(const cluster::node_services& services,
                                    const storage_layout& layout, const std::string& id) {
  const auto view = services.copies.view_of(layout.type);
  if (view == nullptr) {
    return {};
  }
  for (const auto& [member, record] : view->records) {
    for (const cluster::side_history& each : record->histories) {
      if (cluster::has_shard_bit(each.shards, layout.part_of(id))) {
        return {errc::conflict,
                "the entity is erased, except in the history " + std::to_string(each.number) +
                    " of its shard, which is set aside; see: casty cluster discard --help"};
      }
    }
  }
  return {};
}

void report_remaining_data(const std::shared_ptr<type_storage>& type, const std::string& id) {
  const storage_layout& layout = type->layout();
  report_failed_check(*type, id, check_side_histories(type->services(), layout, id));
  if (!layout.descendant_separator.empty() && !layout.is_singleton) {
    const auto done = [type, id](const journal_status& status, bool /*has_existed*/) {
      report_failed_check(*type, id, status);
    };
    cluster::review_descendants(detail::services_of(type->node()),
                                {layout.type, id, descendant_check_timeout, done});
  }
}

}  // namespace casty::sharding
