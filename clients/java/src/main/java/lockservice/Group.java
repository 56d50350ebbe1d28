package lockservice;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jetbrains.annotations.ApiStatus;
import org.jetbrains.annotations.Nullable;

/** Tracks its members and assigns partitions to them. The {@code with} methods return a changed copy of the handle. A preview feature. */
@ApiStatus.Experimental
public final class Group extends Resource {
    private final Fields fields;

    /**
     * A group's members.
     *
     * @param generation increases with every change of membership
     */
    public record State(String name, long generation, List<Member> members, List<Delay> delays) {
        /** Creates a state, with no delays if {@code delays} is null. */
        public State {
            delays = delays == null ? List.of() : delays;
        }
    }

    /** Keeps the partitions of a replaced member unassigned. {@link #forceReleaseIf} with its token ends only the delay. */
    public record Delay(String member, long fencingToken, long remainingMs) {}

    /** A member of a group, and the data that it publishes. */
    public record Member(String member, @Nullable JsonNode data, int weight, Instant joinedAt, long fencingToken) {}

    /** One unit of a group's work. */
    public record Partition(int partition, long fencingToken) {}

    /**
     * One member's share of the partitions.
     *
     * @param assigned the partitions to work on while the membership is held
     * @param revoked the partitions to stop working on. They are reassigned only after the member reports them as released
     * @param syncAfterMs the maximum time until the member should ask again
     */
    public record Assignment(long generation, int partitions, List<Partition> assigned, List<Partition> revoked, long syncAfterMs) {}

    Group(LockServiceClient client, String name, Fields fields) {
        super(client, "groups", name);
        this.fields = fields;
    }

    /** Sets this member's name. The default is the client's owner. */
    public Group withMember(String member) {
        return new Group(client, name(), fields.with("member", member));
    }

    /** Sets data that is published as JSON, for example the member's address. */
    public Group withData(Object data) {
        return new Group(client, name(), fields.with("data", client.json.toTree(data)));
    }

    /** Sets the member's share of the partitions, relative to the other members. The default is 1. */
    public Group withWeight(int weight) {
        return new Group(client, name(), fields.with("weight", weight));
    }

    /** Sets how long the membership lasts without renewal: from 500 ms to 24 hours, by default 30 s. */
    public Group withTtl(Duration ttl) {
        return new Group(client, name(), fields.with("ttlMs", ttl));
    }

    /** Joins the group until the lease is released. Joining with the name of an existing member replaces that member. */
    public Lease join() {
        return Requester.unchecked(() -> client.leases.acquire(this, path + "/join", fields, 0, true));
    }

    /** Returns the member's first assignment. All members must pass the same total number of partitions. */
    public Assignment assignment(Lease membership, int partitions) {
        Call call = Call.leaseRequest(path + "/assignment", membership.withId(Fields.of("partitions", partitions)));
        return Requester.unchecked(() -> membership.sendAsHolder(call)).as(Assignment.class);
    }

    /**
     * Reports the revoked partitions that the member has stopped working on, and waits for an assignment later than the previous one. It
     * returns the current assignment if the wait elapses.
     */
    public Assignment nextAssignment(Lease membership, Assignment previous, List<Partition> released, Duration wait)
            throws InterruptedException {
        Fields request = Fields.of("partitions", previous.partitions()).with("after", previous.generation()).with("released", released);
        Call call = Call.leaseRequest(path + "/assignment", membership.withId(request));
        return membership.sendAsHolder(call.waiting(Clock.nanos(wait), Waits.Kind.STANDING)).as(Assignment.class);
    }

    /** Returns the members. */
    public State get() {
        return requester.send(read()).as(State.class);
    }

    /**
     * Waits until the group has at least that many members.
     *
     * @throws LockServiceException with the code {@code too-few-members}, if the wait elapses
     */
    public State awaitMembers(int members, Duration wait) throws InterruptedException {
        return requester.await(read().query("members", members).waiting(Clock.nanos(wait), Waits.Kind.CONDITION)).as(State.class);
    }

    /** Revokes a member's lease, so that its partitions are reassigned. Stop the member first. */
    public void forceRelease(String member, @Nullable String reason) {
        requester.send(revocation(member, reason));
    }

    /** Like {@link #forceRelease}, but throws {@link PreconditionFailedException} unless the member still has this fencing token. */
    public void forceReleaseIf(String member, long fencingToken, @Nullable String reason) {
        requester.send(revocation(member, reason).query("fencingToken", fencingToken));
    }

    /** Calls the listener with the group's state and then with each change, until the task is closed. */
    public BackgroundTask watch(Consumer<Event> listener) {
        return watchEvents(listener);
    }

    private Call revocation(String member, @Nullable String reason) {
        if (member.isEmpty()) {
            throw new IllegalArgumentException("The member's name is empty.");
        }
        return delete(reason).query("member", member);
    }
}
