import type { components } from "./contract.js";

/** The request and response types of the HTTP API, by their names in the OpenAPI document. */
export type Schemas = components["schemas"];

/** The service rejected a request or did not respond. `problem` has the RFC 9457 problem details. */
export class ServiceError<P extends Schemas["Problem"] = Schemas["Problem"]> extends Error {
  constructor(
    readonly problem: P,
    options?: { cause?: unknown },
  ) {
    super(`${problem.detail} (${problem.code})`, options);
    this.name = new.target.name;
  }

  /** A stable error code, such as `lock-held`. The service's troubleshooting page explains each code. */
  get code(): P["code"] {
    return this.problem.code;
  }
}

/** The lock was held by another client for the whole wait. `problem.holders` lists the holders. */
export class LockHeld extends ServiceError<Schemas["LockHeldProblem"]> {}

/** The semaphore had too few free permits for the whole wait. */
export class NoPermits extends ServiceError<Schemas["NoPermitsProblem"]> {}

/** Another candidate was the leader for the whole wait. */
export class NotElected extends ServiceError<Schemas["NotElectedProblem"]> {}

/** An increment would cross a bound, or the counter did not reach the awaited range. `problem.value` is its unchanged value. */
export class CounterOutOfRange extends ServiceError<Schemas["CounterOutOfRangeProblem"]> {}

/** The messages would exceed the queue's `maxLength`, so none was enqueued. */
export class QueueFull extends ServiceError<Schemas["QueueFullProblem"]> {}

/** The rate limit is exhausted. `problem.retryAfterMs` says when to try again. */
export class RateLimited extends ServiceError<Schemas["RateLimitedProblem"]> {}

/** The resource or message does not exist. */
export class NotFound extends ServiceError {}

/** An `ifMatch` or `ifNoneMatch` condition did not hold. */
export class PreconditionFailed extends ServiceError {}

/** The API key is missing or invalid. */
export class Unauthorized extends ServiceError {}

/** The API key does not permit this operation. */
export class Forbidden extends ServiceError<Schemas["ForbiddenProblem"]> {}

/** The lease has expired or was revoked, and another client may hold the resource. Stop the work that it protected. */
export class LeaseLost extends ServiceError {}

/**
 * A write may or may not have been applied: an attempt may have reached the service, but no retry got a definite response. Browsers do not
 * reveal why a connection failed, so there this is also the error of a write that could not connect.
 */
export class OutcomeUnknown extends ServiceError {}

/** The service was unreachable or unavailable until the retries ended. The request changed nothing. */
export class Unavailable extends ServiceError {}
