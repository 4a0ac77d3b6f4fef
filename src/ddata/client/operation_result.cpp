#include "ddata/client/operation_result.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include "casty/wire/detail/sorted_tables.hpp"
#include "ddata/client/gathering.hpp"

namespace casty::ddata {

namespace {

// The stored value has another schema than the expected one, or both have hash tables. Returns true
// if they are equal for the handle. The operation then expects the stored bytes, and runs again.
bool compare_values(operation& sent, const record& stored) {
  const detail::data_codec& codec = *sent.target->values;
  const auto recoded = [&](std::string_view label, std::string_view value) {
    wire::detail::sorted_tables tables;  // NOLINT(misc-const-correctness): the encoder changes it
    wire::byte_buffer bytes;
    codec.recode(bytes, label.empty() ? *codec.label : label_in(label), bytes_of(value),
                 sent.target->drops_unknown_fields);
    return bytes;
  };
  const std::string_view body = sent.body();
  auto fields = comparison_fields::from(record_reader(body).next());
  try {
    if (!std::ranges::equal(recoded(stored.key, stored.value).view(),
                            recoded(fields.expected_label, fields.expected).view())) {
      sent.reply.give({});
      return false;
    }
  } catch (const std::exception& failed) {
    sent.fail(errc::schema_mismatch, failed.what());
    return false;
  }
  fields.expected_label = stored.key;
  fields.expected = stored.value;
  sent.bytes.replace(sent.bytes.size() - body.size(), body.size(), fields.bytes());
  return true;
}

// For a comparison of hash tables that the shard has found false. If that was the second step,
// another writer may have stored an equal value in another order. So it returns to the first step.
bool compares_again(operation& sent) {
  const std::string_view body = sent.body();
  auto fields = comparison_fields::from(record_reader(body).next());
  if (!fields.expected_label.empty()) {
    return false;
  }
  const std::string label = encoded_label(sent.target->values->stored().whole);
  fields.expected_label = label;
  sent.bytes.replace(sent.bytes.size() - body.size(), body.size(), fields.bytes());
  return true;
}

// Returns false if the operation must run again.
bool complete(operation& sent, const record& reply, const result_context& context) {
  if (sent.claim != 0) {
    sent.code == op_code::subscribe ? context.subscriptions.receive(sent, reply, context.now)
                                    : context.claims.receive(sent, reply, context.now);
  } else if (sent.is_check) {
    context.gates.receive(sent, reply);
  } else if (reply.code == code_of(reply_code::failed)) {
    sent.fail(failure_in(reply.number), reply.value);
  } else if (const std::shared_ptr<gathering> whole = sent.whole) {
    whole->receive(std::move(sent), reply, context.lanes);
  } else if (sent.code == op_code::compare_and_set && reply.code == code_of(reply_code::value)) {
    return !sent.reply.is_open() || !compare_values(sent, reply);
  } else if (sent.ends_batch && reply.number == 0 && sent.reply.is_open() && compares_again(sent)) {
    return false;
  } else {
    wire::type_label label;
    sent.reply.give(outcome_of(*sent.target, reply, label));
  }
  return true;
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
    if (reply.code == code_of(reply_code::again) || !complete(each, reply, context)) {
      deferred.push_back(std::move(each));
    }
  }
  for (; !deferred.empty(); deferred.pop_back()) {
    context.lanes.add_first(std::move(deferred.back()));
  }
}

}  // namespace casty::ddata
