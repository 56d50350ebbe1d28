import type { Schemas } from "./errors.js";
import { checkFields, TAKE } from "./fields.js";
import type { Listing, ListOptions } from "./listing.js";
import { resourcePath } from "./request.js";
import type { Requester } from "./requester.js";

/**
 * Rate limits that are shared by all clients.
 * @beta A preview feature, whose API may change in a minor release.
 */
export class RateLimits {
  readonly #requester: Requester;

  /** @internal */
  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Consumes `cost` units, 1 by default. @throws RateLimited if they are not available within `waitMs`, which is at most 100,000. */
  async take(name: string, request: Schemas["TakeRateLimitRequest"], signal?: AbortSignal): Promise<Schemas["TakeRateLimitReply"]> {
    const { waitMs, ...body } = checkFields(request, TAKE);
    return this.#requester.json({ method: "POST", path: resourcePath("rate-limits", name, "take"), body, waitMs, signal });
  }

  /**
   * Refunds unused units. Call it in the same window in which the units were taken. In a later window, it would refund units that other
   * clients have consumed.
   */
  async giveBack(name: string, cost = 1): Promise<void> {
    await this.#requester.send({ method: "POST", path: resourcePath("rate-limits", name, "give-back"), body: { cost } });
  }

  /** Returns the remaining capacity without consuming any. */
  async get(name: string): Promise<Schemas["RateLimitReply"]> {
    return this.#requester.json({ path: resourcePath("rate-limits", name) });
  }

  /** Lists the recently used limits whose names start with `prefix`. */
  list(prefix = "", options: ListOptions = {}): Listing<Schemas["RateLimitReply"]> {
    return this.#requester.list("rate-limits", prefix, options);
  }

  /** Restores the limit's full capacity. */
  async reset(name: string, reason?: string): Promise<void> {
    await this.#requester.send({ method: "DELETE", path: resourcePath("rate-limits", name), query: { reason } });
  }
}
