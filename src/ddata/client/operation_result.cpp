#include "ddata/client/operation_result.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "ddata/client/gathering.hpp"

namespace casty::ddata {

namespace {

// The stored value has another schema than the expected one. If both are equal in the schema of the
// handle, the operation is repeated with the stored bytes as the expected ones.
void compare_schemas(operation&& sent, const record& stored, batch_lanes& lanes) {
  const detail::data_codec& codec = *sent.target->values;
  const auto recoded = [&](const record& value) {
    wire::byte_buffer bytes;
    codec.recode(bytes, value.key.empty() ? *codec.label : label_in(value.key),
                 bytes_of(value.value), sent.target->drops_unknown_fields);
    return bytes;
  };
  record fields = record_reader(sent.bytes).next();
  try {
    if (!std::ranges::equal(recoded(stored).view(),
                            recoded(record_reader(fields.other).next()).view())) {
      sent.reply.give({});
      return;
    }
  } catch (const std::exception& failed) {
    sent.fail(errc::schema_mismatch, failed.what());
    return;
  }
  const std::string expected = encoded({.key = stored.key, .value = stored.value});
  fields.other = expected;
  sent.bytes = encoded(fields);
  lanes.add(std::move(sent));
}

void complete(operation&& sent, const record& reply, const result_context& context) {
  if (sent.claim != 0) {
    context.claims.receive(sent, reply, context.now);
  } else if (sent.code == op_code::define) {
    context.gates.receive(*sent.target, reply);
  } else if (reply.code == code_of(reply_code::failed)) {
    sent.fail(failure_in(reply.number), reply.value);
  } else if (const std::shared_ptr<gathering> whole = sent.whole) {
    whole->receive(std::move(sent), reply, context.lanes);
  } else if (sent.code != op_code::compare_and_set || reply.code != code_of(reply_code::value)) {
    wire::type_label label;
    sent.reply.give(outcome_of(*sent.target, reply, label));
  } else if (sent.reply.is_open()) {
    compare_schemas(std::move(sent), reply, context.lanes);
  }
}

}  // namespace

void complete(open_batch& batch, const result_context& context) {
  const data_replies& replies = batch.replies;
  const record refusal{
      .code = code_of(reply_code::failed), .number = replies.refusal, .value = replies.bytes};
  std::vector<operation> deferred;
  record_reader reader(replies.bytes);
  for (operation& each : batch.operations) {
    const record reply = replies.refusal == 0 ? reader.next() : refusal;
    if (reply.code != code_of(reply_code::again)) {
      complete(std::move(each), reply, context);
    } else {
      deferred.push_back(std::move(each));
    }
  }
  context.lanes.add_first(std::move(deferred));
}

}  // namespace casty::ddata
