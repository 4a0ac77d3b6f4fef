#include "ddata/client/listing.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "casty/ddata/distributed.hpp"
#include "ddata/client/client_port.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty {

namespace ddata {

namespace {

static_assert(code_of(structure_kind::barrier) == code_of(data_kind::barrier));
static_assert(code_of(structure_kind::topic) == code_of(data_kind::topic));

data_page<structure_info> structures_in(detail::data_outcome& outcome) {
  data_page<structure_info> page{{}, std::move(*outcome.next)};
  for (const listed_structure& each : wire::decode<shard_list>(outcome.value).structures) {
    page.entries.push_back({static_cast<structure_kind>(kind_in(each.id)), each.id.substr(1),
                            each.size, each.holders, each.waiters, each.producers, each.delayed,
                            each.failed, time_in(each.age_ns)});
  }
  return page;
}

}  // namespace

// Names spread unevenly, so each shard sends twice its share of a page.
listing::listing(open_reply reply, const page_cursor& cursor, std::uint32_t num_shards)
    : reply_(std::move(reply)),
      after_id_(cursor.last_key_.value_or("")),
      rows_per_shard_(std::max(2 * list_rows_max / num_shards, 16U)),
      missing_(num_shards) {
  if (cursor.is_at_end()) {
    finish();
  }
}

void listing::add(std::uint32_t shard, const data_replies& replies) {
  shard_list part;
  try {
    part = wire::decode<shard_list>(bytes_of(replies.bytes));
  } catch (const error&) {
    reply_.fail(errc::corrupt, "the list of shard " + std::to_string(shard) + " is not valid");
    return;
  }
  for (const listed_structure& each : part.structures) {
    const auto [known, is_new] = structures_.try_emplace(each.id, each);
    known->second.size += is_new ? 0 : each.size;
  }
  if (part.has_more && !part.structures.empty()) {
    const std::string& last = part.structures.back().id;
    last_complete_ = std::min(last_complete_.value_or(last), last);
  }
  if (--missing_ == 0) {
    finish();
  }
}

void listing::finish() {
  shard_list page;
  page_cursor next;
  for (auto& [id, each] : structures_) {
    if (page.structures.size() == list_rows_max || (last_complete_ && id > *last_complete_)) {
      break;
    }
    page.structures.push_back(std::move(each));
    next.last_key_ = id;
  }
  next.is_at_end_ = !last_complete_ && page.structures.size() == structures_.size();
  wire::byte_buffer bytes;
  wire::encode(bytes, page);
  reply_.give({.value = bytes.view(), .next = &next});
}

}  // namespace ddata

future<data_page<structure_info>> distributed_data::structures(const page_cursor& cursor) const {
  using page = data_page<structure_info>;
  const ddata::port_settings& settings = port_->settings();
  detail::ask_state* const ask = detail::open_future(
      *settings.home, detail::data_reply_of<page, &ddata::structures_in>, duration::max());
  ask->head.tag = detail::pack_timeout(structure_options().timeout);
  detail::describe_request(ask, " structures");
  auto listed = detail::ask_access::make<future<page>>(ask);
  ddata::open_reply reply(ask);
  if (detail::current_trace.is_active()) [[unlikely]] {
    reply.begin_span("data structures", {});
  }
  port_->request_survey(
      {.page = std::make_shared<ddata::listing>(std::move(reply), cursor, settings.num_shards)});
  return listed;
}

}  // namespace casty
