/// @file
/// Plays scenario files of the Raft core: each line is a command, followed by its output, which is
/// indented. See tests/consensus/scenarios/README.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "support/raft_world.hpp"

namespace support {

class raft_scenario {
 public:
  /// Returns the file with the current output.
  ///
  /// @throws  `std::runtime_error` if a rule of Raft is broken or a command is unknown.
  [[nodiscard]] static std::string play(const std::string& file) {
    raft_scenario scenario;
    std::istringstream lines(file);
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("  ")) {
        continue;  // earlier output
      }
      scenario.output_ << line << '\n';
      if (!line.empty() && line[0] != '#') {
        scenario.run(line);
      }
    }
    return scenario.output_.str();
  }

 private:
  using ids = std::vector<std::uint64_t>;

  struct command {
    std::string name = {};
    std::vector<std::string> words = {};  // without options
    ids members = {};                     // those words that are numbers
    ids chosen = {};                      // NAME=1,2
    std::string option = {};              // its name
  };

  static command parse(const std::string& line) {
    command parsed;
    std::istringstream words(line);
    words >> parsed.name;
    for (std::string word; words >> word;) {
      const std::size_t equals = word.find('=');
      if (equals != std::string::npos) {
        parsed.option = word.substr(0, equals);
        std::istringstream numbers(word.substr(equals + 1));
        for (std::string number; std::getline(numbers, number, ',');) {
          parsed.chosen.push_back(std::stoull(number));
        }
      } else {
        parsed.words.push_back(word);
        if (std::ranges::all_of(word, [](char each) { return each >= '0' && each <= '9'; })) {
          parsed.members.push_back(std::stoull(word));
        }
      }
    }
    return parsed;
  }

  void run(const std::string& line) {
    const command given = parse(line);
    if (given.name == "nodes") {
      build(given);
    } else if (world_ == nullptr) {
      throw std::runtime_error("a scenario begins with 'nodes'");
    } else if (given.name == "advance") {
      world_->run(duration::milliseconds(std::stoll(given.words.at(0))));
    } else if (given.name == "wait") {
      for (std::uint64_t passed = 0; passed < given.members.at(0); passed += 50) {
        world_->run(duration::milliseconds(50));
        settle(given);
      }
    } else if (given.name == "deliver") {
      deliver(given);
    } else if (given.name == "settle") {
      settle(given);
    } else if (given.name == "write") {
      write(given);
    } else if (given.name == "members") {
      set_members(given);
    } else if (given.name == "messages") {
      for (const raft_world::flying& each : world_->network()) {
        print(text_of(each.message));
      }
    } else if (given.name == "state") {
      for (const auto& [id, each] : world_->nodes()) {
        print(state_of(each));
      }
    } else {
      run_on_member(given, given.members.at(0));
    }
  }

  void run_on_member(const command& given, std::uint64_t id) {
    if (given.name == "campaign") {
      world_->campaign(id);
    } else if (given.name == "propose") {
      world_->propose(id, given.words.at(1));
    } else if (given.name == "resign") {
      world_->resign(id);
    } else if (given.name == "snapshot") {
      world_->save_snapshot(id);
    } else if (given.name == "crash") {
      world_->crash(id);
    } else if (given.name == "restart") {
      if (world_->runs(id)) {
        world_->crash(id);
      }
      world_->restart(id);
    } else if (given.name == "wipe") {
      print(std::to_string(id) + " is now " + std::to_string(world_->wipe(id)));
    } else {
      throw std::runtime_error("unknown command '" + given.name + "'");
    }
  }

  void build(const command& given) {
    const std::size_t voters = given.chosen.empty() ? given.members.at(0) : given.chosen.at(0);
    const bool is_small = given.words.size() > 1 && given.words[1] == "small";
    world_ = std::make_unique<raft_world>(
        1, given.members.at(0), voters,
        raft_world::faults{.has_small_messages = is_small, .is_manual = true});
    world_->observe([this](std::uint64_t id, const consensus::raft_output& output) {
      report(std::to_string(id), output);
    });
  }

  void deliver(const command& given) {
    std::vector<consensus::raft_message> taken;
    for (std::size_t at = 0; at < world_->network().size();) {
      const consensus::raft_message& message = world_->network()[at].message;
      if (given.members.empty() || contains(given.members, message.to)) {
        taken.push_back(world_->take_message(at));
      } else {
        ++at;
      }
    }
    for (const consensus::raft_message& each : taken) {
      if (contains(given.chosen, each.from) || contains(given.chosen, each.to)) {
        continue;  // lost
      }
      world_->deliver(each);
      if (given.option == "twice") {
        world_->deliver(each);
      }
    }
  }

  // Runs until no message is in transit, and all writes are durable.
  void settle(const command& given) {
    bool is_busy = true;
    while (is_busy) {
      is_busy = !world_->network().empty();
      deliver({.chosen = given.chosen, .option = given.option});
      for (const auto& [id, each] : world_->nodes()) {
        while (!each.writes.empty() && !contains(given.chosen, id)) {
          world_->finish_write(id);
          is_busy = true;
        }
      }
    }
  }

  void write(const command& given) {
    const raft_node& node = world_->nodes().at(given.members.at(0));
    const std::uint64_t last = given.chosen.empty() ? UINT64_MAX : given.chosen.at(0);
    while (!node.writes.empty() && node.writes.front().write.number <= last) {
      world_->finish_write(node.id);
    }
  }

  void set_members(const command& given) {
    std::vector<consensus::log_member> members;
    for (const std::uint64_t id : given.members) {
      members.push_back({.id = id});
    }
    for (const std::uint64_t id : given.chosen) {
      members.push_back({.id = id, .is_leaving = true});
    }
    world_->set_members(members);
  }

  [[nodiscard]] static bool contains(const ids& list, std::uint64_t id) {
    return std::ranges::find(list, id) != list.end();
  }
  void print(const std::string& line) { output_ << "  " << line << '\n'; }

  void report(const std::string& id, const consensus::raft_output& output) {
    if (output.restore) {
      print(id + " restores the snapshot of " + std::to_string(output.restore->index));
    }
    for (const consensus::entry& each : output.committed) {
      print(id + " applies " + std::to_string(each.index) + ", " +
            (each.kind == consensus::entry_kind::command
                 ? text_of(*each.data)
                 : "start of term " + std::to_string(each.term)));
    }
    for (const consensus::proposal_outcome& each : output.outcomes) {
      constexpr const char* outcomes[] = {"applied", "refused", "unknown"};
      print(id + " request " + std::to_string(each.request) + ": " +
            outcomes[static_cast<std::size_t>(each.result)]);
    }
  }

  [[nodiscard]] static std::string text_of(const std::vector<std::byte>& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
  [[nodiscard]] static std::string text_of(const consensus::log_ids& voters) {
    std::string text;
    for (const consensus::log_id id : voters) {
      text += (text.empty() ? "" : ",") + std::to_string(id);
    }
    return text;
  }

  [[nodiscard]] static std::string state_of(const raft_node& node) {
    std::ostringstream text;
    text << node.id << ": ";
    if (node.core == nullptr) {
      text << "down";
      return text.str();
    }
    const consensus::leadership seen = node.core->current_leadership();
    const consensus::raft_log& log = node.core->log();
    text << "term " << seen.term << ", "
         << (seen.leader == 0         ? "no leader"
             : seen.leader == node.id ? "leads"
                                      : "follows " + std::to_string(seen.leader))
         << ", log " << log.last_index() << "/" << log.last_term() << ", committed "
         << node.core->committed() << ", voters " << text_of(log.voters());
    if (!node.writes.empty()) {
      text << ", writes " << node.writes.front().write.number << "-"
           << node.writes.back().write.number;
    }
    return text.str();
  }

  // The content of messages.
  static void describe(std::ostream& text, const consensus::vote_request& content) {
    text << (content.is_trial ? "pre_vote" : "vote") << ", last entry " << content.last_index << "/"
         << content.last_term << (content.is_handed_over ? ", handed over" : "");
  }
  static void describe(std::ostream& text, const consensus::vote_reply& content) {
    text << (content.is_trial ? "pre_vote " : "vote ")
         << (content.is_granted ? "granted" : "refused");
  }
  static void describe(std::ostream& text, const consensus::append_request& content) {
    text << "append after " << content.previous_index << "/" << content.previous_term;
    for (const consensus::entry& each : content.entries) {
      text << " " << each.index << "/" << each.term;
    }
    text << ", committed " << content.committed;
  }
  static void describe(std::ostream& text, const consensus::append_reply& content) {
    text << (content.is_matching ? "matches up to " : "differs, next is ") << content.index;
  }
  static void describe(std::ostream& text, const consensus::install_request& content) {
    text << "snapshot of " << content.index << "/" << content.term << ", from byte "
         << content.offset << " of " << content.size;
  }
  static void describe(std::ostream& text, const consensus::install_reply& content) {
    text << "snapshot of " << content.index
         << (content.is_complete ? " is complete" : ", next is " + std::to_string(content.offset));
  }
  static void describe(std::ostream& text, const consensus::campaign_now& content) {
    text << "campaign now, last entry " << content.last_index << "/" << content.last_term;
  }
  static void describe(std::ostream& text, const consensus::forwarded_command& content) {
    text << "request " << content.request;
  }
  static void describe(std::ostream& text, const consensus::refused_command& content) {
    text << "request " << content.request << " refused";
  }
  [[nodiscard]] static std::string text_of(const consensus::raft_message& message) {
    std::ostringstream text;
    text << message.from << " -> " << message.to << " term " << message.term << ": ";
    std::visit([&](const auto& content) { describe(text, content); }, message.content);
    return text.str();
  }

  std::ostringstream output_;
  std::unique_ptr<raft_world> world_;
};

}  // namespace support
