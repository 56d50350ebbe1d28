package lockservice;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jetbrains.annotations.Nullable;

/** An atomic signed 64-bit counter. The {@code with} methods return a changed copy of the handle. */
public final class Counter extends Resource {
    private final Fields fields;

    /**
     * A counter's value.
     *
     * @param version increases with every change
     * @param expiresInMs the time until the counter expires, or null if it has no TTL
     */
    public record State(String name, long value, long version, Instant modifiedAt, @Nullable Long expiresInMs) {}

    Counter(LockServiceClient client, String name, Fields fields) {
        super(client, "counters", name);
        this.fields = fields;
    }

    /** Sets inclusive bounds for increments: {@code min} limits only decreases, and {@code max} only increases. */
    public Counter withBounds(long min, long max) {
        return new Counter(client, name(), fields.with("min", min).with("max", max));
    }

    /** Sets the value from which an increment starts if the counter does not exist yet. The default is 0. */
    public Counter withInitial(long initial) {
        return new Counter(client, name(), fields.with("initial", initial));
    }

    /**
     * Makes the counter expire after this time, from 1 ms to 400 days. An increment sets the TTL only if the counter has none.
     * {@link #set} and {@link #setIf} replace the TTL, so they remove it if the handle has none.
     */
    public Counter withTtl(Duration ttl) {
        return new Counter(client, name(), fields.with("ttlMs", Objects.requireNonNull(ttl, "ttl")));
    }

    /** Adds 1, as {@link #increment(long)} does. */
    public long increment() {
        return increment(1);
    }

    /**
     * Adds {@code by}, which may be negative, and returns the new value. It creates the counter if necessary.
     *
     * @throws CounterOutOfRangeException if the result would be out of bounds or overflow
     */
    public long increment(long by) {
        return requester.send(post("increment", fields.with("by", by))).field("value").asLong();
    }

    /** Returns the value and its version, or throws {@link NotFoundException}. */
    public State get() {
        return requester.send(read()).as(State.class);
    }

    /** Sets the value, and creates the counter if necessary. */
    public State set(long value) {
        return requester.send(setCall(value)).as(State.class);
    }

    /** Sets the value if the counter still has the given version, and otherwise throws {@link PreconditionFailedException}. */
    public State setIf(long version, long value) {
        return requester.send(setCall(value).header("If-Match", "\"" + version + "\"")).as(State.class);
    }

    /** Waits until the counter is at least the value, and throws {@link CounterOutOfRangeException} if the wait elapses first. */
    public State awaitAtLeast(long value, Duration wait) throws InterruptedException {
        return requester.await(read().query("atLeast", value).waiting(Clock.nanos(wait), Waits.Kind.CONDITION)).as(State.class);
    }

    /** Waits until the counter is at most the value, and throws {@link CounterOutOfRangeException} if the wait elapses first. */
    public State awaitAtMost(long value, Duration wait) throws InterruptedException {
        return requester.await(read().query("atMost", value).waiting(Clock.nanos(wait), Waits.Kind.CONDITION)).as(State.class);
    }

    /** Deletes the counter. The reason goes to the audit log. */
    public void remove(@Nullable String reason) {
        requester.send(delete(reason));
    }

    private Call setCall(long value) {
        return replace(Fields.of("value", value).with("ttlMs", fields.json().get("ttlMs")));
    }
}
