#include "consensus/etcd/etcd_store.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "consensus/etcd/etcd_gateway.hpp"
#include "persistence/checksum.hpp"

namespace casty::consensus {

namespace {

using step = etcd_transaction::step;

constexpr std::size_t digits = 20;
constexpr std::size_t piece_bytes = std::size_t{512} * 1024;
// An entry has up to 1 MiB, and a reply of an early etcd 3.4 at most 4 MiB.
constexpr std::size_t page_entries_min = 3;
constexpr duration first_request_timeout = duration::seconds(5);

std::string padded(std::uint64_t number) {
  const std::string text = std::to_string(number);
  return std::string(digits - text.size(), '0') + text;
}

// 0 if the key does not exist.
std::uint64_t number_in(const etcd_result::pairs& found, std::size_t position = 0) {
  std::uint64_t number = 0;
  if (!found.empty()) {
    const std::string& text = found.front().second;
    const std::size_t end = (position + 1) * digits;
    if (text.size() < end ||
        std::from_chars(text.data() + end - digits, text.data() + end, number).ptr !=
            text.data() + end) {
      throw error(errc::corrupt, "etcd: the key " + found.front().first +
                                     " was not written by casty; choose another prefix");
    }
  }
  return number;
}

std::string_view text_in(const shared_bytes& bytes) {
  return {reinterpret_cast<const char*>(bytes->data()), bytes->size()};
}

shared_bytes bytes_in(const std::string& text) {
  const byte_view bytes = std::as_bytes(std::span(text));
  return std::make_shared<const std::vector<std::byte>>(bytes.begin(), bytes.end());
}

// The first key after all that begin with a folder, which ends with '/'.
std::string end_of(std::string folder) {
  folder.back() = '0';
  return folder;
}

class etcd_store final : public store_client {
 public:
  etcd_store(const agreed_log_settings& settings, const std::string& cluster,
             net::name_lookup look_up)
      : gateway_(settings, std::move(look_up)),
        root_(settings.prefix + (settings.prefix.ends_with('/') ? "" : "/") + cluster + '/') {}

  // etcd checks the rights for all steps, also if a condition fails.
  void prepare() {
    const etcd_transaction never{
        .conditions = {{root_ + "head", std::nullopt}, {root_ + "head", "?"}},
        .steps = {{step::kind::read, root_, end_of(root_)}, remove_range(root_, end_of(root_))}};
    std::string reasons;
    for (std::size_t attempt = 0; attempt < gateway_.servers(); ++attempt) {
      try {
        (void)gateway_.execute(never, first_request_timeout);
        return;
      } catch (const error& failed) {
        const std::string text = failed.what();
        const std::string reason = text.substr(text.find("etcd at "));
        if (reasons.find(reason) == std::string::npos) {
          reasons += (reasons.empty() ? "" : "; ") + reason;
        }
      }
    }
    if (reasons.find("permission denied") != std::string::npos) {
      reasons += "; the user needs readwrite for the prefix " + root_;
    }
    throw error(errc::unavailable, reasons);
  }

  store_reply execute(const store_request& request) override {
    return std::visit([this](const auto& each) { return run(each); }, request);
  }

 private:
  [[nodiscard]] step read_key(const char* name) const { return {step::kind::read, root_ + name}; }
  [[nodiscard]] step put(const std::string& name, std::string value) const {
    return {step::kind::put, root_ + name, std::move(value)};
  }
  static step remove_range(std::string from, std::string end) {
    return {step::kind::remove, std::move(from), std::move(end)};
  }
  [[nodiscard]] std::string entry_key(std::uint64_t index) const {
    return root_ + "log/" + padded(index);
  }
  [[nodiscard]] etcd_transaction::condition has_hash(std::uint64_t hash) const {
    return {root_ + "hash", hash == 0 ? std::nullopt : std::optional(padded(hash))};
  }

  // The reply has the head. The ranges of `steps` begin at position 3.
  std::pair<store_reply, std::vector<etcd_result::pairs>> read_with_head(std::vector<step> steps) {
    steps.insert(steps.begin(), {read_key("head"), read_key("hash"), read_key("beat")});
    etcd_result found = gateway_.execute({.steps = std::move(steps)}, store_timeout);
    const store_reply reply{
        .server = found.connection,
        .head = {number_in(found.ranges.at(0)), number_in(found.ranges.at(0), 1),
                 number_in(found.ranges.at(1)), number_in(found.ranges.at(2))}};
    return {reply, std::move(found.ranges)};
  }

  // A read may have failed because of its size, so the next one is small.
  store_reply run(const read_log& request) {
    const std::size_t count = std::exchange(page_entries_, page_entries_min);
    const std::string first = entry_key(request.previous + 1);
    auto [reply, ranges] =
        read_with_head({{step::kind::read, first, entry_key(request.previous + 1 + count)}});
    page_entries_ = std::min(2 * count, read_log::entries_max);
    const etcd_result::pairs& entries = ranges.at(3);
    if (reply.head.last > request.previous && (entries.empty() || entries.front().first != first)) {
      return read_snapshot(reply.head.cluster_id);
    }
    for (const auto& [key, value] : entries) {
      reply.entries.push_back(bytes_in(value));
    }
    return reply;
  }

  // Each piece has its own request and timeout. Its key has the checksum of the whole snapshot.
  store_reply read_snapshot(std::uint64_t cluster_id) {
    auto [reply, ranges] = read_with_head({read_key("snapshot")});
    if (reply.head.cluster_id != cluster_id) {
      throw error(errc::unavailable, "etcd: the log was replaced during a read");
    }
    const etcd_result::pairs& last = ranges.at(3);
    const std::string folder = "pieces/" + padded(number_in(last)) + '/';
    std::string whole;
    for (std::uint64_t piece = 0; piece < number_in(last, 1); ++piece) {
      const etcd_result::pairs found = stored(folder + padded(piece));
      if (found.empty()) {
        if (stored("snapshot") != last) {
          throw error(errc::unavailable, "etcd: the snapshot was replaced during a read");
        }
        break;
      }
      whole += found.front().second;
    }
    if (last.empty() || whole.size() != number_in(last, 1) * piece_bytes) {
      throw error(errc::corrupt, "etcd: the snapshot below " + root_ + " is incomplete");
    }
    reply.snapshot = bytes_in(whole + last.front().second.substr(2 * digits));
    return reply;
  }

  store_reply run(const append_entry& request) {
    const log_head& head = request.expected;
    const std::string hash = padded(request.hash);
    etcd_transaction append{
        .conditions = {has_hash(head.hash)},
        .steps = {put("head", padded(head.cluster_id) + padded(head.last + 1)), put("hash", hash),
                  put("log/" + padded(head.last + 1), std::string(text_in(request.entry)))}};
    if (request.starts_term) {
      append.conditions.push_back({root_ + "beat", padded(head.beat)});
      append.steps.insert(append.steps.end(), {put("lead", hash), put("beat", hash)});
    }
    return write(append);
  }

  store_reply run(const renew_lead& request) {
    return write({.conditions = {{root_ + "lead", padded(request.lead)}},
                  .steps = {put("beat", padded(request.beat))}});
  }

  store_reply run(const store_snapshot& request) {
    return write_snapshot(
        request.snapshot,
        {.conditions = {has_hash(request.expected_hash)},
         .steps = {remove_range(entry_key(0), entry_key(request.delete_to + 1))}});
  }

  store_reply run(const replace_log& request) {
    const log_head& head = request.head;
    return write_snapshot(request.snapshot,
                          {.conditions = {has_hash(request.expected_hash)},
                           .steps = {put("head", padded(head.cluster_id) + padded(head.last)),
                                     put("hash", padded(head.hash)), put("lead", padded(0)),
                                     put("beat", padded(head.beat)),
                                     remove_range(entry_key(0), end_of(root_ + "log/"))}});
  }

  etcd_result::pairs stored(const std::string& name) {
    return gateway_.execute({.steps = {{step::kind::read, root_ + name}}}, store_timeout)
        .ranges.at(0);
  }

  store_reply run(const read_list& request) {
    const etcd_result::pairs found = stored("types/" + request.type);
    (void)number_in(found);  // checks the form
    return {.list = found.empty() ? std::string() : found.front().second.substr(digits)};
  }

  // It repeats only after another node has changed the list.
  store_reply run(const keep_list& request) {
    const std::string name = "types/" + request.type;
    while (true) {
      const etcd_result::pairs found = stored(name);
      if (number_in(found) > request.version) {
        return {};
      }
      etcd_transaction replace;
      replace.conditions.push_back(
          {root_ + name, found.empty() ? std::nullopt : std::optional(found.front().second)});
      replace.steps.push_back(put(name, padded(request.version) + request.bytes));
      if (store_reply reply = write(replace); reply.is_written) {
        return reply;
      }
    }
  }

  // The last transaction deletes the pieces of all other snapshots, also of one that another node
  // is writing. So each further transaction requires the key `begun` of its own pieces.
  store_reply write_snapshot(const shared_bytes& snapshot, etcd_transaction last) {
    std::string_view rest = text_in(snapshot);
    const std::string name = padded(detail::checksum(*snapshot));
    const std::string folder = "pieces/" + name + '/';
    std::uint64_t pieces = 0;
    for (; rest.size() > piece_bytes; rest.remove_prefix(piece_bytes), ++pieces) {
      etcd_transaction part{
          .conditions = last.conditions,
          .steps = {put(folder + padded(pieces), std::string(rest.substr(0, piece_bytes)))}};
      if (pieces == 0) {
        part.steps.push_back(put(folder + "begun", name));
        last.conditions.push_back({root_ + folder + "begun", name});
      }
      if (store_reply reply = write(part); !reply.is_written) {
        return reply;
      }
    }
    last.steps.insert(last.steps.end(),
                      {put("snapshot", name + padded(pieces) + std::string(rest)),
                       remove_range(root_ + "pieces/", root_ + folder),
                       remove_range(end_of(root_ + folder), end_of(root_ + "pieces/"))});
    return write(last);
  }

  store_reply write(const etcd_transaction& transaction) {
    const etcd_result result = gateway_.execute(transaction, store_timeout);
    return {.server = result.connection, .is_written = result.has_succeeded};
  }

  etcd_gateway gateway_;
  std::string root_;
  std::size_t page_entries_ = read_log::entries_max;
};

}  // namespace

std::unique_ptr<store_client> connect_to_etcd(const agreed_log_settings& settings,
                                              const std::string& cluster,
                                              net::name_lookup look_up) {
  auto store = std::make_unique<etcd_store>(settings, cluster, std::move(look_up));
  store->prepare();
  return store;
}

}  // namespace casty::consensus
