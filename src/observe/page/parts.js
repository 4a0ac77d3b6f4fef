// Elements and formats that all views use. Text only ever becomes a text node or an attribute.

const SVG_TAGS = new Set(["svg", "polyline", "polygon", "rect"]);

// element("td.number", {title: "..."}, children...)
export function element(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const made = SVG_TAGS.has(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag)
    : document.createElement(tag);
  made.classList.add(...classes.filter(Boolean));
  for (const child of children.flat(Infinity)) {
    if (child?.constructor === Object) {
      Object.entries(child).forEach(([name, value]) => made.setAttribute(name, value));
    } else if (child instanceof Node || typeof child === "number" || child) {
      made.append(child);
    }
  }
  return made;
}

// Changes only what differs, so the focus and a selection survive each refresh.
export function patch(shown, wanted) {
  const children = [...wanted.childNodes];
  while (shown.childNodes.length > children.length) shown.lastChild.remove();
  children.forEach((child, at) => {
    const old = shown.childNodes[at];
    if (old?.nodeName !== child.nodeName) {
      old ? old.replaceWith(child) : shown.append(child);
    } else if (child.nodeType === Node.TEXT_NODE) {
      if (old.data !== child.data) old.data = child.data;
    } else if (!old.isEqualNode(child)) {
      old.getAttributeNames().forEach((name) => child.hasAttribute(name) || old.removeAttribute(name));
      child.getAttributeNames().forEach((name) => old.setAttribute(name, child.getAttribute(name)));
      patch(old, child);
    }
  });
}

export const whole = (number) => number.toLocaleString("en");
export const counted = (number, one, many = one + "s") => `${whole(number)} ${number === 1 ? one : many}`;
export const queued = (number) => (number >= 10000 ? "10,000+" : whole(number));

export function amount(number) {
  const notation = number >= 10000 ? "compact" : "standard";
  const digits = number >= 10 && number < 10000 ? 0 : 1;
  return number.toLocaleString("en", { notation, maximumFractionDigits: digits });
}

export function time(seconds) {
  const units = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"], [1e-3, "ms"], [1e-6, "µs"]];
  const [size, unit] = units.find(([each]) => seconds >= each) ?? [1, "s"];
  return `${amount(seconds / size)} ${unit}`;
}

export const soft = (text) => element("p.soft", text);
export const mono = (text) => element("span.mono", text);
export const pill = (text, tone = "") => element("span.pill." + tone, text);

export function card(title, remark, ...content) {
  return element("section.card", element("h2", title, remark && element("small", remark)), content);
}

// A heading that begins with "#" is one of numbers.
export function table(headings, rows, ifEmpty) {
  if (rows.length === 0) return ifEmpty && soft(ifEmpty);
  const kind = (at) => (headings[at].startsWith("#") ? ".number" : "");
  const label = (at) => headings[at].replace("#", "");
  return element(
    headings.length > 3 || headings[0] === "Actor" ? "table.wide" : "table",
    element("thead", element("tr", headings.map((_, at) => element("th" + kind(at), label(at))))),
    element("tbody", rows.map((row) =>
      element("tr", row.map((cell, at) => element("td" + kind(at), { "data-label": label(at) }, cell))))),
  );
}

export function load(share) {
  const percent = Math.min(share, 1) * 100;
  const bar = element("rect", { width: percent + "%", height: "100%" });
  const text = percent > 0 && percent < 1 ? "<1" : Math.round(percent);
  return element("span.load", element("svg", bar), element("span", text + " %"));
}

// The newest point is at the right. The chart covers 20 s at first, and at most five minutes.
export function chart(points) {
  const end = points.at(-1)[0];
  const span = Math.max(end - points[0][0], 20000);
  const highest = Math.max(...points.map(([, value]) => value)) || 1;
  const line = points.map(([at, value]) => [100 - ((end - at) / span) * 100, 38 - (value / highest) * 34]);
  const text = (list) => list.map((point) => point.map((each) => each.toFixed(2))).join(" ");
  return element(
    "svg.chart",
    { viewBox: "0 0 100 40", preserveAspectRatio: "none", "aria-hidden": true },
    element("polygon", { points: text([[line[0][0], 40], ...line, [100, 40]]) }),
    element("polyline", { points: text(line) }),
  );
}
