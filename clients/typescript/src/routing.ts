import { now } from "./clock.js";

/** How long the resources of a failed instance go to the other instances. */
const AVOIDED_FOR_MS = 60_000;

interface ExpectedResponse {
  url: string;
  dueAt: number;
}

/**
 * The base URLs of the service. A request for one resource goes to the instance that rendezvous hashing chooses. All clients use the same
 * function, which clients/README.md specifies, so that the writes to one resource meet at one instance and are batched instead of
 * conflicting. Other requests go to the first instance that has never failed.
 */
export class Instances {
  readonly #urls: readonly string[];
  readonly #failedAt = new Map<string, number>();
  readonly #expected = new Set<ExpectedResponse>();

  constructor(urls: readonly string[]) {
    this.#urls = urls;
  }

  /** The instance for a request. If all instances have failed, it is the one whose failure is oldest. */
  select(path: string): string {
    const time = now();
    this.#failLate(time);
    const resource = resourceOf(path);
    const avoidedSince = resource === undefined ? -Infinity : time - AVOIDED_FOR_MS;
    const healthy = this.#urls.filter((url) => this.#lastFailure(url) <= avoidedSince);
    if (resource !== undefined) {
      healthy.sort((a, b) => score(b, resource) - score(a, resource));
    }

    return healthy[0] ?? this.#urls.reduce((a, b) => (this.#lastFailure(a) <= this.#lastFailure(b) ? a : b));
  }

  fail(url: string, time = now()): void {
    this.#failedAt.set(url, Math.max(this.#lastFailure(url), time));
  }

  /**
   * Makes an instance count as failed from `dueAt`, unless the returned function is called first. A timer would race with the resend that
   * is due at the same moment, so `select` checks the time instead.
   */
  expectResponse(url: string, dueAt: number): () => void {
    const response = { url, dueAt };
    this.#expected.add(response);
    return () => this.#expected.delete(response);
  }

  /** Returns the instance of each expected response that is late. A response is reported only once. */
  takeLate(): string[] {
    const late = this.#failLate(now());
    for (const response of late) {
      this.#expected.delete(response);
    }

    return late.map(({ url }) => url);
  }

  #failLate(time: number): ExpectedResponse[] {
    const late = [...this.#expected].filter(({ dueAt }) => dueAt <= time);
    for (const { url, dueAt } of late) {
      this.fail(url, dueAt);
    }

    return late;
  }

  #lastFailure(url: string): number {
    return this.#failedAt.get(url) ?? -Infinity;
  }
}

/** The kind and the decoded name in a request's path, such as `locks/report`; undefined if the request is not routed. */
export function resourceOf(path: string): string | undefined {
  const [, , kind, name] = path.split("?")[0]!.split("/");
  if (name === undefined || kind === "leases") {
    return undefined;
  }

  return `${kind}/${decodeURIComponent(name)}`;
}

/** 32-bit FNV-1a with MurmurHash3's finalizer. */
function score(baseUrl: string, resource: string): number {
  let hash = 0x811c9dc5;
  for (const octet of new TextEncoder().encode(`${baseUrl} ${resource}`)) {
    hash = Math.imul(hash ^ octet, 0x01000193);
  }

  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
