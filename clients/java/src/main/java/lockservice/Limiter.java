package lockservice;

import org.jetbrains.annotations.Nullable;

/**
 * Runs calls without a wait in {@link Slots}, and fails the whole queue after about one retry timeout of an outage. Thread-safe.
 *
 * <p>A queued call needs no timer. In an outage the calls ahead of it fail after their retry timeout, which began no later than its own.
 */
final class Limiter {
    private final Slots slots = new Slots();

    /** When the last call ended with a response that was not a failure of the instance. */
    private long respondedAt;

    /** The exception of the last call that has failed since then. */
    private @Nullable LockServiceException outage;

    interface Sender {
        /** Sends the call, with what remains of its retry timeout. */
        Response send(long retryTimeout) throws InterruptedException;
    }

    /** Sends a call when a slot is free. During an outage, its time in the queue counts towards its retry timeout. */
    Response run(long retryTimeout, CloseSignal closeSignal, Sender sender) throws InterruptedException {
        return slots.enter(queuedCall(retryTimeout, sender)).await(Clock.FOREVER, closeSignal).orElseThrow();
    }

    /** Like {@link #run}, but neither an interrupt nor closing the client ends the call. */
    Response runUninterruptibly(long retryTimeout, Sender sender) {
        return slots.runUninterruptibly(queuedCall(retryTimeout, sender));
    }

    private Threads.Blocking<Response> queuedCall(long retryTimeout, Sender sender) {
        long start = Clock.now();
        return () -> {
            long usedRetryTime = timeInOutage(Clock.now() - start, Math.max(retryTimeout, Round.MIN_ATTEMPT_TIME));
            return send(sender, retryTimeout - usedRetryTime);
        };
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

    private Response send(Sender sender, long retryTimeout) throws InterruptedException {
        try {
            Response response = sender.send(retryTimeout);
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
