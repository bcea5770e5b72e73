// This program uses the types that openapi-typescript makes. Its arguments are the URL of an API and an operator's key.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import createClient from "openapi-fetch";
import type { components, paths, webhooks } from "./api.mjs";

const [baseUrl, operatorKey] = process.argv.slice(2);
const clientWith = (key: string) => createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${key}` } });

const operator = clientWith(operatorKey);
const { data: account } = await operator.POST("/v1/accounts", { body: { over_limit: "warn", max_streams: 3 } });
assert(account);
const api = clientWith(account.key);

const add = (namespace: string, key: string = randomUUID()) =>
	api.POST("/v1/streams", { params: { header: { "Idempotency-Key": key } }, body: { namespace, with_key: true } });

const key = randomUUID();
const { data: stream } = await add("a", key);
assert(stream?.key);
assert.deepEqual((await add("a", key)).data, stream);
assert.equal((await add("b", key)).error?.code, "idempotency_key_reused");
assert.equal((await add("a")).error?.code, "exists");
await add("b");
await add("c");
assert.equal((await add("d")).error?.code, "limit");

const names: string[] = [];
let after: string | undefined;
do {
	const { data: page } = await api.GET("/v1/streams", { params: { query: { limit: 2, after } } });
	assert(page);
	names.push(...page.streams.map((s) => s.namespace));
	after = page.next;
} while (after);
assert.deepEqual(names.sort(), ["a", "b", "c"]);
const named = await api.GET("/v1/streams", { params: { query: { namespace: "a" } } });
assert.deepEqual(named.data?.streams.map((s) => s.id), [stream.id]);

const { data: seat } = await api.POST("/v1/tokens/viewer", { body: { stream: stream.id } });
assert(seat?.token);

const { data: why } = await api.GET("/v1/streams/{id}/diagnosis", { params: { path: { id: stream.id } } });
assert.deepEqual([why?.verdict, why?.findings], ["no_data", []]);

// What follows only has to compile.
type LiveEvent = webhooks["stream.live"]["post"]["requestBody"]["content"]["application/json"];
export const viewersOf = (event: LiveEvent): number | undefined => event.status?.viewers;
export const laterValue: components["schemas"]["Account"]["over_limit"] = "throttle";
// @ts-expect-error: requests take only the values of this release
export const wrongValue: components["schemas"]["NewAccountBody"]["over_limit"] = "throttle";

console.log(account.over_limit, account.added_later ?? "-");
