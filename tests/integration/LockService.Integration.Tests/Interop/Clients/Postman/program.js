// Runs the collection that Postman's converter made from openapi.yaml, as docs/guides/clients.md tells users to.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import newman from "newman";
import converter from "openapi-to-postmanv2";

const [baseUrl, contract] = process.argv.slice(2);

async function convert(enableOptionalParameters) {
  const input = { type: "string", data: readFileSync(contract, "utf8") };
  const result = await promisify(converter.convertV2)(input, { parametersResolution: "Example", enableOptionalParameters });
  return result.output[0].data;
}

const requestsOf = (folder) => folder.item.flatMap((item) => (item.item ? requestsOf(item) : item));
const pathOf = (item) => item.request.url.path.join("/");

async function send(collection, item, leaseId) {
  const filled = JSON.parse(JSON.stringify(item).replaceAll("YOUR_LEASE_ID", leaseId));
  const { run } = await promisify(newman.run)({ collection: { ...collection, item: [filled] }, envVar: [{ key: "baseUrl", value: baseUrl }] });
  assert.deepEqual(run.failures, []);
  const { response } = run.executions[0];
  return { status: response.code, body: JSON.parse(response.text() || "{}") };
}

// By default, Postman sends the optional Idempotency-Key. It must not turn a repeated request into a replay.
const withKeys = await convert(true);
const call = (path, leaseId) => send(withKeys, requestsOf(withKeys).find((item) => pathOf(item) === `v1/${path}`), leaseId);
for (const value of [1, 2, 3]) assert.equal((await call("counters/:name/increment")).body.value, value);
const { leaseId } = (await call("locks/:name/acquire")).body;
assert.equal((await call("locks/:name/acquire")).status, 409);
assert.equal((await call("locks/:name/renew", leaseId)).status, 200);
assert.equal((await call("locks/:name/release", leaseId)).status, 204);
assert.equal((await call("queues/:name/enqueue")).status, 201);

// A purge, a redrive and a transaction also work without the fields that narrow them.
for (const path of ["queues/:name/purge", "queues/:name/redrive", "transactions"]) {
  const item = JSON.parse(JSON.stringify(requestsOf(withKeys).find((item) => pathOf(item) === `v1/${path}`)));
  const example = JSON.parse(item.request.body.raw);
  item.request.body.raw = JSON.stringify({ ...example, asOf: undefined, messageIds: undefined, if: undefined });
  assert.equal((await send(withKeys, item)).status, 200, path);
}

// Every request is valid, although an earlier one may have deleted its resource or ended its lease. Event streams never end.
const collection = await convert(false);
const leases = { leases: leaseId };
const requests = requestsOf(collection).filter((item) => !/(events|revoked)$/.test(pathOf(item)));
assert.ok(requests.length > 60);
for (const item of requests) {
  const kind = item.request.url.path[1];
  // A revocation must name its target, so a user ticks that parameter. The example's token belongs to no holder, which gives 412.
  const token = item.name !== "Delete a semaphore" && item.request.url.query.find(({ key }) => key === "fencingToken");
  if (token) token.disabled = false;
  const { status, body } = await send(collection, item, leases[kind]);
  assert.ok(status < 300 || [404, 410].includes(status) || (token && status === 412), `${item.name}: ${JSON.stringify(body)}`);
  leases[kind] ??= body.leaseId ?? body.messages?.[0]?.leaseId;
}
