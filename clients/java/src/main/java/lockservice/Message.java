package lockservice;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jetbrains.annotations.Nullable;

/**
 * A delivered message. It is hidden from other consumers until it is acknowledged or returned, or its lease expires. Thread-safe.
 *
 * @param <T> the type of the body
 */
public final class Message<T> {
    static final Fields RELEASED = Fields.of("outcome", "released");

    final LeaseState lease;

    /** Whether a worker has begun to process the message. */
    volatile boolean isStarted;

    /** The thread of the worker's handler. It is set before the handler starts. */
    volatile @Nullable Thread thread;

    private final DistributedQueue<T> queue;
    private final Delivery delivery;
    private volatile @Nullable T body;

    record Delivery(
            String messageId,
            String leaseId,
            JsonNode body,
            int priority,
            int deliveryCount,
            Instant enqueuedAt,
            @Nullable String groupId,
            @Nullable String traceparent) {}

    Message(DistributedQueue<T> queue, Delivery delivery, long leasedAt, long ttl) {
        this.queue = queue;
        this.delivery = delivery;
        lease = new LeaseState(delivery.leaseId(), "message " + delivery.messageId() + " of " + queue, 0, leasedAt, ttl);
    }

    /** Returns the id, which is the same in every delivery of the message. */
    public String id() {
        return delivery.messageId();
    }

    /**
     * Returns the body.
     *
     * @throws IllegalArgumentException if the JSON is not a valid {@code T}. A worker does not pass such a message to its handler
     */
    public T body() {
        T value = body;
        if (value == null) {
            value = queue.client.json.read(delivery.body(), queue.type);
            body = value;
        }
        return value;
    }

    /** Returns the priority, from 0 to 9. */
    public int priority() {
        return delivery.priority();
    }

    /** Returns the number of this delivery, starting at 1. Released deliveries do not count. */
    public int deliveryCount() {
        return delivery.deliveryCount();
    }

    /** Returns when the message was enqueued, by the service's clock. */
    public Instant enqueuedAt() {
        return delivery.enqueuedAt();
    }

    /** Returns the message's group, or null if it has none. */
    public @Nullable String groupId() {
        return delivery.groupId();
    }

    /** Returns the W3C trace context of the enqueue, or null if the producer sent none. */
    public @Nullable String traceparent() {
        return delivery.traceparent();
    }

    /** Returns the secret with which a transaction can acknowledge this delivery. Do not log it. */
    public String leaseId() {
        return lease.id;
    }

    /**
     * Throws unless this consumer still has the message. It sends no request.
     *
     * @throws LeaseLostException if the message was settled or its lease was lost
     * @throws ClientClosedException if the worker's shutdown timeout has elapsed
     */
    public void check() {
        lease.check();
    }

    /** Restarts the message's lease, or throws {@link LeaseLostException}. A worker does this automatically. */
    public void extend() {
        check();
        Requester.unchecked(() -> {
            queue.extend(List.of(lease), queue.requester::await, LeaseState::endAsRevoked);
            return null;
        });
        check();
    }

    /**
     * Acknowledges the message, which deletes it. A worker does this when its handler returns.
     *
     * @throws LeaseLostException if the lease has ended, so that the message may be delivered again
     */
    public void ack() {
        settle("ack", Fields.NONE);
    }

    /**
     * Returns the message to the queue, to be redelivered after the queue's backoff, which starts at 1 s by default and doubles
     * with each further failure. The reason is kept in the message's history.
     */
    public void nack(@Nullable String reason) {
        settle("nack", nackFields(null, reason));
    }

    /** Like {@link #nack(String)}, but the given delay, up to 7 days, replaces the backoff. */
    public void nack(Duration delay, @Nullable String reason) {
        settle("nack", nackFields(Objects.requireNonNull(delay, "delay"), reason));
    }

    /**
     * Returns the message to the queue without counting the delivery. It is redelivered after the delay, from 0 to 7 days.
     *
     * @throws LeaseLostException if the lease has ended
     */
    public void release(Duration delay) {
        settle("nack", RELEASED.with("delayMs", Objects.requireNonNull(delay, "delay")));
    }

    /**
     * Makes the message a dead letter at once. The reason is kept in the message's history.
     *
     * @throws LeaseLostException if the lease has ended, so that the message may be delivered again
     */
    public void reject(@Nullable String reason) {
        settle("nack", Fields.of("outcome", "rejected").with("reason", reason));
    }

    /** Describes the message without its body and its lease id. */
    @Override
    public String toString() {
        return lease.description;
    }

    static Fields nackFields(@Nullable Duration delay, @Nullable String reason) {
        return Fields.of("delayMs", delay).with("reason", reason);
    }

    /** Sends an ack or nack. The caller must have claimed the lease's release. For {@code stoppedAt}, see {@link Call#stoppedAt}. */
    void sendResult(String operation, Fields fields, LongSupplier stoppedAt) {
        try {
            if (!queue.settle(queue.settleCall(operation, fields, List.of(lease)).cutShortAfter(stoppedAt)).isEmpty()) {
                throw Problem.local("lease-lost", "It had expired or was revoked.").toException(null);
            }
        } catch (LeaseLostException e) {
            lease.releasedTooLate();
            throw lease.withName(e);
        }
    }

    private void settle(String operation, Fields fields) {
        if (!lease.isHeld() || !lease.claimRelease()) {
            throw lease.toException(null);
        }
        sendResult(operation, fields, () -> Clock.FOREVER);
    }
}
