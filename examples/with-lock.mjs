// Holds a lock while a job runs, with plain HTTP. Needs only Node.js 20 or later.
//
//   node with-lock.mjs LOCK STEPS
//
// Set LOCKSERVICE_URL to the service's address, and LOCKSERVICE_KEY if it requires an API key.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

const BASE_URL = (process.env.LOCKSERVICE_URL ?? "http://localhost:8080").replace(/\/$/, "");
const API_KEY = process.env.LOCKSERVICE_KEY;
const TTL_MS = 30_000;
const ATTEMPT_TIMEOUT_MS = 10_000;

/** The service rejected the request, and a retry would not help. */
class Rejected extends Error {
  constructor(problem) {
    super(`${problem.code}: ${problem.detail}`);
    this.code = problem.code;
  }
}

/** Another client may hold the lock now. */
class LeaseLost extends Error {}

// A monotonic clock. Date.now() can jump.
const now = () => performance.now();
const sleepUntil = (time, signal) => sleep(Math.max(0, time - now()), undefined, { signal });

async function attempt(url, request, timeoutMs) {
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
  const response = await fetch(url, { ...request, signal });
  const text = await response.text();
  if (response.ok) return JSON.parse(text || "{}");

  // Only the service's own 4xx is final. An error without a code comes from a proxy.
  const isProblem = response.headers.get("Content-Type")?.startsWith("application/problem+json");
  if (isProblem && response.status < 500 && response.status !== 429) {
    const problem = JSON.parse(text);
    if (problem.code && problem.code !== "idempotency-in-progress") throw new Rejected(problem);
  }
  throw new Error(`HTTP status ${response.status}`);
}

/** Retries until the deadline. Returns the response, and when its attempt was sent. */
async function post(path, body, deadline) {
  // One random key for all attempts: the request is applied once, and keeps its queue position.
  const headers = { "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() };
  if (API_KEY) headers.Authorization = `Bearer ${API_KEY}`;
  const request = { method: "POST", headers, body: JSON.stringify(body) };

  let failure;
  for (let sent = now(); sent < deadline; sent = now()) {
    try {
      const timeoutMs = Math.min(ATTEMPT_TIMEOUT_MS, deadline - sent);
      return { response: await attempt(BASE_URL + path, request, timeoutMs), sent };
    } catch (error) {
      if (error instanceof Rejected) throw error;
      failure = error;
    }
    // Attempts start 1 to 2 s apart, so an attempt that timed out is retried at once.
    await sleepUntil(sent + 1000 + Math.random() * 1000);
  }
  throw new Error(`No result from ${BASE_URL}${path} in time.`, { cause: failure });
}

class Lease {
  #path;
  #body;
  #start;
  #ended = new AbortController();

  constructor(path, grant, sent) {
    this.fencingToken = grant.fencingToken;
    this.#path = path;
    this.#body = { leaseId: grant.leaseId };
    // Count from when the request was sent, because the response may have been delayed.
    this.#start = sent + grant.waitedMs;
    this.#keepRenewing().catch(() => this.#ended.abort());
  }

  /** Throws LeaseLost unless it is safe to continue. Call it before every side effect. */
  check() {
    if (this.#ended.signal.aborted || now() >= this.#deadline()) {
      throw new LeaseLost("The lease is lost.");
    }
  }

  async release() {
    this.#ended.abort();
    // A retry of a release that was applied gets 410. If the release fails, the lease expires.
    await post(`${this.#path}/release`, this.#body, this.#start + TTL_MS).catch(() => {});
  }

  #deadline() {
    // The last fifth of the TTL is the time for a step that has passed its check to finish.
    return this.#start + (TTL_MS * 4) / 5;
  }

  async #keepRenewing() {
    while (true) {
      await sleepUntil(this.#start + TTL_MS / 3, this.#ended.signal);
      const { sent } = await post(`${this.#path}/renew`, this.#body, this.#deadline());
      this.#start = sent;
    }
  }
}

/**
 * Waits about `waitMs` (at most 600,000) for the lock, and holds it while `job` runs.
 * If the lock stays held, this throws the rejection, or a timeout if the wait needed several attempts.
 */
async function withLock(name, job, waitMs = 60_000) {
  const path = `/v1/locks/${encodeURIComponent(name)}`;
  const body = { owner: hostname(), ttlMs: TTL_MS, waitMs };
  const deadline = now() + waitMs + ATTEMPT_TIMEOUT_MS;
  const { response, sent } = await post(`${path}/acquire`, body, deadline);
  const lease = new Lease(path, response, sent);
  try {
    const result = await job(lease);
    lease.check(); // The last step may have outlasted the lease.
    return result;
  } finally {
    await lease.release();
  }
}

// Replace this with your job. Send lease.fencingToken with its writes. The job must not block the
// event loop for seconds, because the renewals run on it.
await withLock(process.argv[2], async (lease) => {
  for (let step = 1; step <= Number(process.argv[3]); step++) {
    lease.check();
    console.log(`Step ${step} with fencing token ${lease.fencingToken}`);
    await sleep(1000);
  }
});
