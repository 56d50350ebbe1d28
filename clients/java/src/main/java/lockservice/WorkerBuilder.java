package lockservice;

import java.time.Duration;
import java.util.Objects;
import org.jetbrains.annotations.Nullable;

/**
 * Configures and starts a worker that passes the messages of a queue to a handler. Not thread-safe.
 *
 * @param <T> the type of the messages' bodies
 */
public final class WorkerBuilder<T> {
    private static final Duration MAX_RETRY_DELAY = Duration.ofDays(7);

    /** How long a handler may continue after it ran out of time, before it counts as stuck. Tests replace it. */
    Duration stuckTime = Duration.ofSeconds(60);

    private final DistributedQueue<T> queue;
    private final MessageHandler<T> handler;
    private int concurrency = 1;
    private Duration lease = DistributedQueue.DEFAULT_LEASE;
    private @Nullable Duration retryDelay;
    private Duration shutdownTimeout = BackgroundTask.DEFAULT_SHUTDOWN_TIMEOUT;

    WorkerBuilder(DistributedQueue<T> queue, MessageHandler<T> handler) {
        this.queue = queue;
        this.handler = Objects.requireNonNull(handler, "handler");
    }

    /** Sets how many messages are processed at the same time, each in its own thread. The default is 1. */
    public WorkerBuilder<T> concurrency(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("The concurrency must be positive, but is " + count + ".");
        }
        concurrency = count;
        return this;
    }

    /** Sets how long a message stays hidden if this process dies. It is extended while the handler runs. The default is 30 s. */
    public WorkerBuilder<T> lease(Duration duration) {
        lease = Objects.requireNonNull(duration, "duration");
        return this;
    }

    /**
     * Sets a fixed delay, up to 7 days, before a message is redelivered after its handler failed. By default the queue's backoff applies,
     * which starts at 1 s unless the queue sets another, and doubles with each further failure, up to 5 minutes.
     */
    public WorkerBuilder<T> retryDelay(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_RETRY_DELAY) > 0) {
            throw new IllegalArgumentException("The retry delay must be from 0 to 7 days, but is " + delay + ".");
        }
        retryDelay = delay;
        return this;
    }

    /**
     * Sets how long running handlers may continue once the worker is stopped. The default is 20 s. After that they are interrupted, and
     * closing the worker waits 5 s more. A message is returned to the queue only when its handler has ended.
     */
    public WorkerBuilder<T> shutdownTimeout(Duration timeout) {
        shutdownTimeout = Objects.requireNonNull(timeout, "timeout");
        return this;
    }

    /** Starts a worker in the background. Close the result, or the client, to stop it. */
    public BackgroundTask start() {
        return new QueueWorker<>(queue, handler, concurrency, lease, retryDelay, Clock.nanos(shutdownTimeout), stuckTime).start();
    }
}
