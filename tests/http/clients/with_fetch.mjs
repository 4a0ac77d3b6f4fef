// Calls echo_node with Node's fetch. ../real_clients.py describes the output.
const url = process.argv[2];

async function report(name, address, request) {
  const response = await fetch(address, request);
  console.log([name, response.status, await response.text()].join("\t"));
}

const headers = { "Content-Type": "application/json" };
const post = (name, fields) =>
  report(name, url, { method: "POST", headers, body: JSON.stringify({ text: "", ...fields }) });
const get = (name, fields) =>
  report(name, `${url}?${new URLSearchParams({ text: "", ...fields })}`);

const now = new Date(Date.UTC(2027, 0, 31, 12, 0, 0, 123));
await post("Date", { instant: now });
await post("Date for seconds", { time: now });
await post("Date for a date", { date: now });
await post("invalid Date", { time: new Date("soon") });
await post("getTime for seconds", { time: now.getTime() });
await post("getTime for nanoseconds", { instant: now.getTime() });
await post("BigInt", { count: (2n ** 63n - 1n).toString() });
await post("inexact product", { count: 19.99 * 100 });
await post("small number", { ratio: 0.0000001 });
await post("NaN", { ratio: NaN });
await post("undefined", { limit: undefined });
await post("undefined for a required field", { text: undefined });
await post("null", { limit: null });
await post("Buffer", { bytes: Buffer.from([251, 255]) });
await post("text", { text: "a+b & ü/📦" });
await post("half of an emoji", { text: "📦".slice(0, 1) });
await report("no content type", url, { method: "POST", body: JSON.stringify({ text: "" }) });
await get("text in a query", { text: "a+b & ü/📦" });
await get("toISOString in a query", { time: now.toISOString() });
await get("Date in a query", { time: now });
await get("true in a query", { flag: true });
await get("undefined in a query", { limit: undefined });
await report("unencoded offset", `${url}?text=&time=2027-01-31T13:00:00+01:00`);
