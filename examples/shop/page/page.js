// Places an order, pays it, and shows each change of it. The address names the order: ?order=17.
const order = new URLSearchParams(location.search).get("order") || crypto.randomUUID().slice(-12);
const routes = `api/orders/${encodeURIComponent(order)}`;
const dollars = new Intl.NumberFormat("en-US", { style: "currency", currency: "USD" });
const reasons = {
  exists: "This order has already been placed.",
  not_open: "This order can no longer be paid.",
  bad_price: "The price must be more than zero.",
  forbidden: "This order belongs to another customer.",
};
const element = (id) => document.getElementById(id);

function showConnection(isLive) {
  element("connection").textContent = isLive ? "Live" : "Reconnecting…";
  element("connection").classList.toggle("live", isLive);
}

// The note comes from a user. With textContent, the browser never interprets it as HTML.
function showOrder(details) {
  showConnection(true);
  element("place").hidden = details !== null;
  element("details").hidden = details === null;
  element("pay").hidden = details?.status !== "open";
  if (details !== null) {
    element("status").textContent = element("status").className = details.status;
    element("price").textContent = dollars.format(details.price / 100);
    element("note").textContent = details.note || "None";
  }
}

// part: following an order
function follow() {
  const source = new EventSource(`${routes}/GetDetails`);
  source.onmessage = (event) => showOrder(JSON.parse(event.data));
  source.addEventListener("rejected", () => showOrder(null)); // not placed yet
  source.addEventListener("failed", () => showConnection(false));
  source.onerror = () => {
    showConnection(false);
    // The browser reconnects after a broken connection, but not after a status such as 502.
    if (source.readyState === EventSource.CLOSED) {
      setTimeout(follow, 1000 + 2000 * Math.random());
    }
  };
}
// end of part

// All attempts have the same idempotency key, so the order applies the command only once.
async function send(message, fields) {
  const request = {
    method: "POST",
    headers: { "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() },
    body: JSON.stringify(fields),
  };
  for (const seconds of [0, 1, 2, 4, 8]) {
    await new Promise((resolve) => setTimeout(resolve, 1000 * seconds));
    const response = await fetch(`${routes}/${message}`, request).catch(() => null);
    if (response?.ok) {
      return;
    }
    if (response !== null && ![502, 503, 504].includes(response.status)) {
      const problem = await response.json().catch(() => ({}));
      throw new Error(reasons[problem.reason] ?? problem.detail ?? `Error ${response.status}`);
    }
  }
  throw new Error("The shop has not replied. If your request has arrived, this page will show it.");
}

function onSubmit(form, action) {
  const button = form.querySelector("button");
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    button.disabled = true;
    element("problem").textContent = "";
    await action(form.elements).catch((error) => (element("problem").textContent = error.message));
    button.disabled = false;
  });
}

onSubmit(element("place"), ({ price, note }) =>
  send("Place", { price: Math.round(100 * price.value), valid_for: 900, note: note.value }));
onSubmit(element("pay"), ({ card }) => send("Pay", { means: "card", card: card.value }));

element("order").textContent = order;
history.replaceState(null, "", `?${new URLSearchParams({ order })}`);
follow();
