package lockservice;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jetbrains.annotations.Nullable;

/**
 * A held lock, semaphore permit, leadership or group membership. The client renews it in the background until it is released. It belongs
 * to no thread, and is thread-safe.
 *
 * <p>A lease is lost when it is revoked, or when no renewal succeeds for four fifths of its TTL. The remaining fifth gives the work time
 * to stop. The TTL is counted from when the request that granted or renewed the lease was sent. A lost lease stays lost, even if a late
 * renewal succeeds.
 */
public final class Lease implements AutoCloseable {
    private static final Duration MIN_TTL = Duration.ofMillis(500);
    private static final Duration MAX_TTL = Duration.ofHours(24);

    final LeaseState state;

    /** Whether the client knows of work under this lease. A closed client renews the lease until that work has ended. */
    volatile boolean hasWork;

    private final Leases leases;
    private final Resource resource;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /**
     * Work that runs under a lease and returns a result.
     *
     * @param <T> the result
     * @param <E> the checked exception that the work throws, if any
     */
    @FunctionalInterface
    public interface Work<T, E extends Exception> {
        /** Does the work. It must end promptly when its thread is interrupted. */
        T call(Lease lease) throws E, InterruptedException;
    }

    /**
     * Work that runs under a lease.
     *
     * @param <E> the checked exception that the work throws, if any
     */
    @FunctionalInterface
    public interface Task<E extends Exception> {
        /** Does the work. It must end promptly when its thread is interrupted. */
        void run(Lease lease) throws E, InterruptedException;
    }

    Lease(Leases leases, Resource resource, LeaseState state) {
        this.leases = leases;
        this.resource = resource;
        this.state = state;
    }

    /** Returns the secret that identifies the lease in other requests, such as transactions. Do not log it. */
    public String id() {
        return state.id;
    }

    /**
     * Returns a number that increases with every exclusive grant. Send it with your writes, so that your storage can reject a client that
     * stalled and lost its lease. For a leader, it is the term.
     */
    public long fencingToken() {
        return state.fencingToken;
    }

    /** Returns whether the lease is held. It reads the clock and sends no request, so it is correct even right after a pause. */
    public boolean isHeld() {
        return state.isHeld();
    }

    /**
     * Throws unless the lease is held. Call it before each step that requires the lease.
     *
     * @throws LeaseLostException if the lease was lost or released
     * @throws ClientClosedException if the client was closed
     */
    public void check() {
        state.check();
    }

    /** Returns the minimum time until the service expires the lease, if no further renewal succeeds. */
    public Duration remaining() {
        return Duration.ofNanos(state.remaining());
    }

    /**
     * Calls the listener once, in a thread of the client, when the lease is lost or the client is closed. If that has already happened,
     * the listener is called at once. It is not called for a release.
     */
    public void onLost(Runnable listener) {
        Objects.requireNonNull(listener, "listener");
        state.addListener(Threads.withContextClassLoader(() -> {
            try {
                listener.run();
            } catch (RuntimeException e) {
                Threads.LOG.log(Level.WARNING, "A listener of the lease on " + resource + " failed.", e);
            }
        }));
    }

    /**
     * Renews the lease now, which confirms with the service that it is still held. Renewal is automatic, so this is rarely needed.
     *
     * @throws LeaseLostException if the lease is not held
     */
    public void renew() {
        sendRenewal(null);
    }

    /**
     * Renews the lease and raises its TTL, up to 24 hours, for later renewals too. With a smaller value, the lease is renewed for its
     * current TTL. A lock's maximum hold time limits every renewal.
     *
     * @throws LeaseLostException if the lease is not held
     */
    public void renew(Duration ttl) {
        if (ttl.compareTo(MIN_TTL) < 0 || ttl.compareTo(MAX_TTL) > 0) {
            throw new IllegalArgumentException("The TTL must be from 500 ms to 24 hours, but is " + ttl + ".");
        }
        sendRenewal(ttl);
    }

    /**
     * Runs the work in the calling thread, and then releases the lease. If the lease is lost or the client is closed, the thread is
     * interrupted. That interrupt is cleared before this method returns. A closed client renews the lease until the work has returned.
     *
     * <p>If the result is a future or a collection of futures, the lease is held until they are done. Interrupting that wait reports the
     * lease as lost and cancels the futures. Their work may continue nevertheless, so the lease is not released, but expires.
     *
     * @throws InterruptedException if the work throws it, or if the wait for a future is interrupted
     * @throws IllegalArgumentException if the result is a stream, an iterator or a publisher, whose work would run without the lease
     * @throws LeaseLostException if the lease was lost, even if the work returned normally. The work's own exception is its cause
     * @throws ClientClosedException if the client was closed before the work ended
     */
    public <T, E extends Exception> T call(Work<T, E> work) throws E, InterruptedException {
        leases.beginWork(this);
        boolean isAbandoned = false;
        try {
            T result;
            Interrupter interrupter = new Interrupter(state);
            try (interrupter) {
                check();
                result = work.call(this);
                isAbandoned = !UnfinishedWork.awaitOrReject(result, state);
            } catch (Exception e) {
                if (!release()) {
                    throw state.toException(e);
                }
                throw e;
            }
            if (isAbandoned) {
                throw new InterruptedException(state.toException(null).getMessage());
            }
            if (!release()) {
                throw state.toException(null);
            }
            return result;
        } finally {
            if (!isAbandoned) {
                release();
            }
            leases.endWork(this);
        }
    }

    /** Like {@link #call}, for work without a result. */
    public <E extends Exception> void run(Task<E> task) throws E, InterruptedException {
        this.<Void, E>call(lease -> {
            task.run(lease);
            return null;
        });
    }

    /**
     * Releases the lease. It may be called more than once, works in an interrupted thread and after the client was closed, and never
     * throws: if the service is unreachable, the lease expires.
     *
     * @return false if the lease had been lost or the client closed, so that the work may have overlapped with another holder's work
     */
    public boolean release() {
        if (leases.claimRelease(state)) {
            leases.release(state, resource.path, Clock.FOREVER);
        }
        return state.status() == LeaseState.Status.RELEASED;
    }

    /**
     * Releases the lease as {@link #release} does, but reports a loss as an exception. Later calls do nothing.
     *
     * @throws LeaseLostException if the lease had been lost, so that the work may have overlapped with another holder's work
     * @throws ClientClosedException if the client was closed while the lease was held
     */
    @Override
    public void close() {
        release();
        if (state.status() != LeaseState.Status.RELEASED && !isClosed.getAndSet(true)) {
            throw state.toException(null);
        }
    }

    /** Describes the lease without its id. */
    @Override
    public String toString() {
        return "Lease[" + resource + ", fencingToken=" + fencingToken() + ", " + state.status() + "]";
    }

    Fields withId(Fields fields) {
        return fields.with("leaseId", state.id);
    }

    /** Sends a request that needs the lease. */
    Response sendAsHolder(Call call) throws InterruptedException {
        check();
        try {
            return leases.requester.await(call);
        } catch (LeaseLostException e) {
            state.endAsRevoked();
            throw state.withName(e);
        }
    }

    /** Ends the lease with a request other than a plain release. Renewal stops first, so that it cannot mistake that end for a loss. */
    void releaseWith(Call call) {
        if (!leases.claimRelease(state)) {
            throw state.toException(null);
        }
        try {
            leases.sendCleanup(call.cleanup().retryingAtMost(state.remaining()));
        } catch (LeaseLostException e) {
            state.releasedTooLate();
            throw state.withName(e);
        } catch (LockServiceException e) {
            if (e instanceof OutcomeUnknownException) {
                state.mayBeReleased();
            } else if (!e.isTransient() || e.problem.isStoreFull()) {
                leases.release(state, resource.path, Requester.CLEANUP_TIMEOUT);
            }
            throw e;
        }
    }

    private void sendRenewal(@Nullable Duration ttl) {
        check();
        Leases.recordRenewal(List.of(state), leases.requester.send(Leases.renewCall(List.of(state), ttl)), LeaseState::endAsRevoked);
        check();
    }
}
