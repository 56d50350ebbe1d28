package lockservice;

import java.time.Duration;
import org.jetbrains.annotations.ApiStatus;
import org.jetbrains.annotations.Nullable;

/** A rate limit that all clients share. The {@code with} methods return a changed copy of the handle. A preview feature. */
@ApiStatus.Experimental
public final class RateLimit extends Resource {
    private final Fields fields;

    /**
     * The capacity of a rate limit.
     *
     * @param remaining the number of units that are available now
     * @param resetMs the time until the full capacity is available again
     */
    public record State(String name, long remaining, long resetMs) {}

    RateLimit(LockServiceClient client, String name, Fields fields) {
        super(client, "rate-limits", name);
        this.fields = fields;
    }

    /** Makes the limit a token bucket of this size, which refills continuously. */
    public RateLimit withBurst(long burst) {
        return new RateLimit(client, name(), fields.with("burst", burst));
    }

    /** Consumes units, or throws {@link RateLimitedException} if they are not available now. */
    public State take(long cost) {
        return Requester.unchecked(() -> take(cost, Duration.ZERO));
    }

    /** Consumes units, or throws {@link RateLimitedException} if the wait (up to 100 s) is too short. A cancelled wait is not refunded. */
    public State take(long cost, Duration wait) throws InterruptedException {
        return requester.await(post("take", fields.with("cost", cost)).waiting(Clock.nanos(wait), Waits.Kind.COMPETING)).as(State.class);
    }

    /** Refunds unused units. */
    public void giveBack(long cost) {
        requester.send(post("give-back", Fields.of("cost", cost)));
    }

    /** Returns the capacity without consuming any, or throws {@link NotFoundException} if the limit has not been used recently. */
    public State get() {
        return requester.send(read()).as(State.class);
    }

    /** Restores the full capacity. The reason goes to the audit log. */
    public void reset(@Nullable String reason) {
        requester.send(delete(reason));
    }
}
