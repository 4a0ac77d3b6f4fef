#include "arguments.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

#include <CLI/CLI.hpp>

#include "casty/core/version.hpp"
#include "help_texts.hpp"
#include "observe/query.hpp"

namespace tool {

namespace {

// CLI11 would take the next option for the value.
CLI::Option* add_text(CLI::App& command, const std::string& name, auto& value) {
  return command.add_option(name, value)->check([](const std::string& text) {
    return text.empty() || text.starts_with('-') ? "a value is missing" : "";
  });
}

// "-" stands for the standard input or output.
CLI::Option* add_path(CLI::App& command, auto& value) {
  return command.add_option("PATH", value)->required()->check([](const std::string& text) {
    return text.empty() || (text.starts_with('-') && text != "-") ? "a value is missing" : "";
  });
}

class parser {
 public:
  parser() {
    describe(program_, "");
    add_inspections();
    add_journal();
    add_cluster();
  }

  std::optional<arguments> parse(std::vector<std::string> words) {
    const bool sends = std::ranges::count(words, "--send") != 0;
    std::ranges::reverse(words);
    try {
      program_.parse(words);
    } catch (const CLI::CallForVersion&) {
      print("casty " + std::string(casty::version()) + "\n");
      return std::nullopt;
    } catch (const CLI::CallForHelp&) {
      print(program_.help());
      return std::nullopt;
    } catch (const CLI::ExtrasError& wrong) {
      const std::string advice = sends ? "; write the JSON as one argument, in single quotes" : "";
      throw usage_error(wrong.what() + advice + hint());
    } catch (const CLI::ParseError& wrong) {
      throw usage_error(wrong.what() + hint());
    }
    if (result_.asked == command::entity && result_.is_confirmed && !result_.erases &&
        result_.dropped.empty() && result_.retried.empty() && result_.message.empty()) {
      throw usage_error("--yes requires --erase, --drop, --retry or --send" + hint());
    }
    if (result_.asked == command::dump && result_.dumps_events == result_.dumps_states) {
      throw usage_error("choose either --events or --states" + hint());
    }
    if (!has_command_) {
      throw usage_error("a command is missing" + hint());
    }
    if (is_id_encoded_) {
      decode_id();
    }
    return result_;
  }

 private:
  void decode_id() {
    try {
      result_.id = casty::observe::percent_decoded(result_.id);
    } catch (const casty::observe::query_failure&) {
      throw usage_error("with --encoded, each % in the ID needs two hexadecimal digits" + hint());
    }
  }

  static void print(const std::string& text) {
    if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
      throw std::runtime_error("cannot write to the standard output");
    }
  }

  std::string hint() {
    std::string words;
    for (const CLI::App* each = &program_; !each->get_subcommands().empty();) {
      each = each->get_subcommands().front();
      words += ' ' + each->get_name();
    }
    return "; see casty" + words + " --help";
  }

  static void describe(CLI::App& described, const std::string& help) {
    described.formatter_fn(
        [help](const CLI::App*, const std::string&, CLI::AppFormatMode) { return help_of(help); });
    described.set_version_flag("--version", "");
    described.require_subcommand(0, 1);
  }

  CLI::App& add_group(const std::string& name) {
    CLI::App& added = *program_.add_subcommand(name);
    describe(added, name);
    return added;
  }

  CLI::App& add_command(CLI::App& group, const std::string& name, command asked) {
    CLI::App& added = *group.add_subcommand(name);
    const std::string& parent = group.get_name();
    describe(added, parent == "cluster" ? "cluster " + name : parent == "journal" ? parent : name);
    added.add_flag("--json", result_.is_json);
    add_text(added, "--node", result_.node);
    added.callback([this, asked] {
      result_.asked = asked;
      has_command_ = true;
    });
    return added;
  }

  // Scripts pass --yes to each change, also to one that does not ask.
  CLI::App& add_change(CLI::App& group, const std::string& name, command asked) {
    CLI::App& added = add_command(group, name, asked);
    added.add_flag("--yes", result_.is_confirmed);
    return added;
  }

  void add_inspections() {
    add_command(program_, "top", command::top).add_flag("--once", result_.is_once);
    CLI::App& tree = add_command(program_, "tree", command::tree);
    tree.add_option("PATH", result_.path);
    tree.add_option("--depth", result_.depth)->check(CLI::Range(1, 64));
    CLI::App& entity = add_command(program_, "entity", command::entity);
    add_text(entity, "TYPE", result_.type)->required();
    entity.add_option("ID", result_.id)->required();
    CLI::Option* const erase = entity.add_flag("--erase", result_.erases);
    CLI::Option* const work = entity.add_flag("--work", result_.lists_work)->excludes(erase);
    CLI::Option* const retry = add_text(entity, "--retry", result_.retried)->excludes(erase, work);
    CLI::Option* const drop =
        add_text(entity, "--drop", result_.dropped)->excludes(erase, work, retry);
    CLI::Option* const send =
        add_text(entity, "--send", result_.message)->excludes(erase, work, retry, drop);
    // As a second value of --send, CLI11 would split an array at its commas.
    entity.add_option("JSON", result_.message_json)->needs(send);
    entity.add_flag("--create", result_.may_create)->needs(send);
    entity.add_flag("--show", result_.shows_data)->excludes(erase, work, retry, drop, send);
    entity.add_flag("--yes", result_.is_confirmed);
    entity.add_flag("--encoded", is_id_encoded_);
    add_text(add_command(program_, "entities", command::entities), "TYPE", result_.type)
        ->required();
    CLI::App& dump = add_command(program_, "dump", command::dump);
    add_text(dump, "TYPE", result_.type)->required();
    dump.add_flag("--events", result_.dumps_events);
    dump.add_flag("--states", result_.dumps_states);
  }

  void add_journal() {
    CLI::App& group = add_group("journal");
    const auto add = [&](const std::string& name, command asked) -> CLI::App& {
      CLI::App& added = add_command(group, name, asked);
      add_text(added, "--journal", result_.journal);
      add_text(added, "--file", result_.path)->excludes("--journal")->excludes("--node");
      return added;
    };
    add("entities", command::journal_entities);
    CLI::App& events = add("events", command::journal_events);
    events.add_option("ID", result_.id)->required();
    events.add_flag("--encoded", is_id_encoded_);
    add("tail", command::journal_tail).add_option("-n", result_.count)->check(CLI::Range(1, 1000));
    add("check", command::journal_check);
    add_text(add_change(group, "accept-loss", command::journal_accept_loss), "--file", result_.path)
        ->required();
  }

  void add_cluster() {
    CLI::App& group = add_group("cluster");
    add_command(group, "members", command::members);
    add_command(group, "leader", command::leader);
    add_command(group, "clients", command::clients);
    add_command(group, "shards", command::shards);
    add_command(group, "data", command::data);
    add_change(group, "leave", command::leave);
    add_text(add_change(group, "remove", command::remove), "ADDRESS", result_.address)->required();
    add_text(add_change(group, "form", command::form), "--without", result_.excluded)->required();
    add_change(group, "take-over", command::take_over);
    add_text(add_change(group, "claim", command::claim), "TYPE", result_.type)->required();
    CLI::App& recover = add_change(group, "recover", command::recover);
    add_text(recover, "TYPE", result_.type)->required();
    recover.add_option("SHARD", result_.shards)->check([](const std::string& text) {
      return !text.empty() && text.find_first_not_of("0123456789,-") == std::string::npos
                 ? ""
                 : "'" + text + "' is not a shard; use a number, or a list such as 0-3,7";
    });
    add_text(recover, "--keep", result_.history)->excludes("SHARD");
    add_text(add_change(group, "forget", command::forget), "ADDRESS", result_.address)->required();
    CLI::App& discard = add_change(group, "discard", command::discard);
    add_text(discard, "TYPE", result_.type)->required();
    add_text(discard, "HISTORY", result_.history)->required();
    add_change(group, "drain", command::drain).add_flag("--cancel", result_.is_cancelled);
    CLI::App& backup = add_change(group, "backup", command::backup);
    add_text(backup, "TYPE", result_.type)->required();
    add_text(backup, "PATH", result_.path)->required();
    add_transfers(group);
  }

  // An option takes one value each time, so that a path can follow it.
  void add_transfers(CLI::App& group) {
    CLI::App& exporting = add_change(group, "export", command::export_archive);
    add_path(exporting, result_.path);
    exporting.add_flag("--allow-omissions", result_.allows_omissions);
    exporting.add_flag("--final", result_.is_final);
    add_text(exporting, "--skip", result_.skipped)->allow_extra_args(false);
    CLI::App& importing = add_change(group, "import", command::import_archive);
    add_path(importing, result_.paths);
    importing.add_flag("--paused", result_.is_paused);
    importing.add_flag("--allow-omissions", result_.allows_omissions);
    add_text(importing, "--skip", result_.skipped)->allow_extra_args(false);
    add_text(importing, "--skip-names", result_.skipped_names)->allow_extra_args(false);
    add_text(importing, "--rename", result_.renamed)->allow_extra_args(false);
    add_change(group, "resume", command::resume);
    CLI::App& drop = add_change(group, "drop", command::drop);
    add_text(drop, "TYPE", result_.type)->required();
    add_text(drop, "--without", result_.excluded)->allow_extra_args(false);
    CLI::App& retire = add_change(group, "retire", command::retire);
    add_text(retire, "TYPE", result_.type)->required();
    add_text(retire, "PROJECTION", result_.projection)->required();
    add_command(group, "status", command::status);
  }

  CLI::App program_{"", "casty"};
  arguments result_;
  bool has_command_ = false;
  bool is_id_encoded_ = false;  // --encoded
};

}  // namespace

std::optional<arguments> parse(const std::vector<std::string>& words) {
  return parser().parse(words);
}

}  // namespace tool
