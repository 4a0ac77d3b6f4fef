// The accounts of `bench/run http` as virtual objects of Restate.
//
// usage: node restate_accounts.cjs HOST PORT
"use strict";

const http2 = require("node:http2");
const restate = require("@restatedev/restate-sdk");

const [host, port] = process.argv.slice(2);

// Restate logs the request with its note, and handles the idempotency key.
async function Deposit(ctx) {
  const balance = 1 + ((await ctx.get("balance")) ?? 0);
  ctx.set("balance", balance);
  return balance;
}

const services = [restate.object({ name: "accounts", handlers: { Deposit } })];
http2.createServer(restate.createEndpointHandler({ services })).listen(Number(port), host);
