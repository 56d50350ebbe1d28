import { checkConditions, checkOptions, checkString } from "./arguments.js";
import type { Pool } from "./attempt.js";
import type { Schemas } from "./errors.js";
import { parseJson } from "./json.js";
import { clientProblem, toError } from "./problems.js";

/** The service keeps an idempotency key for two minutes. The other ten seconds are for the retry to reach it. */
export const KEY_LIFETIME_MS = 110_000;

/**
 * Selects the rules of "Waits" in clients/README.md that apply to a call.
 * - `standing`: a consumer, a candidate or a poll for a change. It is sent at once.
 * - `condition`: it may try first, but never queues, because a later call may be satisfied sooner.
 * - `competing`: it may try first, and queues behind the other calls for its resource.
 */
export type WaitKind = "standing" | "condition" | "competing";

/** One API call, which may be sent several times. */
export interface Request {
  method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** The path below the base URL, starting with `/v1`. */
  path: string;
  /** If set, the path that selects the instance instead of `path`. */
  route?: string | undefined;
  query?: Record<string, string | number | bigint | boolean | undefined>;
  /** Sent as JSON, unless it is a `Uint8Array`. */
  body?: unknown;
  headers?: Record<string, string>;
  /** How long the service may delay its response; may be `Infinity`. It is added to the body, or to the query of a GET. */
  waitMs?: number | null | undefined;
  /** Default: `standing`. */
  waitKind?: WaitKind;
  signal?: AbortSignal | undefined;
  /** Set for writes that are safe to apply twice. They are sent without an idempotency key, so the service stores no record of them. */
  idempotent?: boolean;
  /**
   * Set for a request for a lease or for partitions. A duplicate is harmless, because a lease that is not renewed expires, so the retries
   * may continue after the service has forgotten the idempotency key.
   */
  requestsLease?: boolean;
  /**
   * Set for a release, ack or nack, which needs no idempotency key because a lease id is never reused. If an attempt was applied, its retry
   * gets `lease-lost`. So after an attempt with an unknown outcome, that error becomes a response with `mayBeDuplicate` and no body.
   */
  endsLeases?: boolean;
  /** Set for a renewal, an extension or another write that may end a lease. Like a release, it does not queue behind ordinary calls. */
  servesLeases?: boolean;
  /** Default: `calls`. */
  pool?: Pool;
  /** When the wait began, on the clock of `now()`. */
  calledAt?: number;
  /** Set for a try, which is retried at least until its call's wait ends, on the clock of `now()`. */
  retryUntil?: number;
  /** Retry transient failures until the signal is aborted, regardless of `waitMs` and the retry timeout. */
  retryForever?: boolean;
  /** Whether the attempts and the pauses between them keep the process from exiting. Default: true. */
  keepsProcessAlive?: boolean;
  /** Called whenever an attempt has failed. */
  onFailure?: (() => void) | undefined;
  /** Called if the caller cancels a request that may have been applied. */
  onAbandoned?: ((withdraw: Withdraw) => void) | undefined;
}

/**
 * Replays a cancelled request with the same idempotency key and without waiting, so that its response reveals what was granted. Then
 * sends the request that `undo` returns for that response. Never rejects.
 */
export type Withdraw = (undo: Undo, signal?: AbortSignal) => Promise<void>;

/** Returns the request that gives back what a response has granted, or undefined if it has granted nothing. */
export type Undo = (response: Response) => Request | undefined;

export interface Response {
  /** When the successful attempt was sent, on the clock of `now()`. Leases are counted from this time. */
  sentAt: number;
  /** 0 if there was no response. */
  status: number;
  header(name: string): string | undefined;
  body: Uint8Array;
  /** Present if the attempt failed. */
  problem?: Schemas["Problem"];
  /** Whether an earlier attempt may also have been applied. */
  mayBeDuplicate?: boolean;
}

/** The options of every call. */
export interface CallOptions {
  /**
   * Cancels the call, which then rejects with the signal's reason. A write may or may not have been applied. For a deadline, pass
   * `AbortSignal.timeout(ms)`.
   */
  signal?: AbortSignal | undefined;
}

/** The options of an administrative call. */
export interface AuditOptions extends CallOptions {
  /** Recorded in the service's audit log. */
  reason?: string | undefined;
}

/** The options of a call that revokes leases. */
export interface RevokeOptions extends AuditOptions {
  /** Names the lease to revoke, so that a later holder is safe. If it has ended, the call throws `PreconditionFailed`. */
  fencingToken?: number;
}

/** The options of a revocation that can end leases which the caller has not named. */
export interface ForceOptions extends AuditOptions {
  /** Names the lease to revoke, as in `RevokeOptions`. */
  fencingToken?: number | undefined;
  /** Revokes all holders, or all that share `fencingToken`. Without it, such a call fails with the code `in-use`. */
  force?: boolean | undefined;
}

/** Splits options into the signal and the named query parameters, and rejects any other option. */
export function signalAndQuery<T extends CallOptions>(
  options: T,
  ...parameters: (keyof T & string)[]
): Required<Pick<Request, "signal" | "query">> {
  const { signal, ...query } = checkOptions<CallOptions>(options, [...parameters, "signal"]);
  return { signal, query };
}

/** Makes a write conditional. If the condition does not hold, the call throws `PreconditionFailed` and changes nothing. */
export interface Conditions {
  /** Write only if the current value has this `etag`. `*` matches any existing value. It may be undefined only beside `ifNoneMatch`. */
  ifMatch?: string;
  /** With `*`, write only if there is no value yet. */
  ifNoneMatch?: "*";
}

/** Converts the options of a conditional administrative write, and rejects any other option. */
export function conditionalWrite(options: Conditions & AuditOptions): Pick<Request, "signal" | "query" | "headers"> {
  const { signal, reason, ...conditions } = checkOptions(options, ["ifMatch", "ifNoneMatch", "reason", "signal"]);
  return { signal, query: { reason }, headers: conditionHeaders(conditions) };
}

export function conditionHeaders(conditions: Conditions): Record<string, string> {
  const { ifMatch, ifNoneMatch } = conditions;
  // A caller that creates or replaces a value passes both options, and only one of them has a value.
  checkConditions(conditions, ifNoneMatch === undefined ? "ifMatch" : "ifNoneMatch");
  return {
    ...(ifMatch !== undefined && { "If-Match": checkString("ifMatch", ifMatch) }),
    ...(ifNoneMatch !== undefined && { "If-None-Match": checkString("ifNoneMatch", ifNoneMatch) }),
  };
}

/** The path of a resource or of one of its operations, such as `/v1/locks/report/acquire`. */
export function resourcePath(kind: string, name: string, operation?: string): string {
  return `/v1/${kind}/${pathSegment("name", name)}${operation ? `/${operation}` : ""}`;
}

export function pathSegment(parameter: string, value: string): string {
  // URL normalization would turn these into a different path.
  if (["", ".", ".."].includes(checkString(parameter, value))) {
    throw new TypeError(`"${value}" is not a valid ${parameter}.`);
  }

  return encodeURIComponent(value);
}

export function queryString(query: Request["query"] = {}): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) {
      parameters.set(name, typeof value === "object" || typeof value === "function" ? checkString(name, value) : String(value));
    }
  }

  const text = parameters.toString();
  return text && `?${text}`;
}

export function readJson<T>({ status, body }: Response): T {
  try {
    return (body.length === 0 ? undefined : parseJson(new TextDecoder().decode(body))) as T;
  } catch {
    throw toError(clientProblem(`http-${status}`, "The response is not JSON. Check the URL and any proxy in between.", status));
  }
}
