// The accounts of `bench/run http` as a web service on PostgreSQL.
//
// usage: node postgres_accounts.cjs HOST PORT DATABASE_URI
"use strict";

const http = require("node:http");
const { Pool } = require("pg");

const [host, port, connectionString] = process.argv.slice(2);
const pool = new Pool({ connectionString, max: 32, idleTimeoutMillis: 0 });

const UNIQUE_VIOLATION = "23505";
const TABLES = `
  CREATE TABLE accounts(id text PRIMARY KEY, balance bigint NOT NULL);
  CREATE TABLE deposits(account text, balance bigint, idempotency_key text, note text,
                        PRIMARY KEY(account, balance), UNIQUE(account, idempotency_key))`;
// A statement with a name is prepared once for each connection.
const DEPOSIT = {
  name: "deposit",
  text: `WITH account AS (
           INSERT INTO accounts VALUES($1, 1)
           ON CONFLICT(id) DO UPDATE SET balance = accounts.balance + 1 RETURNING id, balance)
         INSERT INTO deposits SELECT id, balance, $2, $3 FROM account RETURNING balance`,
};
const FIRST_REPLY = {
  name: "first_reply",
  text: "SELECT balance FROM deposits WHERE account = $1 AND idempotency_key = $2",
};

async function balanceFrom(statement, ...values) {
  const { rows } = await pool.query({ ...statement, values });
  return rows[0].balance;
}

// One round trip and one commit. A retry violates the unique key, which undoes its update.
async function deposit(account, key, note) {
  try {
    return await balanceFrom(DEPOSIT, account, key, note);
  } catch (error) {
    if (error.code !== UNIQUE_VIOLATION) throw error;
    return balanceFrom(FIRST_REPLY, account, key);
  }
}

function serve(request, response) {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk));
  request.on("end", async () => {
    try {
      const [, account] = /^\/accounts\/([^/]+)\/Deposit$/.exec(request.url);
      const { note } = JSON.parse(Buffer.concat(chunks));
      response.end(await deposit(account, request.headers["idempotency-key"], note));
    } catch (error) {
      response.statusCode = 500;
      response.end(String(error));
    }
  });
}

pool.query(TABLES).then(() => http.createServer(serve).listen(Number(port), host));
