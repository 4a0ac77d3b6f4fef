// Polls the observer once a second, and shows the chosen view.
import { counted, element, patch, soft, time } from "./parts.js";
import { findingsOf, searchHash, views } from "./views.js";

const HISTORY_MS = 300000;
const LATE_REPLY_MS = 2000;
// The rates cover the time since the last look of anybody. After a pause, they are not the present ones.
const PRESENT_SECONDS_MAX = 2;
const SECOND_LOOK_MS = 600; // the node reuses an overview for 0.5 s
const byId = (id) => document.getElementById(id);

const state = {
  overview: null,
  history: [],
  opened: new Set(), // paths in the tree
  search: { type: "", id: "" },
  colors: new Map(), // by address
  owners: new Map(), // by shard and type
};
let refreshes = 0;
let timer;
let shownAddress; // the view and the search that the page shows now

// The observer limits its connections, so the requests of a page take turns.
let lastRequest = Promise.resolve();
function get(view, parameters = {}) {
  const send = async () => {
    const token = sessionStorage.getItem("token")?.replace(/[^!-~]/g, "");
    const response = await fetch(`api/${view}?${new URLSearchParams(parameters)}`, {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.timeout(5000),
    });
    const isJson = response.headers.get("Content-Type") === "application/json";
    const body = await (isJson ? response.json() : response.text());
    if (response.ok) return body;
    throw Object.assign(new Error(body.error ?? body), { status: response.status });
  };
  return (lastRequest = lastRequest.then(send, send));
}

async function presentOverview() {
  const overview = await get("overview");
  if (overview.activity.interval_seconds <= PRESENT_SECONDS_MAX) return overview;
  await new Promise((resolve) => setTimeout(resolve, SECOND_LOOK_MS));
  return get("overview");
}

// "#entities?type=accounts&id=alice"
function wantedView() {
  const [name] = location.hash.slice(1).split("?");
  const search = new URLSearchParams(location.hash.slice(1 + name.length));
  return { name: views.has(name) ? name : "overview", type: search.get("type") ?? "", id: search.get("id") ?? "" };
}

function showStatus(text, tone) {
  byId("status").textContent = text;
  byId("status").className = `pill ${tone}`;
}

function takeOverview(overview) {
  const { program, activity } = overview;
  const findings = findingsOf(overview);
  const at = Date.now();
  if (program.uptime_seconds < state.overview?.program.uptime_seconds) state.history = [];
  state.overview = overview;
  state.history = [...state.history.filter((each) => at - each.at < HISTORY_MS), { at, activity }];
  document.title = `${program.system} · ${program.name}`;
  byId("system").textContent = program.system;
  const readiness = overview.not_ready ? `not ready (${overview.not_ready.kind})` : "ready";
  patch(byId("program"), element("span", `${program.name} · up for ${time(program.uptime_seconds)} · ${readiness}`));
  const problems = findings.filter((each) => each.is_problem).length;
  if (problems > 0) showStatus(counted(problems, "problem"), "bad");
  else if (findings.length > 0) showStatus(counted(findings.length, "note"), "note");
  else showStatus("healthy", "good");
  patch(byId("type"), element("div", activity.entity_types.map((each) => element("option", { value: each.name }, each.name))));
}

function showFailure(failed) {
  const needsToken = failed.status === 401;
  const last = state.history.at(-1);
  byId("login").hidden = !needsToken;
  byId("refused").hidden = !needsToken || !sessionStorage.getItem("token");
  document.body.classList.add("stale");
  const age = last ? ` for ${time(Math.floor((Date.now() - last.at) / 1000))}` : "";
  showStatus(needsToken ? "needs a token" : `no reply${age}`, needsToken ? "note" : "bad");
  if (last) {
    byId("program").textContent = state.overview.program.name;
    byId("outdated").textContent = `The figures below are old: the last reply is from ${new Date(last.at).toLocaleTimeString()}. The page keeps trying.`;
  }
  if (shownAddress !== location.hash) {
    const { name } = wantedView();
    shownAddress = undefined;
    byId("search").hidden = name !== "entities" || !byId("type").value;
    byId("view").dataset.name = name;
    patch(byId("view"), element("div", !needsToken && soft(last ? "This view is unknown until the node replies." : failed.message)));
  }
}

async function refresh() {
  const own = ++refreshes;
  const address = location.hash;
  const { name, type, id } = wantedView();
  clearTimeout(timer);
  for (const link of document.querySelectorAll("nav a")) {
    link.hash === `#${name}` ? link.setAttribute("aria-current", "page") : link.removeAttribute("aria-current");
  }
  const late = setTimeout(showFailure, LATE_REPLY_MS, new Error("The node has not replied yet."));
  try {
    const overview = await presentOverview();
    if (own !== refreshes) return;
    takeOverview(overview);
    if (type) byId("type").value = type;
    state.search = { type: type || byId("type").value, id };
    const content = await Promise.resolve(views.get(name)(state, get))
      .catch((failed) => (failed.status ? soft(failed.message) : Promise.reject(failed)));
    if (own !== refreshes) return;
    byId("login").hidden = byId("refused").hidden = true;
    byId("search").hidden = name !== "entities" || !state.search.type;
    document.body.classList.remove("stale");
    patch(byId("view"), element("div", content));
    byId("view").dataset.name = name;
    shownAddress = address;
  } catch (failed) {
    if (own === refreshes) showFailure(failed);
  } finally {
    clearTimeout(late);
  }
  if (own === refreshes) timer = setTimeout(refresh, 1000);
}

// A token in the fragment never reaches a server, and must not stay in the browser's history.
function navigate() {
  if (location.hash.startsWith("#token=")) {
    const token = location.hash.slice("#token=".length);
    history.replaceState(null, "", location.pathname);
    sessionStorage.setItem("token", decodeURIComponent(token.replace(/%(?![0-9a-f]{2})/gi, "%25")));
  }
  byId("id").value = wantedView().id;
  refresh();
}

window.addEventListener("hashchange", navigate);
byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.setItem("token", byId("token").value);
  refresh();
});
byId("search").addEventListener("submit", (event) => event.preventDefault());
byId("search").addEventListener("input", () => {
  history.replaceState(null, "", searchHash({ type: byId("type").value, id: byId("id").value }));
  ++refreshes; // a reply for the former search is not shown
  clearTimeout(timer);
  timer = setTimeout(refresh, 150);
});
byId("view").addEventListener("click", ({ target }) => {
  const { path } = target.dataset;
  if (path) {
    state.opened.delete(path) || state.opened.add(path);
    refresh();
  }
});
navigate();
