import { checkConditions, checkOptions, checkString, rejectCallback } from "./arguments.js";
import { linkSignals } from "./clock.js";
import type { Schemas } from "./errors.js";
import { type ServiceEvent, watchEvents } from "./events.js";
import { ASSIGNMENT, checkFields, JOIN } from "./fields.js";
import type { LeaseManager, LeaseOptions } from "./lease-manager.js";
import { checkLease, type Lease } from "./lease.js";
import type { Listing, ListOptions } from "./listing.js";
import { type CallOptions, readJson, resourcePath, type RevokeOptions } from "./request.js";
import type { Requester } from "./requester.js";

export type JoinOptions = Omit<LeaseOptions, "waitMs"> & Omit<Schemas["JoinRequest"], "member"> & { member?: string };
export type Membership = Lease<Schemas["MemberLeaseReply"]>;

/**
 * Group membership and partition assignment.
 * @beta A preview feature, whose API may change in a minor release.
 */
export class Groups {
  readonly #requester: Requester;
  readonly #leases: LeaseManager;
  readonly #owner: string;

  /** @internal */
  constructor(requester: Requester, leases: LeaseManager, owner: string) {
    this.#requester = requester;
    this.#leases = leases;
    this.#owner = owner;
  }

  /** Joins a group until the lease is released. Joining with the name of an existing member replaces that member. */
  async join(name: string, options: JoinOptions = {}): Promise<Membership> {
    rejectCallback(arguments);
    return this.#leases.acquire(resourcePath("groups", name, "join"), "standing", { member: this.#owner, ...checkFields(options, JOIN) });
  }

  /**
   * Returns the member's partitions. Stop working on those in `revoked`, and pass them as `released` in the next call. With `after`, waits
   * up to `waitMs` for a later generation.
   * @throws LeaseLost
   */
  async assignment(
    membership: Membership,
    request: Omit<Schemas["AssignmentRequest"], "leaseId"> & CallOptions,
  ): Promise<Schemas["AssignmentReply"]> {
    const path = resourcePath("groups", checkLease(membership).grant.name, "assignment");
    const { waitMs, signal: caller, ...body } = checkFields(request, ASSIGNMENT);
    const { signal, dispose } = linkSignals(membership.signal, caller);
    return readJson(await this.#leases.sendAsHolder(membership, { path, body, waitMs, signal, requestsLease: true }).finally(dispose));
  }

  /** Revokes a member's lease, so stop the member first. The `fencingToken` of one of the group's `delays` ends only that delay. */
  async remove(name: string, member: string, options: RevokeOptions = {}): Promise<void> {
    const { fencingToken, reason, signal } = checkOptions(options, ["fencingToken", "reason", "signal"]);
    checkConditions(options, "fencingToken");
    await this.#requester.send({
      method: "DELETE",
      path: resourcePath("groups", name),
      query: { member: checkString("member", member), fencingToken, reason },
      signal,
    });
  }

  /**
   * Returns the members. With `members`, first waits up to `waitMs` until the group has at least that many. With `after`, first waits up to
   * `waitMs` for a later generation, that is, for a change of membership.
   */
  async get(
    name: string,
    options: { members?: number; after?: number; waitMs?: number } & CallOptions = {},
  ): Promise<Schemas["GroupReply"]> {
    const { waitMs, signal, ...query } = checkOptions(options, ["members", "after", "waitMs", "signal"]);
    const waitKind = query.after === undefined ? "condition" : "standing";
    return this.#requester.json({ path: resourcePath("groups", name), query, waitMs, waitKind, signal });
  }

  /** Lists the groups that have members and whose names start with `prefix`. */
  list(prefix = "", options: ListOptions = {}): Listing<Schemas["GroupReply"]> {
    return this.#requester.list("groups", prefix, options);
  }

  /** Yields the group's state and then its changes. It reconnects through outages until `signal` is aborted. */
  watch(name: string, options: CallOptions = {}): AsyncGenerator<ServiceEvent<Schemas["GroupReply"]>, void, undefined> {
    return watchEvents(this.#requester, resourcePath("groups", name, "events"), options);
  }
}
