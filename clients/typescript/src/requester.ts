import { checkDuration, checkSignal, checkString } from "./arguments.js";
import { Attempt, type HttpRequest, type HttpResponse, MAX_SILENCE_MS, type Transport } from "./attempt.js";
import { CallLimit, type Turn } from "./call-limit.js";
import { type LinkedSignal, linkSignals, now, sleep } from "./clock.js";
import type { Credential } from "./credentials.js";
import { inBackground, userAgentHeader } from "./environment.js";
import { type Schemas, ServiceError } from "./errors.js";
import { parseJson, randomId, stringifyJson } from "./json.js";
import { Listing, type ListOptions, type Page } from "./listing.js";
import type { Settings } from "./options.js";
import { Probes } from "./probes.js";
import {
  clientProblem,
  hasProblemType,
  isInstanceFailure,
  isOutOfFiles,
  isStoreFull,
  isTransient,
  isWaitTimeout,
  leavesOutcomeUnknown,
  parseProblem,
  systemError,
  toError,
} from "./problems.js";
import { KEY_LIFETIME_MS, queryString, readJson, type Request, type Response, signalAndQuery, type Undo } from "./request.js";
import { Instances, resourceOf } from "./routing.js";
import { loadTransport } from "./transport.js";
import { Waits } from "./waits.js";
import { Withdrawals } from "./withdrawals.js";

const FIRST_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 1_000;

/** The minimum timeout of an attempt, even at the deadline. Aborting a write sooner would needlessly leave its outcome unknown. */
const MIN_ATTEMPT_MS = 1_000;

/** The largest `waitMs` that the service accepts. */
const MAX_WAIT_MS = 600_000;

/** When the attempts of a longer wait are resent. The idempotency key preserves the queue position. */
const RESEND_INTERVAL_MS = 540_000;

/** A pending connect keeps Node.js alive despite `unref`. Withdrawals retry hanging connects in step, which leaves gaps for an exit. */
const BACKGROUND_CONNECT_INTERVAL_MS = 5_000;

const PROBE_TIMEOUT_MS = 4_000;
const OUTAGE_LOG_INTERVAL_MS = 10_000;

/** A serialized request whose `url` is still relative to the base URL. */
type Encoded = HttpRequest & { route: string };

interface AttemptResult extends Response {
  /** Whether a failed attempt may nevertheless have been applied. */
  isAmbiguous?: boolean;
  /** Whether the client itself ended a waiting attempt in order to resend it. */
  isResendDue?: boolean;
}

/**
 * Sends requests with retries and failover, by the rules in clients/conformance/README.md. A *call* (`send`) lasts for the caller's whole
 * wait, which may be unlimited. An *attempt* is one HTTP exchange with one instance.
 */
export class Requester {
  readonly #settings: Settings;
  readonly #instances: Instances;
  readonly #closed = new AbortController();
  // Each kind of call has its own limit, so that a burst of one kind does not delay the others.
  readonly #calls = new CallLimit();
  readonly #holderCalls = new CallLimit();
  readonly #withdrawals = new Withdrawals(this.#closed.signal);
  readonly #waits = new Waits();
  readonly #probes = new Probes(this.#closed.signal, (baseUrl) => this.#probe(baseUrl));
  #transport: Promise<Transport> | undefined;
  /** Since when all attempts have failed, or `Infinity` if there is no outage. */
  #outageStartedAt = Infinity;
  #outageLoggedAt = -Infinity;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#instances = new Instances(settings.urls);
  }

  get retryTimeoutMs(): number {
    return this.#settings.retryTimeoutMs;
  }

  async json<T>(request: Request): Promise<T> {
    return readJson<T>(await this.send(request));
  }

  /** Lists resources lazily by name prefix. */
  list<T, O extends ListOptions>(kind: string, prefix: string, options: O, ...extraOptions: (keyof O & string)[]): Listing<T> {
    const { signal, query } = signalAndQuery(options, "delimiter", ...extraOptions);
    return this.pages({ path: `/v1/${kind}`, query: { prefix: checkString("prefix", prefix), ...query }, signal });
  }

  pages<T>(request: Request): Listing<T> {
    return new Listing((after) => this.json<Page<T>>({ ...request, query: { ...request.query, after } }));
  }

  /** Sends a request until it succeeds, fails permanently, or both its wait and the retry timeout have elapsed. */
  async send(request: Request): Promise<Response> {
    checkSignal(request.signal);
    const waitMs = checkDuration("waitMs", request.waitMs ?? 0);
    if (waitMs === 0 && !request.retryForever) {
      return this.#sendWithoutWait(request);
    }

    const { signal, dispose } = this.cancellation(request.signal);
    try {
      if (request.retryForever) {
        return await this.#poll({ ...request, signal }, waitMs);
      }

      return await this.#sendWaiting({ ...request, signal }, waitMs);
    } finally {
      dispose();
    }
  }

  /** Makes a single attempt. Its instance counts as failed if there is no response at `resendAt`, but the attempt continues. */
  async sendRenewal(request: Request, resendAt: number): Promise<Response> {
    const baseUrl = this.#instances.select(request.path);
    const done = this.#instances.expectResponse(baseUrl, resendAt);
    const response = await this.#attempt(baseUrl, encode(request, 0), 0, MAX_SILENCE_MS, { ...request, pool: "renewals" }).finally(done);
    if (response.problem) {
      throw toError(response.problem);
    }

    return response;
  }

  /** Yields the bytes of an event stream until the service closes it. Throws a `ServiceError` if it cannot be opened or breaks. */
  async *stream(path: string, headers: Record<string, string>, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const transport = await this.#loadTransport();
    const baseUrl = this.#instances.select(path);
    const attempt = new Attempt(MAX_SILENCE_MS, signal);
    try {
      const request = encode({ path, headers: { Accept: "text/event-stream", ...headers } }, 0);
      const response = await this.#open(transport, baseUrl, request, attempt, signal);
      if (response.status !== 200) {
        throw toError(parseProblem(baseUrl, await attempt.readAll(response)));
      }

      yield* attempt.read(response);
    } catch (error) {
      signal.throwIfAborted();
      const failure = error instanceof ServiceError ? error : toError(unreachable(baseUrl, attempt, error));
      this.#blame(transport, baseUrl, attempt, failure.problem, error);
      throw failure;
    } finally {
      attempt.end();
    }
  }

  /** Rethrows a permanent error. After a transient one, logs it and pauses. `failures` counts the errors in a row, if known. */
  async backOff(path: string, error: unknown, signal: AbortSignal | undefined, failures = 0): Promise<void> {
    if (!(error instanceof ServiceError) || !isTransient(error.problem)) {
      throw error;
    }

    this.#logOutage(path, error.problem);
    await sleep(Math.max(this.#retryAfterMs(error.problem, failures), MAX_BACKOFF_MS) * (1 + Math.random() / 4), signal);
  }

  /** A signal that is aborted together with `parent` and when the client is closed. Call `dispose` when it is no longer needed. */
  cancellation(parent: AbortSignal | undefined): LinkedSignal {
    return linkSignals(parent, this.#closed.signal);
  }

  /** Aborts all waits and queued calls. Other requests still work, so that leases can be released and messages acknowledged. */
  close(): void {
    this.#closed.abort(new DOMException("The client is closed.", "AbortError"));
    this.#calls.failQueued(this.#closed.signal.reason);
  }

  /** Closes the idle connections, and the others when their requests end. A later request opens a new connection. */
  async closeConnections(): Promise<void> {
    // If the transport cannot be loaded, the calls have reported that.
    const transport = await this.#transport?.catch(() => undefined);
    for (const baseUrl of this.#settings.urls) {
      transport?.dropConnections?.(baseUrl, "calls");
      transport?.dropConnections?.(baseUrl, "renewals");
    }
  }

  warn(message: string): void {
    this.#log("warn", message);
  }

  error(message: string): void {
    this.#log(typeof this.#settings.logger.error === "function" ? "error" : "warn", message);
  }

  #log(level: "warn" | "error", message: string): void {
    try {
      this.#settings.logger[level]!(`lockservice: ${message}`);
    } catch {
      // A failing logger must not end a wait, a consumer or a candidacy.
    }
  }

  #sendWithoutWait(request: Request): Promise<Response> {
    const encoded = encode(request, 0);
    const limit = request.endsLeases || request.servesLeases ? this.#holderCalls : this.#calls;
    return limit.run(request.signal, (turn) => this.#retry(request, encoded, 0, turn));
  }

  async #poll(request: Request, waitMs: number): Promise<Response> {
    for (;;) {
      try {
        if (waitMs === 0) {
          return await this.#sendWithoutWait(request);
        }

        return await this.#retry(request, encode(request, waitMs), waitMs);
      } catch (error) {
        await this.backOff(request.path, error, request.signal);
      }
    }
  }

  #sendWaiting(original: Request & { signal: AbortSignal }, waitMs: number): Promise<Response> {
    const { path, body, signal, waitKind = "standing" } = original;
    const calledAt = now();
    const waitEnd = calledAt + waitMs;
    // The body is encoded later, with the rest of the wait. It is copied, because the caller may change its objects meanwhile.
    const request = { ...original, calledAt, body: body && parseJson(stringifyJson(body)) };
    const sendWait = () => this.#waitAtService(request, waitEnd);
    if (waitKind === "standing") {
      return sendWait();
    }

    return this.#waits.send({
      queue: waitKind === "competing" ? resourceOf(path)! : Symbol(),
      waitEnd,
      signal,
      sendWait,
      sendTry: (turn) => this.#retry({ ...request, retryUntil: waitEnd }, withShorterWait(encode(request, 0), 0), 0, turn),
      backOff: (error) => this.backOff(path, error, signal),
    });
  }

  async #waitAtService(request: Request, waitEnd: number): Promise<Response> {
    for (;;) {
      const waitMs = Math.max(1, waitEnd - now());
      try {
        return await this.#retry(request, encode(request, Math.ceil(Math.min(waitMs, MAX_WAIT_MS))), waitMs);
      } catch (error) {
        // A longer wait can time out at the service if its resend is late, as after a suspension of the process.
        const hasEndedEarly = waitMs > MAX_WAIT_MS && error instanceof ServiceError && isWaitTimeout(error.problem) && now() < waitEnd;
        if (!hasEndedEarly) {
          throw error;
        }

        await sleep(Math.min(MAX_BACKOFF_MS, waitEnd - now()), request.signal);
      }
    }
  }

  #withdraw(path: string, encoded: Encoded, undo: Undo, parent: AbortSignal | undefined): Promise<void> {
    return this.#withdrawals.run(parent, async (signal) => {
      const background = { signal, keepsProcessAlive: false };
      const release = undo(await this.#retry({ path, ...background }, withShorterWait(encoded, 0), 0));
      if (release) {
        await this.#retry({ ...release, ...background }, encode(release, 0), 0);
      }
    });
  }

  /**
   * Retries until the wait has elapsed and the retry timeout is used up. Time spent waiting in the service is not retry time. A write whose
   * duplicate could do harm is retried only while the service still knows the key of every attempt that may have been applied.
   */
  async #retry(request: Request, encoded: Encoded, waitMs: number, turn?: Turn): Promise<Response> {
    const { signal, calledAt = Infinity, retryUntil = -Infinity } = request;
    const startedAt = turn?.startedAt ?? now();
    const waitEnd = startedAt + waitMs;
    // The time that a waiting call has spent in the client's queues is retry time only during an outage.
    const retryStart = Math.min(startedAt, Math.max(calledAt, this.#outageStartedAt));
    let retryEnd = Math.max(retryStart + this.retryTimeoutMs, retryUntil);
    if (turn?.outage && now() >= retryEnd) {
      throw toError(clientProblem("unreachable", `Nothing was sent, because the calls ahead of this one failed. ${turn.outage.detail}`));
    }

    let keyExpiresAt = Infinity;
    let backoffMs = FIRST_BACKOFF_MS;
    let failures = 0;
    let followsFailure = false;
    let ambiguous: Schemas["Problem"] | undefined;
    try {
      for (let attempts = 1; ; attempts++) {
        const remainingWaitMs = Math.max(0, waitEnd - now());
        const timeoutMs = Math.min(MAX_SILENCE_MS, remainingWaitMs + Math.max(MIN_ATTEMPT_MS, Math.max(waitEnd, retryEnd) - now()));
        const next = attempts > 1 && waitMs > 0 ? withShorterWait(encoded, remainingWaitMs) : encoded;
        const baseUrl = this.#instances.select(next.route, !followsFailure);
        const result = await this.#attempt(baseUrl, next, remainingWaitMs, timeoutMs, request);
        const { problem } = result;
        if (!result.isResendDue && !signal?.aborted) {
          turn?.record(problem);
        }

        if (!problem) {
          return { ...result, mayBeDuplicate: ambiguous !== undefined };
        }

        request.onFailure?.();
        if (ambiguous && request.endsLeases && problem.code === "lease-lost") {
          return { sentAt: result.sentAt, status: 204, header: () => undefined, body: new Uint8Array(), mayBeDuplicate: true };
        }

        if (result.isAmbiguous && encoded.method !== "GET") {
          ambiguous = problem;
        }

        if (ambiguous && needsKey(request) && !request.requestsLease) {
          keyExpiresAt = Math.min(keyExpiresAt, result.sentAt + KEY_LIFETIME_MS);
        }

        signal?.throwIfAborted();
        if (!isTransient(problem)) {
          // The service checks credentials before it looks up the idempotency key, so 401 and 403 say nothing about earlier attempts.
          throw toError(ambiguous && [401, 403].includes(problem.status) ? outcomeUnknown(problem) : problem);
        }

        retryEnd += Math.min(remainingWaitMs, now() - result.sentAt);
        followsFailure = isInstanceFailure(problem) && !result.isResendDue;
        if (result.isResendDue) {
          backoffMs = FIRST_BACKOFF_MS;
          continue;
        }

        const usesRetryTime = !isStoreFull(problem) || request.endsLeases || ambiguous;
        const deadline = Math.min(usesRetryTime ? Math.max(waitEnd, retryEnd) : waitEnd, keyExpiresAt);
        if (isInstanceFailure(problem)) {
          failures++;
        }

        const retryAfterMs = this.#retryAfterMs(problem, failures);
        let delayMs = Math.max(retryAfterMs * (1 + Math.random() / 4), (backoffMs * (1 + Math.random())) / 2);
        const connectHung = result.status === 0 && !result.isAmbiguous && now() - result.sentAt > MAX_BACKOFF_MS;
        if (connectHung && request.keepsProcessAlive === false) {
          delayMs = BACKGROUND_CONNECT_INTERVAL_MS - (now() % BACKGROUND_CONNECT_INTERVAL_MS);
        }

        backoffMs = Math.min(2 * backoffMs, MAX_BACKOFF_MS);
        const failure = () => toError(ambiguous ? outcomeUnknown(ambiguous) : problem);
        if (now() + retryAfterMs >= deadline) {
          throw failure();
        }

        // A resent wait can arrive before the service has noticed the end of the previous attempt. That is no fault.
        if ((waitMs > 0 || retryUntil > startedAt) && problem.code !== "idempotency-in-progress") {
          this.#logOutage(request.path, problem);
        }

        await sleep(Math.min(delayMs, deadline - now()), signal, request);
        if (now() > keyExpiresAt) {
          // The pause lasted longer than planned, for example because the process was suspended.
          throw failure();
        }
      }
    } catch (error) {
      if (ambiguous && signal?.aborted) {
        inBackground(() => request.onAbandoned?.((undo, parent) => this.#withdraw(request.path, encoded, undo, parent)));
      }

      throw error;
    }
  }

  /** Reports a failure as a result with a `problem`, and a missing response as status 0. */
  async #attempt(baseUrl: string, request: Encoded, waitMs: number, timeoutMs: number, call: Request): Promise<AttemptResult> {
    const { signal } = call;
    const transport = await this.#loadTransport();
    signal?.throwIfAborted();
    const attempt = new Attempt(timeoutMs, signal, call);
    const resendTimer = waitMs > MAX_WAIT_MS ? setTimeout(() => attempt.end(), RESEND_INTERVAL_MS) : undefined;
    const sentAt = now();
    try {
      const head = await this.#open(transport, baseUrl, request, attempt, signal);
      if (head.status >= 200 && head.status < 300) {
        this.#trackOutage(undefined);
      }

      const response = await attempt.readAll(head);
      attempt.isComplete = true;
      const { status } = response;
      if ((status >= 200 && status < 300) || status === 304) {
        this.#afterResponse(baseUrl);
        return { ...response, sentAt };
      }

      const problem = parseProblem(baseUrl, response);
      this.#trackOutage(problem);
      this.#blame(transport, baseUrl, attempt, problem);
      if (!isInstanceFailure(problem)) {
        this.#afterResponse(baseUrl);
      }

      return { ...response, sentAt, problem, isAmbiguous: leavesOutcomeUnknown(problem) };
    } catch (error) {
      const problem = unreachable(baseUrl, attempt, error);
      if (!attempt.isCancelled) {
        this.#trackOutage(problem);
      }

      this.#blame(transport, baseUrl, attempt, problem, error);
      const isAmbiguous = attempt.mayHaveBeenSent;
      const isResendDue = attempt.isCancelled && !signal?.aborted;
      return { sentAt, status: 0, header: () => undefined, body: new Uint8Array(), problem, isAmbiguous, isResendDue };
    } finally {
      clearTimeout(resendTimer);
      attempt.end();
    }
  }

  /**
   * Takes a response that is not a failure. If all instances have failed, it may mark the end of an outage of the store. A call could be
   * lost on an instance that has not recovered, so probes find out which have.
   */
  #afterResponse(baseUrl: string): void {
    this.#instances.recordResponse(baseUrl);
    for (const other of this.#instances.needingProbe()) {
      this.#probes.start(other, () => this.#instances.needingProbe().includes(other));
    }
  }

  /** Takes the problem of an attempt, or undefined once a successful response or its heartbeats have begun. */
  #trackOutage(problem: Schemas["Problem"] | undefined): void {
    this.#outageStartedAt = problem && isInstanceFailure(problem) ? Math.min(this.#outageStartedAt, now()) : Infinity;
  }

  /** Waits for the response to begin. If the caller cancels before that, the instance may be frozen, so it is probed. */
  async #open(transport: Transport, baseUrl: string, request: Encoded, attempt: Attempt, caller?: AbortSignal): Promise<HttpResponse> {
    try {
      return await this.#exchange(transport, baseUrl, request, attempt);
    } catch (error) {
      if (caller?.aborted && attempt.hasCredential && this.#settings.urls.length > 1) {
        this.#probes.start(baseUrl);
      }

      throw error;
    }
  }

  /** Returns whether the instance has failed. */
  async #probe(baseUrl: string): Promise<boolean> {
    const transport = await this.#loadTransport();
    const attempt = new Attempt(PROBE_TIMEOUT_MS, this.#closed.signal, { keepsProcessAlive: false });
    try {
      const response = await attempt.readAll(await this.#exchange(transport, baseUrl, encode({ path: "/readyz" }, 0), attempt));
      if (response.status === 200) {
        this.#instances.recordResponse(baseUrl);
      }

      // A proxy may not expose this path, so a 4xx is not a failure.
      if (response.status < 502 || response.status > 504) {
        return false;
      }

      return this.#blame(transport, baseUrl, attempt, parseProblem(baseUrl, response));
    } catch (error) {
      return this.#blame(transport, baseUrl, attempt, unreachable(baseUrl, attempt, error), error);
    } finally {
      attempt.end();
    }
  }

  /** Records the problem of an attempt if it is evidence against that attempt's instance, and returns whether it is. */
  #blame(transport: Transport, baseUrl: string, attempt: Attempt, problem: Schemas["Problem"], cause?: unknown): boolean {
    const hasFailed = isInstanceFailure(problem) && attempt.hasCredential && !attempt.isCancelled && !isOutOfFiles(cause);
    if (hasFailed) {
      this.#instances.fail(baseUrl);
      // Behind a TCP load balancer, pooled connections may lead to the same instance.
      transport.dropConnections?.(baseUrl, "calls");
      if (attempt.pool === "renewals") {
        transport.dropConnections?.(baseUrl, "renewals");
      }
    }

    return hasFailed;
  }

  /** The `Retry-After` of a failed instance says nothing about the instances that have not been tried yet. */
  #retryAfterMs(problem: Schemas["Problem"], failures: number): number {
    return isInstanceFailure(problem) && failures % this.#settings.urls.length !== 0 ? 0 : (problem.retryAfterMs ?? 0);
  }

  #loadTransport(): Promise<Transport> {
    this.#transport ??= loadTransport(this.#settings.fetch);
    return this.#transport;
  }

  /** Sends a request with the current credential. After a 401, it resends the request once if the credential has changed. */
  async #exchange(transport: Transport, baseUrl: string, request: Encoded, attempt: Attempt): Promise<HttpResponse> {
    const { credentials } = this.#settings;
    const send = ({ token, tls }: Credential) => {
      const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...request.headers };
      attempt.hasCredential = true;
      return transport.send({ ...request, url: baseUrl + request.url, headers, tls }, attempt);
    };

    const first = await credentials.get(false, attempt.signal);
    const response = await send(first);
    if (response.status !== 401 || !hasProblemType(response)) {
      return response;
    }

    // The service's 401 means that nothing was applied.
    attempt.mayHaveBeenSent = false;
    attempt.hasCredential = false;
    const fresh = await credentials.get(true, attempt.signal);
    if (fresh.token === first.token && fresh.tls === first.tls) {
      return response;
    }

    await attempt.readAll(response);
    return send(fresh);
  }

  #logOutage(path: string, problem: Schemas["Problem"]): void {
    if (now() - this.#outageLoggedAt >= OUTAGE_LOG_INTERVAL_MS) {
      this.#outageLoggedAt = now();
      this.warn(`retrying ${path}: ${problem.detail} (${problem.code})`);
    }
  }
}

function isWrite({ method = "GET" }: Request): boolean {
  return method !== "GET";
}

function needsKey(request: Request): boolean {
  return isWrite(request) && !request.idempotent && !request.endsLeases;
}

/** Serializes a request, with a new idempotency key if it needs one. */
function encode(request: Request, waitMs: number): Encoded {
  const { method = "GET", path, route = path } = request;
  let { body, query } = request;
  if (request.waitMs !== undefined && isWrite(request)) {
    body = { ...(body as object), waitMs };
  } else if (request.waitMs !== undefined) {
    query = { ...query, waitMs };
  }

  const url = path + queryString(query);
  const headers: Record<string, string> = { ...userAgentHeader, ...request.headers, Prefer: "heartbeat" };
  if (needsKey(request)) {
    headers["Idempotency-Key"] = randomId();
  }

  if (body === undefined) {
    return { method, url, route, headers, body };
  }

  headers["Content-Type"] = body instanceof Uint8Array ? "application/octet-stream" : "application/json";
  // Bytes are copied, because the caller may reuse its buffer while the call is queued.
  const bytes = body instanceof Uint8Array ? new Uint8Array(body) : new TextEncoder().encode(stringifyJson(body));
  return { method, url, route, headers, body: bytes };
}

/** A retry must have the same body as the first attempt, because the idempotency key is bound to it. A header shortens the wait. */
function withShorterWait(request: Encoded, waitMs: number): Encoded {
  return { ...request, headers: { ...request.headers, Prefer: `heartbeat, wait=${Math.ceil(Math.min(waitMs, MAX_WAIT_MS) / 1000)}` } };
}

function unreachable(baseUrl: string, attempt: Attempt, error: unknown): Schemas["Problem"] {
  if (isOutOfFiles(error)) {
    return clientProblem("unreachable", "This process has too many open files, so nothing was sent. Raise its limit (ulimit -n).");
  }

  const { message, code } = systemError(error);
  return clientProblem("unreachable", `Cannot reach ${baseUrl}: ${attempt.timedOut ? "timed out" : message || code}.`);
}

function outcomeUnknown({ detail, status }: Schemas["Problem"]): Schemas["Problem"] {
  return clientProblem("outcome-unknown", `The request may or may not have been applied. ${detail}`, status);
}
