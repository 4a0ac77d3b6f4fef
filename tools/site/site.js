// The menu and the search of the site. This is not a module, because browsers load no modules
// into a page that is opened as a file.
"use strict";

const RESULTS_MAX = 30;
const EXCERPT_LENGTH = 170;

const root = new URL(".", document.currentScript.src);
const menu = document.getElementById("site-menu");
const form = document.getElementById("site-search");
const input = form.querySelector("input");
const results = document.getElementById("site-results");

let passages;  // a promise, from the first use of the search on

function loadPassages() {
  passages ??= new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = new URL("search-index.js", root);
    script.onerror = reject;
    script.onload = () => resolve(window.searchIndex.map(([url, title, page, weight, terms, text]) => ({
      url, title, page, weight, text,
      terms: terms.map((each) => each.toLowerCase()),
      lowerTitle: title.toLowerCase(),
      lowerText: text.toLowerCase(),
      all: `${title} ${page} ${terms.join(" ")} ${text}`.toLowerCase(),
    })));
    document.head.append(script);
  });
  return passages;
}

// A passage must contain all words. One that defines the phrase ranks above those that mention it.
function scoreOf(passage, phrase, words) {
  if (!words.every((each) => passage.all.includes(each))) return 0;
  const title = passage.lowerTitle;
  let score = 1 + Math.min(passage.lowerText.split(phrase).length - 1, 8) * 3;
  if (title === phrase || title === `casty::${phrase}`) score += 130;
  else if (passage.terms.includes(phrase) || title.endsWith(`::${phrase}`)) score += 100;
  else if (title.includes(phrase)) score += passage.url.startsWith("api/") ? 15 : 60;
  else score += 20 * words.filter((each) => title.includes(each)).length / words.length;
  if (!passage.url.includes("#")) score += 2;
  return score * passage.weight;
}

function element(tag, ...children) {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}

// The text around the first match, with the words marked.
function excerptOf(passage, phrase, words) {
  const match = [phrase, ...words].map((each) => passage.lowerText.indexOf(each)).find((at) => at >= 0) ?? 0;
  const start = match < 60 ? 0 : passage.text.lastIndexOf(" ", match - 40) + 1;
  const end = start + EXCERPT_LENGTH;
  const text = (start > 0 ? "… " : "") + passage.text.slice(start, end) + (end < passage.text.length ? " …" : "");
  const pattern = new RegExp(`(${words.map((each) => each.replace(/\W/g, "\\$&")).join("|")})`, "i");
  return element("span", ...text.split(pattern).map((piece, at) => (at % 2 ? element("mark", piece) : piece)));
}

async function search() {
  let all;
  try {
    all = await loadPassages();
  } catch {
    passages = undefined;
    results.replaceChildren(element("p", "The search could not load search-index.js."));
    results.hidden = false;
    return;
  }
  const phrase = input.value.toLowerCase().replace(/["`]|\(\)/g, "").trim().replace(/\s+/g, " ");
  const words = phrase.split(" ");
  const links = (phrase ? all : [])
    .map((passage) => ({ passage, score: scoreOf(passage, phrase, words) }))
    .filter(({ score }) => score > 0)
    .sort((left, right) => right.score - left.score)
    .slice(0, RESULTS_MAX)
    .map(({ passage }) => {
      const place = passage.url.startsWith("api/") ? `API · ${passage.page}` : passage.page;
      const link = element("a", element("b", passage.title), element("small", place), excerptOf(passage, phrase, words));
      link.href = new URL(passage.url, root);
      return link;
    });
  results.replaceChildren(...(links.length ? links : [element("p", `No page contains “${input.value.trim()}”.`)]));
  results.hidden = !phrase;
  results.scrollTop = 0;
}

function showMenu(isShown) {
  menu.setAttribute("aria-expanded", isShown);
  document.body.classList.toggle("with-menu", isShown);
}

menu.addEventListener("click", () => showMenu(!document.body.classList.contains("with-menu")));
input.addEventListener("focus", search);
input.addEventListener("input", search);

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await search();
  results.querySelector("a")?.click();
});

form.addEventListener("keydown", (event) => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step) return;
  event.preventDefault();
  const stops = [input, ...results.querySelectorAll("a")];
  stops[stops.indexOf(document.activeElement) + step]?.focus();
});

document.addEventListener("keydown", (event) => {
  if (event.key === "/" && document.activeElement !== input) {
    event.preventDefault();
    input.focus();
    input.select();
  } else if (event.key === "Escape") {
    results.hidden = true;
    showMenu(false);
  }
});

// A link may lead to the same page, which is then not loaded again.
document.addEventListener("click", (event) => {
  if (event.target !== input) results.hidden = true;
  if (event.target.closest("a")) showMenu(false);
});

document.querySelector("nav [aria-current]")?.scrollIntoView({ block: "nearest" });
