// The views. Each one gets the state of the page and a function for requests, and returns elements.
import { amount, card, chart, counted, element, load, mono, pill, queued, soft, table, time, whole } from "./parts.js";

const MOVE_SHOWN_MS = 20000;
const INCOMPLETE = "A busy worker has not replied, so its actors are missing here.";
const LOCAL_KINDS = ["blocked_handler", "slow_journal", "await_cycle", "restart_loop", "hot_entity", "long_mailbox", "busy_actor",
  "failing_asks", "failing_journal", "failing_entities", "slow_entity", "stuck_worker", "overloaded_workers", "full_gateway", "incomplete"];

export const searchHash = ({ type, id }) => `#entities?${new URLSearchParams({ type, id })}`;

// Adds the other signs of trouble to the findings. `findings_text` of casty top has the same rules.
export function findingsOf({ findings: found, not_alive: death, not_ready: unready, is_complete: isComplete, activity }) {
  const note = (kind, text) => !found.some((each) => each.kind === kind) && { kind, text, is_problem: false };
  return [
    death,
    ...found,
    unready && !["starting", "not_ready"].includes(unready.kind) && note(unready.kind, unready.text),
    activity.rates.ask_failures > 0 && note("failing_asks", "Asks have failed since the last look."),
    !isComplete && note("incomplete", INCOMPLETE),
  ].filter(Boolean);
}

function findings(list) {
  const line = (tone, label, text) => element("div.finding", pill(label, tone), element("p", text));
  return element("section.card.findings",
    list.map((each) => line(each.is_problem ? "bad" : "note", each.kind.replaceAll("_", " "), each.text)),
    list.length === 0 && line("good", "all well", "Nothing is stuck, slow or failing on this node."));
}

function statePill(actor) {
  const tones = { running: "bad", restarting: "bad", waiting: "note" };
  return actor.is_in_cycle ? pill("in a cycle", "bad") : pill(actor.state, tones[actor.state]);
}

const activityOf = (actor) => actor.activity + (actor.seconds === null ? "" : `, for ${time(actor.seconds)}`);

function actorTable(heading, actors, nameOf, ifEmpty) {
  const hasActivity = actors.some((each) => each.activity);
  return table([heading, "State", ...(hasActivity ? ["Activity"] : []), "#Mailbox"], actors.map((each) => [
    mono(nameOf(each)), statePill(each), ...(hasActivity ? [activityOf(each)] : []), queued(each.mailbox),
  ]), ifEmpty);
}

function stats(history) {
  const now = history.at(-1).activity;
  const stat = (title, valueOf, text, remark, tone = "") => element("section.card.stat." + tone,
    element("h2", title), element("p", element("strong", text), element("span.soft", remark)),
    chart(history.map((each) => [each.at, valueOf(each.activity)])));
  const count = (title, valueOf, remark, tone) => stat(title, valueOf, amount(valueOf(now)), remark, tone);
  const times = (title, name) => {
    const latest = now.times[name];
    const remark = !latest ? "none measured" : latest.p99_below ? `99 % below ${time(latest.p99_below)}` : "mean";
    return stat(title, (each) => each.times[name]?.mean ?? 0, latest ? time(latest.mean) : "–", remark);
  };
  const lost = ({ rates }) => rates.dead_letters + rates.ask_failures;
  return element("div.stats",
    count("Messages", (each) => each.rates.messages, "a second"),
    count("Waiting", (each) => each.totals.waiting, `in ${counted(now.totals.actors, "actor")}`),
    count("Dead letters, failed asks", lost, "a second", lost(now) > 0 ? "bad" : ""),
    times("Ask time", "ask"),
    times("Journal time", "journal"),
    count("Stored events", (each) => each.rates.journal_events, "a second"));
}

function overview({ overview: shown, history }) {
  const { workers, messages } = shown.activity;
  return [
    findings(findingsOf(shown)),
    stats(history),
    element("div.pair",
      card("Workers", "", table(["Worker", "#Load"], workers.map((each) => [
        [each.number, each.running && [" ", pill("blocked", "bad"), " ", mono(each.running.shown_path)]],
        load(each.load),
      ]))),
      card("Messages", "", table(["Type", "#A second", "#Load"],
        messages.map((each) => [mono(each.name), amount(each.rate), load(each.load)]), "No message is being handled."))),
    shown.not_ready && soft(`/ready replies with 503. ${shown.not_ready.text}`),
  ];
}

async function treeLevel(state, get, path) {
  const level = await get("tree", { path }).catch((failed) => (failed.status === 404 ? null : Promise.reject(failed)));
  if (!level) return null;
  const rows = await Promise.all([...level.actors, ...(path === "/user" ? level.running : [])].map(async (actor) => {
    const isOpen = state.opened.has(actor.path) && actor.children > 0;
    const name = actor.state === "running" ? actor.shown_path : actor.name;
    const facts = [
      actor.children > 0 && counted(actor.children, "child", "children"),
      actor.mailbox > 0 && `${queued(actor.mailbox)} in the mailbox`,
      actor.stash > 0 && `${queued(actor.stash)} stashed`,
      activityOf(actor),
    ];
    return element("li",
      element("div.actor",
        actor.children > 0 ? element("button", { "data-path": actor.path, "aria-expanded": isOpen }, name) : mono(name),
        actor.state !== "idle" && statePill(actor), element("span.soft", facts.filter(Boolean).join(" · "))),
      isOpen && (await treeLevel(state, get, actor.path)));
  }));
  const groups = level.groups.map((each) => element("li.actor.soft", `${whole(each.count)} × ${each.name}`));
  return element("ul.tree", rows, groups, rows.length + groups.length === 0 && element("li.actor.soft", "No actors."));
}

async function actors(state, get) {
  const { activity, mailboxes, waiting, is_complete: isComplete } = state.overview;
  const pathOf = (each) => each.shown_path;
  return [
    !isComplete && soft(INCOMPLETE),
    card("Busiest", "last 5 to 10 s", table(["Actor", "Message", "#Share of a worker"],
      activity.actors.map((each) => [mono(each.shown_path), each.message, load(each.load)]), "No actor takes measurable time.")),
    waiting.length > 0 && card("Longest waits", "", actorTable("Actor", waiting, pathOf)),
    mailboxes.length > 0 && card("Longest mailboxes", "", actorTable("Actor", mailboxes, pathOf)),
    card("Tree", "/user", await treeLevel(state, get, "/user")),
  ];
}

async function losses(state, get) {
  const lost = await get("losses");
  const list = (rows, reason, ifEmpty) => table(["Actor", "Message", reason, "#Count", "#Last"], rows.map((each) => [
    each.actor ? mono(each.actor) : element("span.soft", "an actor that has stopped"), each.message, each.reason, whole(each.count), each.seconds_ago < 1 ? "now" : `${time(Math.floor(each.seconds_ago))} ago`,
  ]), ifEmpty);
  return [
    card("Failures", "the last 200", list(lost.failures, "Error", "No actor has failed.")),
    card("Dead letters", "the last 200", list(lost.dead_letters, "Reason", "No message was lost.")),
  ];
}

// "0-3,7"
function numbersIn(ranges) {
  return ranges.split(",").filter(Boolean).flatMap((range) => {
    const [first, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
}

// Eight colors, each in four patterns.
function colorOf(state, address) {
  if (!state.colors.has(address)) state.colors.set(address, state.colors.size);
  const number = state.colors.get(address);
  return `owner${number % 8}.pattern${Math.floor(number / 8) % 4}`;
}

const memberName = (state, address) => [element("span.swatch." + colorOf(state, address)), mono(address)];

function shardGrid(state, status, type) {
  const owners = Array(type.num_shards).fill("");
  type.hosts.forEach((host) => numbersIn(host.shard_numbers).forEach((shard) => (owners[shard] = host.address)));
  const unreachable = new Set(status.members.filter((each) => !each.is_reachable || !each.is_reachable_known).map((each) => each.address));
  return element("div.shards", owners.map((owner, shard) => {
    const key = `${shard} ${type.type}`;
    const last = state.owners.get(key);
    if (owner && last?.owner !== owner) state.owners.set(key, { owner, movedAt: last ? Date.now() : 0 });
    const hasMoved = Date.now() - state.owners.get(key)?.movedAt < MOVE_SHOWN_MS;
    const classes = owner ? [colorOf(state, owner), hasMoved && "moved", unreachable.has(owner) && "lost"] : ["unowned"];
    return element(["i", ...classes.filter(Boolean)].join("."), { title: `shard ${shard}: ${owner || "no owner"}`, "data-owner": owner });
  }));
}

function copyCells(copies, address) {
  const stores = copies.stores.filter((each) => each.address === address);
  const sum = (name) => stores.reduce((total, each) => total + each[name], 0);
  if (!stores.some((each) => each.is_present)) return [whole(sum("copies")), pill("absent", "bad")];
  if (stores.some((each) => !each.is_reachable)) return ["unknown", pill("unreachable", "bad")];
  const lag = Math.max(...stores.map((each) => each.lag_max));
  const condition = lag > 0 ? pill(`lags by up to ${whole(lag)} in ${counted(sum("lagging_shards"), "shard")}`, "bad")
    : stores.some((each) => each.is_draining) ? pill("draining", "note") : pill("present", "good");
  return [whole(sum("copies")), condition];
}

function shardType(state, status, type) {
  if (type.is_dormant) return card(type.type, "dormant", soft("No member uses this type."));
  const { copies } = type;
  const addresses = new Set([...type.hosts, ...(copies?.stores ?? [])].map((each) => each.address));
  const rows = [...addresses].sort().map((address) => {
    const host = type.hosts.find((each) => each.address === address);
    const moving = host?.moving > 0 ? `${host.moving} (${host.reason})` : "0";
    return [memberName(state, address), whole(host?.shards ?? 0), moving, ...(copies ? copyCells(copies, address) : [])];
  });
  const remark = [counted(type.num_shards, "shard"), copies && counted(copies.replicas, "replica"),
    type.without_owner > 0 && `${type.without_owner} without an owner`];
  return card(type.type, remark.filter(Boolean).join(" · "), shardGrid(state, status, type),
    table(["Member", "#Shards", "#Moving away", ...(copies ? ["#Copies in sync", "#Store"] : [])], rows),
    copies?.waiting.map((each) => soft(`Shards ${each.shard_numbers} wait: ${each.reason}`)));
}

function memberRow(state, status, member) {
  if (member.isMissing) return [memberName(state, member.address), pill("missing", "bad"), "", "", time(member.seconds)];
  const duties = [member.address === status.leader ? "leader" : member.votes && "voter", member.address === status.node && "this node",
    member.address === status.node && !status.may_act && "lease lapsed", ...member.roles];
  if (!member.is_reachable_known) return [memberName(state, member.address), pill("unknown"), duties.filter(Boolean).join(", "), member.version, ""];
  const condition = member.is_reachable ? pill(member.status, member.status === "up" ? "good" : "note") : pill("unreachable", "bad");
  return [memberName(state, member.address), condition, duties.filter(Boolean).join(", "), member.version,
    time(member.is_reachable ? member.status_seconds : member.is_reachable_seconds)];
}

async function cluster(state, get) {
  const status = await get("cluster");
  if (!status) return card("Cluster", "", soft("This program is not a node of a cluster."));
  const missing = status.missing.map((each) => ({ ...each, isMissing: true }));
  const members = [...status.members, ...missing].sort((left, right) => left.address.localeCompare(right.address));
  const found = findingsOf(state.overview).filter((each) => !LOCAL_KINDS.includes(each.kind));
  const types = status.shards.sort((left, right) => right.num_shards - left.num_shards);
  return [
    found.length > 0 && findings(found),
    card("Members", status.leader ? "" : "no leader", table(["Address", "Status", "Roles", "Version", "#In this status for"],
      members.map((each) => memberRow(state, status, each)), "This node is not a member.")),
    types.map((type) => shardType(state, status, type)),
    types.length > 0 && soft("A square is a shard, in the color of its owner. A dot marks a move in the last 20 s. The owner of a pale square does not reply, and a dashed square has none."),
  ];
}

function placeText(place) {
  const where = `It is in shard ${place.shard}, which ${place.owner ? `${place.owner} owns` : "has no owner"}.`;
  if (place.actor) return `${where} It runs on this node.`;
  if (!place.owner) return where;
  if (!place.is_local) {
    const link = element("a", { href: `http://${place.page}/${searchHash(place)}` }, "The page of that node");
    return [where, " ", place.page ? [link, " shows its state."] : "On that machine, casty entity shows its state."];
  }
  return `${where} ${place.is_complete ? "That is this node, and the entity does not run now." : INCOMPLETE}`;
}

const valueText = (value) => (value ? `${value.type} ${value.bytes ?? JSON.stringify(value.fields) ?? "(too large)"}` : "");

// As in `shown_state` of the program casty.
const stateOf = (item) => (item.state === "unanswered" ? "open" : item.state);

// The state and the events, if the configuration allows that.
async function entityData(get, type, id) {
  try {
    const begun = await get("entity-data", { type, id });
    let reply = { page: null, error: begun.error };
    for (let left = 30; left > 0 && !reply.page && !reply.error; --left) {
      await new Promise((resolve) => setTimeout(resolve, 30));
      reply = await get("entity-data", { listing: begun.listing });
    }
    if (!reply.page) return soft(reply.error ?? "The entity has not replied within a second.");
    const rows = reply.page.entities;
    const { records, state, events } = rows.at(-1);
    if (!records) return soft("It has never stored anything.");
    return table(["Item", "Value", "Committed"], [["state", valueText(state), ""],
      ...events.map((each) => [`event ${each.sequence}`, valueText(each.event), each.time ?? ""]),
      ...rows.filter((each) => each.item).map((each) => [`${each.item} (${stateOf(each)})`, valueText(each.content), ""])].map((row) => row.map(mono)));
  } catch (failed) {
    return failed.status ? soft(failed.message) : Promise.reject(failed);
  }
}

async function entities(state, get) {
  const { entity_types: types, stored_work: work, calls } = state.overview.activity;
  if (types.length === 0) return card("Entities", "", soft("This program uses no entities."));
  const { type, id } = state.search;
  const [found, place] = await Promise.all([get("entities", { type, prefix: id }), id && get("entity", { type, id })]);
  const busiest = (each) => each.busiest.map((hot) => element("div", mono(hot.id), ` ${amount(hot.rate)} a second`));
  return [
    place && card(place.id, place.type, element("p", placeText(place)), place.obstacle && soft(place.obstacle),
      place.actor && actorTable("Entity", [place.actor], (each) => each.shown_path), await entityData(get, type, id)),
    !id && card("Types", "on this node; rates are sampled", table(["Type", "#Running", "#Waiting for an owner", "#Messages a second", "Busiest"],
      types.map((each) => [mono(each.name), whole(each.entities), whole(each.waiting), amount(each.rate), busiest(each)]))),
    !id && work.length > 0 && card("Reminders and deliveries", "in the shards of this node",
      table(["Type", "#Scheduled entities", "#Late", "#Open deliveries", "#Poison messages", "#Failing lists"],
        work.map((each) => [mono(each.name), whole(each.scheduled), whole(each.late), whole(each.open_deliveries),
          whole(each.poison_messages), whole(each.failing_lists)]))),
    !id && calls.length > 0 && card("Calls to the outside", "on this node",
      table(["Call", "Type", "#Open", "#Queued", "#Hung attempts", "Oldest"],
        calls.map((each) => [mono(each.name), mono(each.entity_type), whole(each.open), whole(each.queued), whole(each.hung),
          each.oldest_seconds > 0 ? [mono(each.oldest_entity), ` for ${time(each.oldest_seconds)}`] : ""]))),
    card(`Entities of ${type}`, `${whole(found.count)} on this node${id ? " begin like that" : ""}`,
      actorTable("Id", found.entities, (each) => each.name, "None runs here."),
      found.count > found.entities.length && soft("Type the beginning of an id to see the others."),
      !found.is_complete && soft(INCOMPLETE)),
  ];
}

function structureRow(structure) {
  const { kind } = structure;
  const claims = (list, count) => [...list.map((each) => element("div.mono", each.party ?? each.node ?? "(removed)")),
    count > list.length && soft(`${whole(count - list.length)} more`)];
  const size = kind === "semaphore" ? counted(structure.count, "permit")
    : kind === "barrier" ? counted(structure.count, "party", "parties") : kind === "lock" ? "" : whole(structure.size);
  return [mono(structure.name), kind, size, claims(structure.holders, structure.holder_count), claims(structure.waiters, structure.waiter_count)];
}

async function data(state, get) {
  const objects = await get("data");
  if (!objects?.length) {
    return card("Distributed data", "", soft(objects ? "This program has opened none." : "Asking the shards…"));
  }
  return objects.map((object) => card(object.name, "distributed data",
    table(["Name", "Kind", "#Size or value", "Holders", "Waiters"], object.structures.map(structureRow), "No structure is in use."),
    object.kinds_with_more.map((kind) => soft(`There are more ${kind}s.`)),
    object.silent_shards && soft(`These shards have not replied: ${object.silent_shards}`)));
}

export const views = new Map(Object.entries({ overview, actors, losses, cluster, entities, data }));
