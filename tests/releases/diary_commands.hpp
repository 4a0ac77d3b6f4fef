/// @file
/// Entities of mixed_node.cpp with one protocol in all releases. Since 0.4, their handlers use
/// reminders, the outbox and erasure.
#pragma once

#include <string>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

namespace bank {

/// Stores its verb as a note, except for `read`. `remind` and `send` cause a later note, and
/// `erase` erases the diary. In release 0.3, these three only reply `earlier`.
struct Use {
  std::string verb;
  casty::reply_to<std::string> reply_to;
};
struct Note {
  std::string text;
};
struct Diary : casty::protocol<Use, Note> {};

inline constexpr int diaries_count = 24;

#if __has_include("casty/persistence/command_context.hpp")
using diary_context = casty::command_context<Diary>;

inline bool try_verb(diary_context& ctx, const std::string& verb, const std::string& next_id) {
  if (verb == "remind") {
    ctx.reminders().once("note", Note{"reminded"}, casty::duration::seconds(1));
  } else if (verb == "send") {
    ctx.outbox().tell(casty::entity_type<Diary>("diaries")[next_id], Note{"received"});
  } else if (verb == "erase") {
    ctx.erase();
  } else {  // neither call is a first use
    ctx.reminders().cancel("unknown");
    ctx.after_commit([] {});
  }
  return true;
}
#else
using diary_context = casty::actor_context<Diary>;

inline bool try_verb(diary_context& /*ctx*/, const std::string& verb,
                     const std::string& /*next_id*/) {
  return verb == "write";
}
#endif

inline casty::behavior<Diary> diary(const std::string& id, const casty::journal& journal) {
  namespace behaviors = casty::behaviors;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "diaries/" + id,
      .journal = journal,
      .initial_state = std::string("begin"),
      .on_event = casty::on_event<Note>(
          [](const std::string& notes, const Note& e) { return notes + ',' + e.text; }),
      .on_command = casty::on_command<Diary>(
          [next_id = std::to_string((std::stoi(id) + 1) % diaries_count)](
              diary_context& ctx, const std::string& notes, const Use& m) -> casty::effect<Note> {
            if (m.verb == "read" || !try_verb(ctx, m.verb, next_id)) {
              m.reply_to.tell(m.verb == "read" ? notes : std::string("earlier"));
              return behaviors::same;
            }
            m.reply_to.tell(std::string("done"));
            return behaviors::persisted(Note{m.verb});
          },
          [](const Note& m) { return behaviors::persisted(m); }),
      .snapshots = {.events = 2}});
}

/// Returns the reply or the error of each diary.
inline std::string use_diaries(casty::clustered_actor_system& node,
                               const casty::sharded_ref<Diary>& diaries, const std::string& verb) {
  std::string line;
  for (int id = 0; id < diaries_count; ++id) {
    const auto reply = node.ask<Use>(diaries[std::to_string(id)], verb)
                           .within(casty::duration::seconds(100))
                           .wait();
    line += (reply ? *reply : std::string(to_string(reply.error()))) + ' ';
  }
  return line;
}

}  // namespace bank
