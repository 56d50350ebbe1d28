package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jetbrains.annotations.Nullable;

/**
 * Lets 64 calls run at once, and queues the others in order. Each running call needs a connection, so an unlimited burst would use up the
 * process's open files. Thread-safe.
 *
 * <p>A queued call needs no timer. In an outage the calls ahead of it fail after their retry timeout, which began no later than its own.
 * Closing the client empties the queue in the same way.
 */
final class Limiter {
    private static final int MAX_CONCURRENT_CALLS = 64;

    /**
     * How long a call that waits keeps its slot. Most such calls find their resource free and end sooner, so a burst of them needs few
     * connections. The others must give up their slots, because they may be waiting for a call that is queued behind them.
     */
    private static final long WAIT_START_MS = 500;

    private final Semaphore slots = new Semaphore(MAX_CONCURRENT_CALLS, true);

    /** When the last call ended with a response that was not a failure of the instance. */
    private long respondedAt;

    /** The exception of the last call that has failed since then. */
    private @Nullable LockServiceException outage;

    interface Sender {
        /** Sends the call, with what remains of its wait and its retry timeout. */
        Response send(long wait, long retryTimeout) throws InterruptedException;
    }

    /** Sends a call when a slot is free. Its time in the queue counts towards its wait, and during an outage towards its retry timeout. */
    Response run(long wait, long retryTimeout, Sender sender) throws InterruptedException {
        CompletableFuture<Void> leaving = new CompletableFuture<>();
        leaving.thenRun(slots::release);
        long queuedFor = enter();
        try {
            long usedRetryTime = timeInOutage(queuedFor, Math.max(Math.max(wait, retryTimeout), Round.MIN_ATTEMPT_TIME));
            if (wait > 0) {
                leaving.completeOnTimeout(null, WAIT_START_MS, MILLISECONDS);
            }
            return send(sender, wait > 0 ? Math.max(1, wait - queuedFor) : 0, retryTimeout - usedRetryTime);
        } finally {
            leaving.complete(null);
        }
    }

    /** Takes a slot, and returns the time in the queue. */
    private long enter() throws InterruptedException {
        // Without a timeout, tryAcquire would overtake the queue.
        if (slots.tryAcquire(0, MILLISECONDS)) {
            return 0;
        }
        long start = Clock.now();
        slots.acquire();
        return Clock.now() - start;
    }

    /** Returns how long a call has been queued during the current outage, or fails the call if that is above the limit. */
    private synchronized long timeInOutage(long queuedFor, long limit) {
        long time = outage == null ? 0 : Math.min(queuedFor, Clock.now() - respondedAt);
        if (time > limit) {
            String detail = "Nothing was sent, because an earlier call failed: " + outage.problem.detail();
            throw Problem.local(Problem.UNREACHABLE, detail).toException(null);
        }
        return time;
    }

    private Response send(Sender sender, long wait, long retryTimeout) throws InterruptedException {
        try {
            Response response = sender.send(wait, retryTimeout);
            record(null);
            return response;
        } catch (LockServiceException e) {
            record(e instanceof UnavailableException || e instanceof OutcomeUnknownException ? e : null);
            throw e;
        }
    }

    private synchronized void record(@Nullable LockServiceException failure) {
        outage = failure;
        if (failure == null) {
            respondedAt = Clock.now();
        }
    }
}
