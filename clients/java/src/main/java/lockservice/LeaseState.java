package lockservice;

import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jetbrains.annotations.Nullable;

/**
 * The client's view of one lease on a resource or a message: its deadline, and why it ended. Thread-safe.
 *
 * <p>Invariant: while the status is {@code HELD}, the service does not expire the lease before {@code expiry}. The lease counts as lost a
 * fifth of its TTL earlier, which gives the work time to stop. Every query reads the clock, because timers fire late after a pause of the
 * process. No transition leads back to {@code HELD}.
 */
final class LeaseState {
    enum Status {
        HELD,
        LOST,
        RELEASED,
        /** The client or worker shut down while the lease was held. */
        CLOSED
    }

    /** A constant is created with its class. A literal is created at its first use, so a full heap would leave the lease held. */
    private static final String WAS_RELEASED = "was released";

    private static final String RAN_OUT_OF_TIME = "ran out of time (the queue's maxHoldMs)";

    final String id;
    final String description;
    final long fencingToken;

    private final List<Runnable> listeners = new ArrayList<>();
    private final AtomicBoolean isLossLogged = new AtomicBoolean();
    private Status status = Status.HELD;
    private String reason = "";
    private long ttl;
    private long expiry;
    private boolean isReleaseClaimed;
    private int pendingReleases;
    private boolean isRenewalRejected;
    private boolean isOutOfTime;
    private boolean awaitsAck;
    private @Nullable Throwable renewalFailure;

    LeaseState(String id, String description, long fencingToken, long countedFrom, long ttl) {
        this.id = id;
        this.description = description;
        this.fencingToken = fencingToken;
        this.ttl = ttl;
        expiry = countedFrom + ttl;
    }

    synchronized Status status() {
        if (status == Status.HELD && Clock.now() >= lossAt()) {
            end(Status.LOST, "was not renewed in time");
        }
        notifyListeners();
        return status;
    }

    boolean isHeld() {
        return status() == Status.HELD;
    }

    /**
     * Renewal continues during a shutdown: the work has been asked to stop, but the next holder must not start before it has. It also
     * continues while a worker's ack waits for a request or a result.
     */
    synchronized boolean needsRenewal() {
        if (isHeld()) {
            return true;
        }
        boolean isStillUsed = (status == Status.CLOSED && !isReleaseClaimed) || (status == Status.RELEASED && awaitsAck);
        return isStillUsed && !isRenewalRejected && Clock.now() < lossAt();
    }

    synchronized long ttl() {
        return ttl;
    }

    synchronized long remaining() {
        return Math.max(0, expiry - Clock.now());
    }

    synchronized long lossAt() {
        return expiry - ttl / 5;
    }

    synchronized long renewalDueAt() {
        return expiry - ttl * 2 / 3;
    }

    /** Records a renewal. No renewal shortens a lease or its TTL, so the order of the responses does not matter. */
    synchronized void renewed(long sentAt, long granted) {
        if (needsRenewal()) {
            ttl = Math.max(ttl, granted);
            expiry = Math.max(expiry, sentAt + granted);
            renewalFailure = null;
        }
    }

    synchronized void renewalFailed(Throwable failure) {
        renewalFailure = failure;
    }

    /** Ends a held lease. */
    synchronized void end(Status newStatus, String newReason) {
        if (status == Status.HELD) {
            status = newStatus;
            reason = newStatus == Status.LOST && isOutOfTime ? RAN_OUT_OF_TIME : newReason;
            if (newStatus == Status.RELEASED) {
                listeners.clear();
            }
            notifyListeners();
        }
    }

    /** Records why the service has rejected an extension. A lease that has already ended keeps its first cause. */
    synchronized void markOutOfTime() {
        if (isHeld()) {
            isOutOfTime = true;
        }
    }

    /** Whether the lease of a message was lost because of the queue's {@code maxHoldMs}. */
    synchronized boolean ranOutOfTime() {
        return isOutOfTime && status() == Status.LOST;
    }

    void endAsRevoked() {
        end(Status.LOST, "has expired or was revoked");
    }

    /**
     * Records that a background renewal found the lease gone. The holder's own pending release may be the reason, so the loss is then
     * deferred until that request has ended. The lease's deadline still applies meanwhile.
     */
    synchronized void renewalRejected() {
        isRenewalRejected = true;
        if (pendingReleases == 0) {
            endAsRevoked();
        }
    }

    /** Call before sending a request that may release the lease. */
    synchronized void beginPendingRelease() {
        pendingReleases++;
    }

    /** Call after recording that request's result. Reports a deferred loss, unless the lease was released. */
    synchronized void endPendingRelease() {
        pendingReleases--;
        if (isRenewalRejected) {
            renewalRejected();
        }
    }

    /** Ends the lease, and returns whether the caller is the first to give it back. A lost lease is given back too. */
    synchronized boolean claimRelease() {
        if (isHeld()) {
            end(Status.RELEASED, WAS_RELEASED);
        }
        boolean isFirst = !isReleaseClaimed;
        isReleaseClaimed = true;
        return isFirst;
    }

    /** Claims a held lease for a worker's ack, whose result alone then decides on a loss. Returns false if the lease has ended. */
    synchronized boolean claimAck() {
        if (!isHeld()) {
            return false;
        }
        end(Status.RELEASED, WAS_RELEASED);
        isReleaseClaimed = true;
        awaitsAck = true;
        return true;
    }

    /** Records that the release found the lease already ended. */
    void releasedTooLate() {
        lose("had expired or was revoked before its release");
        logLoss();
    }

    /** Records that a request which can release the lease has an unknown outcome, so that another client may hold the resource. */
    void mayBeReleased() {
        lose("may have been released by a request whose outcome is unknown");
        logLoss();
    }

    /** Logs the loss of a lost lease, once. A logger may block, so the renewer's thread must not call this. */
    void logLoss() {
        if (status() == Status.LOST && isLossLogged.compareAndSet(false, true)) {
            Threads.LOG.log(Level.WARNING, () -> toException(null).getMessage());
        }
    }

    private synchronized void lose(String newReason) {
        if (status == Status.HELD || status == Status.RELEASED) {
            status = Status.LOST;
            reason = newReason;
            notifyListeners();
        }
    }

    /** Calls the listener when the lease ends other than by a release. */
    synchronized void addListener(Runnable listener) {
        if (isHeld()) {
            listeners.add(listener);
        } else if (status != Status.RELEASED) {
            Threads.POOL.execute(listener);
        }
    }

    void check() {
        if (!isHeld()) {
            throw toException(null);
        }
    }

    /** Describes why the lease ended. The cause is the work's own failure, or else the last failed renewal. */
    synchronized LockServiceException toException(@Nullable Throwable workFailure) {
        String code = status == Status.CLOSED ? "client-closed" : "lease-lost";
        String verdict = status == Status.LOST ? " is lost: it " : " ";
        Problem problem = Problem.local(code, "The lease on " + description + verdict + reason + ".");
        return problem.toException(workFailure == null ? renewalFailure : workFailure);
    }

    /** Adds the resource's name to the service's report that the lease has ended. */
    LockServiceException withName(LeaseLostException rejection) {
        String detail = "The lease on " + description + " is lost. " + rejection.problem.detail();
        return new Problem(rejection.code(), rejection.status(), detail, null, rejection.problem.fields()).toException(null);
    }

    /**
     * The listeners run in the pool, so none of them can delay the caller or another listener. If there is no memory or thread for one,
     * it stays in the list, and the renewer's next check of the status tries again.
     */
    private void notifyListeners() {
        while (status != Status.HELD && !listeners.isEmpty()) {
            Threads.POOL.execute(listeners.get(0));
            listeners.remove(0);
        }
    }
}
