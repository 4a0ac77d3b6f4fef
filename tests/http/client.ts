// The types come from `openapi-typescript openapi.json -o api.d.ts`.
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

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

// The read is watched, so its GET can also be a stream. Its reply still has one type.
export async function writeAndMeasure(baseUrl: string): Promise<number | undefined> {
  const boards = createClient<paths>({ baseUrl });
  const params = { path: { id: "news" } };
  await boards.POST("/boards/{id}/Write", { params, body: { text: "hello" } });
  const { data } = await boards.GET("/boards/{id}/Measure", { params });
  const extent: components["schemas"]["Extent"] | undefined = data;
  return extent?.bytes;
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

type Order = components["schemas"]["EverythingInput"];
