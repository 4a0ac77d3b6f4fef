// The actor of an export or an import. It has a dedicated thread, because it blocks on its file.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/explained_future.hpp"
#include "archive/exporter.hpp"
#include "archive/importer.hpp"
#include "archive/retirement.hpp"
#include "archive/type_drop.hpp"
#include "cluster/services/transfers.hpp"
#include "core/error_detail.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/services/system_services.hpp"

namespace casty {

namespace archive {
namespace {

using cluster::transfer_order;

struct run_transfer {
  transfer_order order;
  cluster::transfer_callback done;
  std::uint64_t number;  // see `node_transfers`
};

// An export limits the shards as long as this node is a member. So the attempts continue until each
// part has replied, also after the command has ended.
task<bool> try_to_clean_up(exporter* exporting, logger log) {
  try {
    co_await exporting->clean_up();
  } catch (const error& failed) {
    log.warning("some shards have not ended an export yet",
                {{"reason", detail::detail_of(failed)}});
    co_return false;
  }
  co_return true;
}

// Shards with a former state wait for their former copies.
task<archive_summary> import_files(part_client* client, transfer_order order) {
  importer importing(*client, std::move(order.importing));
  const duration began = client->now();
  try {
    archive_summary summary = co_await importing.run(order.paths);
    co_return summary;
  } catch (const error& failed) {
    if (failed.code() == errc::corrupt && !importing.has_reached_parts()) {
      throw error(errc::corrupt,
                  std::string(detail::detail_of(failed)) +
                      "; nothing was imported; use a whole, unchanged copy of the file");
    }
    if (failed.code() != errc::unavailable || importing.has_reached_parts() ||
        client->now() - began < part_timeout) {
      throw;
    }
    throw error(errc::unavailable,
                "the shards do not start; before a first import, all nodes need empty journals "
                "and an empty data_dir: " +
                    std::string(detail::detail_of(failed)));
  }
}

task<behavior<run_transfer>> run(actor_context<run_transfer> ctx, run_transfer request) {
  using enum transfer_order::verb;
  transfer_order& order = request.order;
  part_client client(detail::ref_access::get(ctx.self()).actor);
  const bool is_final = order.exporting.is_final;
  const bool allows_omissions = order.exporting.allows_omissions;
  cluster::node_transfers& transfers = client.services().transfers;
  order.exporting.on_progress = [&,
                                 hook = order.exporting.on_progress](const archive_progress& at) {
    transfers.note_export(request.number, client.now());
    hook(at);
  };
  exporter exporting(client, std::move(order.exporting));
  archive_summary summary;
  journal_status status;
  try {
    if (order.action == export_archive) {
      transfers.note_export(request.number, client.now());
      auto running =
          exporting.run(order.paths.at(0), [&] { return transfers.is_replaced(request.number); });
      summary = co_await running;
    } else if (order.action == import_archive) {
      summary = co_await import_files(&client, order);
    } else if (order.action == drop) {
      summary = co_await drop_type(&client, order);
    } else if (order.action == retire) {
      co_await retire_projection(client, order.type, order.projection);
      ctx.log().warning("an operator has retired a projection",
                        {{"type", order.type}, {"projection", order.projection}});
    } else {
      co_await resume_shards(client);
    }
  } catch (...) {
    status = detail::current_failure();
  }
  const char* const command = order.action == resume           ? "resume"
                              : order.action == retire         ? "retire"
                              : order.only_plans               ? "plan-drop"
                              : order.action == drop           ? "drop"
                              : order.action == export_archive ? "export"
                                                               : "import";
  if (status.failed()) {
    ctx.log().warning("a command has failed", {{"command", command}, {"reason", status.detail}});
  } else {
    ctx.log().info("a command has finished", {{"command", command}, {"events", summary.events}});
  }
  for (std::uint32_t at = 0; at < summary.omissions; ++at) {
    ctx.log().write(allows_omissions ? log_level::info : log_level::error,
                    "an archive may lack data", {{"reason", summary.notes[at]}});
  }
  client.set_timeout(duration::seconds(5));
  auto cleaning = try_to_clean_up(&exporting, ctx.log());
  bool is_clean = co_await cleaning;
  if (!is_clean && status.failed() && is_final) {
    status.detail += "; shards may stay closed until casty cluster resume";
  }
  transfers.end(request.number);
  request.done(status, std::move(summary));
  client.set_timeout(part_timeout);
  while (!is_clean && !client.services().sessions.view()->has_left) {
    auto pausing = client.pause(duration::seconds(1));
    co_await pausing;
    auto repeating = try_to_clean_up(&exporting, ctx.log());
    is_clean = co_await repeating;
  }
  co_return behaviors::stopped;
}

journal_status failure_of_omissions(const archive_summary& summary, bool allows_omissions) {
  if (allows_omissions || summary.omissions == 0) {
    return {};
  }
  std::string text = "the archive is written, but incomplete; to accept that, set allows_omissions";
  for (std::uint32_t at = 0; at < summary.omissions; ++at) {
    text.append(text.ends_with('.') ? " " : ". ").append(summary.notes[at]);
  }
  return {errc::unavailable, std::move(text)};
}

template <class Reply>
future<Reply> start_for_future(clustered_actor_system& node, std::string_view subject,
                               transfer_order order) {
  const explained_reply<Reply> reply(detail::services_of(node), subject);
  future<Reply> ended = reply.take_future();
  const bool allows_omissions = order.exporting.allows_omissions;
  cluster::start_transfer(
      node, std::move(order),
      [=](const journal_status& status, [[maybe_unused]] const archive_summary& summary) {
        if constexpr (std::is_same_v<Reply, archive_summary>) {
          reply.complete(status.failed() ? status : failure_of_omissions(summary, allows_omissions),
                         summary);
        } else {
          reply.complete(status, {});
        }
      });
  return ended;
}

}  // namespace
}  // namespace archive

void cluster::start_transfer(clustered_actor_system& node, transfer_order order,
                             transfer_callback done) {
  using archive::run_transfer;
  detail::cluster_services_of(node).require_member("an export or import");
  node_transfers& transfers = detail::cluster_services_of(node).transfers;
  const std::uint64_t number = transfers.begin(detail::services_of(node)->now(),
                                               order.action == transfer_order::verb::resume);
  if (number == 0) {
    done({errc::conflict, "an export or an import is running on this node"}, {});
    return;
  }
  for (archive::progress_hook* const hook :
       {&order.exporting.on_progress, &order.importing.on_progress}) {
    if (!*hook) {
      *hook = [](const archive_progress& /*progress*/) {};
    }
  }
  const auto handler = [](actor_context<run_transfer>& ctx, run_transfer&& request) {
    return archive::run(ctx, std::move(request));
  };
  detail::actor_handle actor;
  try {
    actor = detail::spawn_top(detail::services_of(node), behaviors::receive<run_transfer>(handler),
                              {}, {.mailbox = {}, .dispatcher = dispatcher::blocking});
  } catch (...) {
    transfers.end(number);
    done(detail::current_failure(), {});
    return;
  }
  detail::ref_access::make<run_transfer>(actor).tell(
      run_transfer{std::move(order), std::move(done), number});
}

future<archive_summary> clustered_actor_system::export_archive(const std::string& path,
                                                               export_options options) {
  return archive::start_for_future<archive_summary>(
      *this, " export",
      {cluster::transfer_order::verb::export_archive, {path}, std::move(options)});
}

future<archive_summary> clustered_actor_system::import_archive(std::vector<std::string> paths,
                                                               import_options options) {
  return archive::start_for_future<archive_summary>(
      *this, " import",
      {cluster::transfer_order::verb::import_archive, std::move(paths), {}, std::move(options)});
}

future<shards_resumed> clustered_actor_system::resume_after_export() {
  return archive::start_for_future<shards_resumed>(*this, " opening of the shards", {});
}

}  // namespace casty
