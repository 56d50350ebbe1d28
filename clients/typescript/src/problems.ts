import type { CompleteResponse } from "./attempt.js";
import {
  CounterOutOfRange,
  Forbidden,
  LeaseLost,
  LockHeld,
  NoPermits,
  NotElected,
  NotFound,
  OutcomeUnknown,
  PreconditionFailed,
  QueueFull,
  RateLimited,
  type Schemas,
  ServiceError,
  Unauthorized,
  Unavailable,
} from "./errors.js";
import { hideField, parseJson } from "./json.js";

const ERRORS_BY_CODE: Record<string, new (problem: any) => ServiceError> = {
  "lock-held": LockHeld,
  "no-permits": NoPermits,
  "not-elected": NotElected,
  "counter-out-of-range": CounterOutOfRange,
  "queue-full": QueueFull,
  "rate-limited": RateLimited,
  "not-found": NotFound,
  "message-not-found": NotFound,
  "precondition-failed": PreconditionFailed,
  unauthenticated: Unauthorized,
  forbidden: Forbidden,
  "lease-lost": LeaseLost,
  "outcome-unknown": OutcomeUnknown,
  "store-unavailable": Unavailable,
  draining: Unavailable,
  unreachable: Unavailable,
};

/** The codes with which the service reports that a wait elapsed before its condition was met. */
const WAIT_TIMEOUT_CODES = new Set(["lock-held", "no-permits", "not-elected", "not-loaded", "too-few-members"]);

export function toError(problem: Schemas["Problem"]): ServiceError {
  return new (ERRORS_BY_CODE[problem.code] ?? (isInstanceFailure(problem) ? Unavailable : ServiceError))(problem);
}

/** A problem that the client detected itself. */
export function clientProblem(code: string, detail: string, status = 0): Schemas["Problem"] {
  return { type: "about:blank", title: detail, status, detail, code, traceId: "" };
}

/** Whether the service is unavailable or overloaded, so that the same request may succeed later. */
export function isTransient(problem: Schemas["Problem"]): boolean {
  const { code, status } = problem;
  return (
    isInstanceFailure(problem) ||
    (status === 429 && code !== "rate-limited") ||
    ["outcome-unknown", "idempotency-in-progress"].includes(code)
  );
}

/** Distinguishes a limit on storage from throttling, whose `Retry-After` is shorter. */
export function isStoreFull({ code, retryAfterMs }: Schemas["Problem"]): boolean {
  return code === "quota-exceeded" && (retryAfterMs ?? 0) >= 5_000;
}

/** Whether a try got a rejection that a wait may outlast. */
export function isBusy(problem: Schemas["Problem"]): boolean {
  return !isTransient(problem) && (problem.status === 404 || problem.status === 409 || problem.code === "rate-limited");
}

/** Whether another instance may do better. */
export function isInstanceFailure(problem: Schemas["Problem"]): boolean {
  return problem.code === "unreachable" || (problem.status >= 502 && problem.status <= 504) || isFromProxy(problem);
}

/** Whether the request may have been applied despite this error response. A proxy's status says nothing about the request. */
export function leavesOutcomeUnknown(problem: Schemas["Problem"]): boolean {
  return isFromProxy(problem) || problem.status === 504 || problem.code === "idempotency-in-progress";
}

/** The system error behind a failed request. Deno's errors have only a message. */
export function systemError(error: unknown): { code?: string; message?: string } {
  return Object(Object(error).cause ?? error);
}

/** Whether the limit on open files caused the error. */
export function isOutOfFiles(error: unknown): boolean {
  const { code, message = "" } = systemError(error);
  return code === "EMFILE" || code === "ENFILE" || /Too many open files/.test(message);
}

/** Browsers report a redirect as status 0. */
function isFromProxy({ code, status }: Schemas["Problem"]): boolean {
  return code === `http-${status}` && (status >= 300 || status === 0);
}

/** Whether the wait of a request has elapsed at the service. */
export function isWaitTimeout({ code }: Schemas["Problem"]): boolean {
  return WAIT_TIMEOUT_CODES.has(code);
}

/** Reads an error response. One from a proxy has no problem details, but may have a `Retry-After` header. */
export function parseProblem(baseUrl: string, response: CompleteResponse): Schemas["Problem"] {
  const { status } = response;
  // The service's web server rejects malformed HTTP/2 without a body, and would reject a retry too.
  if (!hasProblemType(response) && (status === 414 || status === 431 || (status === 400 && response.body.length === 0))) {
    const detail = "The request's URL or headers are too large, or a name has U+0000. Check names, reason and token.";
    return clientProblem("invalid-request", detail, status);
  }

  const detail = `The response from ${baseUrl} had status ${status} and did not come from LockService.`;
  const fromProxy = clientProblem(`http-${status}`, `${detail} Check the URL and any proxy in between.`, status);
  const problem = { ...fromProxy, ...problemDetails(response) };
  const retryAfterSeconds = Number(response.header("Retry-After"));
  if (retryAfterSeconds >= 0) {
    problem.retryAfterMs ??= retryAfterSeconds * 1000;
  }

  // These fields contain lease ids, which are secrets, and errors are often logged.
  return hideField(hideField(problem, "lost"), "outOfTime");
}

export function hasProblemType(response: Pick<CompleteResponse, "header">): boolean {
  return response.header("Content-Type")?.startsWith("application/problem+json") ?? false;
}

function problemDetails(response: CompleteResponse): object | undefined {
  try {
    const details = hasProblemType(response) ? Object(parseJson(new TextDecoder().decode(response.body))) : {};
    return typeof details.code === "string" ? details : undefined;
  } catch {
    return undefined;
  }
}
