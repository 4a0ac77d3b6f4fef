// The types come from `openapi-typescript openapi.json -o api.d.ts`.
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

export async function depositAndWithdraw(baseUrl: string): Promise<string> {
  const bank = createClient<paths>({ baseUrl });
  const path = { id: "alice/1" };
  const deposited = await bank.POST("/accounts/{id}/Deposit", { params: { path }, body: { cents: 100 } });
  const named = await bank.POST("/accounts/{id}/GetId", { params: { path }, body: {} });
  const { error } = await bank.POST("/accounts/{id}/Withdraw", {
    params: { path, header: { "Idempotency-Key": "first" } },
    body: { cents: "101" },
  });
  const reason: "too_little" | "closed" | number | null = error && "reason" in error ? error.reason : null;
  const balance: number | undefined = deposited.data;
  return `${named.data} ${balance} ${reason}`;
}

export function mistakes(bank: ReturnType<typeof createClient<paths>>, order: Order): void {
  const params = { path: { id: "alice" } };
  bank.POST("/accounts/{id}/Quote", { params, body: { order: { ...order, speed: "express" } } });
  // @ts-expect-error: no such enumerator
  bank.POST("/accounts/{id}/Quote", { params, body: { order: { ...order, speed: "slow" } } });
  // @ts-expect-error: no such field
  bank.POST("/accounts/{id}/Deposit", { params, body: { cent: 100 } });
  // @ts-expect-error: the message is not exposed
  bank.POST("/accounts/{id}/Hidden", { params, body: {} });
  // @ts-expect-error: the key is required
  bank.POST("/accounts/{id}/Withdraw", { params, body: { cents: 1 } });
}

type Order = paths["/accounts/{id}/Quote"]["post"]["requestBody"]["content"]["application/json"]["order"];
