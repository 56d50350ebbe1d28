package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jetbrains.annotations.Nullable;

/** Acquires, renews and releases the leases of one client. Thread-safe. */
final class Leases {
    private static final int MAX_LEASES_PER_REQUEST = 1000;
    private static final int MAX_NAMES_IN_WARNING = 10;

    /** Wait this long before opening the revocation stream, so that short-lived leases never pay for it. */
    private static final long REVOCATION_STREAM_DELAY = SECONDS.toNanos(1);

    private static final long REJECTED_STREAM_DELAY = MINUTES.toNanos(5);

    final Requester requester;
    final Renewer renewer = new Renewer(this::renewOnce, MAX_LEASES_PER_REQUEST, this::watchRevocations);

    /** The acquisitions and dequeues in flight. Closing the client waits for them briefly. */
    final Activity activity = new Activity();

    /** The leases of the messages that workers are processing, by lease id. */
    final Map<String, LeaseState> handled = new ConcurrentHashMap<>();

    /** The thread that works under each lease. Closing the client waits for that work briefly. */
    private final Map<Lease, Thread> working = new ConcurrentHashMap<>();

    private final Activity work = new Activity();

    /** The releases, acks and nacks in flight. Closing the client waits while they are retried. */
    private final Activity cleanups = new Activity();

    private final Map<String, Lease> held = new ConcurrentHashMap<>();

    /** The fields that all responses with a lease have. */
    record Grant(@Nullable String leaseId, long fencingToken, long ttlMs, long waitedMs) {
        long countedFrom(Response response) {
            return response.sentAt() + MILLISECONDS.toNanos(waitedMs);
        }

        long ttl() {
            return MILLISECONDS.toNanos(ttlMs);
        }
    }

    /** The response to a request that the service may satisfy without granting a lease. */
    record Outcome(Response response, @Nullable Lease lease) {}

    Leases(Requester requester) {
        this.requester = requester;
    }

    Lease acquire(Resource resource, String path, Fields fields, long wait, boolean autoRenew) throws InterruptedException {
        Outcome outcome = request(resource, path, fields, wait, autoRenew);
        if (outcome.lease() == null) {
            throw outcome.response().unexpected("contains no lease", null);
        }
        return outcome.lease();
    }

    Outcome request(Resource resource, String path, Fields fields, long wait, boolean autoRenew) throws InterruptedException {
        long end = Clock.now() + wait;
        Waits.Kind kind = resource instanceof Election ? Waits.Kind.STANDING : Waits.Kind.COMPETING;
        activity.begin();
        try {
            for (long remaining = wait; ; remaining = Math.max(end - Clock.now(), Math.min(wait, 1))) {
                Call call = Call.leaseRequest(path, fields).waiting(remaining, kind);
                // Resending a join could replace a later member of the same name.
                if (!(resource instanceof Group)) {
                    call.undoneBy(late -> {
                        Lease unwanted = toLease(resource, late);
                        return unwanted == null ? null : releaseCall(unwanted.state, resource.path);
                    });
                }
                // Renewal must not wait for the caller. A virtual thread behind thousands of others may not run again within the TTL.
                AtomicReference<Lease> granted = new AtomicReference<>();
                call.onResponse = response -> granted.set(track(toLease(resource, response), autoRenew));
                try {
                    Response response = requester.await(call);
                    Lease lease = granted.get();
                    // The lease is already tracked, so close() either finds it, or has set the signal.
                    if (lease == null || (lease.isHeld() && !requester.closeSignal.isClosed())) {
                        return new Outcome(response, lease);
                    }
                    lease.release();
                } catch (LeaseLostException e) {
                    // An earlier attempt was granted a lease that has ended since. Start again with a new idempotency key.
                }
                requester.closeSignal.check();
                if (Clock.now() > end + requester.retryTimeout) {
                    String detail = "Every lease had almost expired when its response arrived. Use a longer TTL.";
                    throw Problem.local(Problem.UNREACHABLE, detail).toException(null);
                }
            }
        } finally {
            activity.end();
        }
    }

    /** Keeps a lease renewed through a shutdown. Check the lease afterwards, because the client may have been closed just before. */
    void beginWork(Lease lease) {
        lease.hasWork = true;
        working.put(lease, Thread.currentThread());
        work.begin();
    }

    void endWork(Lease lease) {
        working.remove(lease);
        work.end();
    }

    /** Stops tracking a lease, and returns whether the caller is the first to give it back. */
    boolean claimRelease(LeaseState lease) {
        boolean isFirst = lease.claimRelease();
        held.remove(lease.id);
        renewer.remove(lease);
        return isFirst;
    }

    /** Returns the held leases that these operations of a transaction release or acknowledge. */
    List<LeaseState> releasedBy(JsonNode operations) {
        List<LeaseState> released = new ArrayList<>();
        for (JsonNode operation : operations) {
            Lease lease = held.get(operation.at("/release/leaseId").asText());
            if (lease != null) {
                released.add(lease.state);
            }
            for (JsonNode id : operation.at("/ack/leaseIds")) {
                LeaseState message = handled.get(id.asText());
                if (message != null) {
                    released.add(message);
                }
            }
        }
        return released;
    }

    /**
     * Releases a lease whose release the caller has claimed, at the instance that serves the path {@code route}. It does not fail, because
     * the lease expires anyway.
     */
    void release(LeaseState lease, String route, long retryLimit) {
        try {
            Response response = sendCleanup(releaseCall(lease, route).retryingAtMost(Math.min(lease.remaining(), retryLimit)));
            // After a retry, "lost" may only mean that the first attempt has released the lease. A lease can also expire while its release
            // is queued, which is after the end of its work.
            if (!response.mayBeDuplicate() && response.list("lost", String.class).contains(lease.id) && lease.remaining() > 0) {
                lease.releasedTooLate();
            }
        } catch (LockServiceException e) {
            Threads.LOG.log(Level.WARNING, () -> "Cannot release " + lease.description + ", so its lease will expire: " + e.getMessage());
        }
    }

    /** Sends a call regardless of interrupts. */
    Response sendCleanup(Call call) {
        cleanups.begin();
        try {
            return requester.sendCleanup(call);
        } finally {
            cleanups.end();
        }
    }

    /** Ends all leases, and stops renewing those without known work. None is released, because its holder may still be working. */
    void close() {
        List<String> handles = new ArrayList<>();
        for (Lease lease : held.values()) {
            boolean isHeld = lease.isHeld();
            lease.state.end(LeaseState.Status.CLOSED, "ended because the client was closed");
            if (!lease.hasWork) {
                renewer.remove(lease.state);
                if (isHeld) {
                    handles.add(lease.state.description);
                }
            }
        }
        if (!handles.isEmpty()) {
            String names = String.join(", ", handles.subList(0, Math.min(handles.size(), MAX_NAMES_IN_WARNING)));
            Threads.LOG.log(Level.WARNING, () -> "The client was closed with " + handles.size() + " unreleased lease(s), on " + names
                    + ". Each blocks other clients until it is released or its TTL ends.");
        }
    }

    /** Waits for the work and the releases after {@link #close}. Work that closes the client does not wait for itself. */
    void awaitClosed(long closingSince) {
        long start = Clock.now();
        activity.awaitIdle(start + BackgroundTask.STOP_TIMEOUT);
        if (!working.containsValue(Thread.currentThread())) {
            work.awaitIdle(start + BackgroundTask.STOP_TIMEOUT);
        }
        // Withdrawals continued while the workers stopped, so that time counts, unless a call has been cancelled since.
        long withdrawingSince = Math.max(closingSince, requester.withdrawals.lastAddedAt());
        requester.withdrawals.awaitIdle(Math.min(start, withdrawingSince) + Requester.CLEANUP_TIMEOUT);
        cleanups.awaitIdle(start + requester.cleanupRetryTimeout());
    }

    static Fields idsOf(List<LeaseState> leases) {
        return Fields.of("leaseIds", leases.stream().map(lease -> lease.id).toList());
    }

    static Call renewCall(List<LeaseState> leases, @Nullable Duration ttl) {
        return Call.idempotent("/v1/leases/renew", idsOf(leases).with("ttlMs", ttl)).forHolder();
    }

    static void recordRenewal(List<LeaseState> leases, Response response, Consumer<LeaseState> onRejected) {
        Map<String, Grant> renewed = new HashMap<>();
        response.list("renewed", Grant.class).forEach(grant -> renewed.put(grant.leaseId(), grant));
        for (LeaseState lease : leases) {
            if (renewed.containsKey(lease.id)) {
                lease.renewed(response.sentAt(), renewed.get(lease.id).ttl());
            } else {
                onRejected.accept(lease);
            }
        }
    }

    private static Call releaseCall(LeaseState lease, String route) {
        return Call.endLease("/v1/leases/release", idsOf(List.of(lease))).routedLike(route);
    }

    private @Nullable Lease toLease(Resource resource, Response response) {
        Grant grant = response.as(Grant.class);
        if (grant.leaseId() == null) {
            return null;
        }
        LeaseState state =
                new LeaseState(grant.leaseId(), resource.toString(), grant.fencingToken(), grant.countedFrom(response), grant.ttl());
        return new Lease(this, resource, state);
    }

    /** Starts tracking a lease, unless it has almost expired, and returns it. */
    private @Nullable Lease track(@Nullable Lease lease, boolean autoRenew) {
        if (lease == null || !lease.isHeld()) {
            return lease;
        }
        held.put(lease.id(), lease);
        lease.state.addListener(() -> {
            if (lease.state.status() == LeaseState.Status.LOST) {
                held.remove(lease.id());
                lease.state.logLoss();
            }
        });
        renewer.add(lease.state, autoRenew);
        return lease;
    }

    private void renewOnce(List<LeaseState> leases, long resendAt) throws InterruptedException {
        try {
            recordRenewal(leases, requester.sendRenewal(renewCall(leases, null), resendAt), LeaseState::renewalRejected);
        } catch (LockServiceException e) {
            requester.logOutage("/v1/leases/renew", e);
            throw e;
        }
    }

    /** An event only triggers a renewal, whose response decides whether the lease is lost. An event without a token is a resync. */
    private void watchRevocations() {
        EventStream stream = new EventStream(requester, "/v1/leases/revoked", event -> {
            JsonNode token = event.data().path("fencingToken");
            renewer.renewNow(lease -> !token.isNumber() || lease.fencingToken == token.asLong());
        });
        try {
            for (long delay = REVOCATION_STREAM_DELAY; !requester.closeSignal.isClosed(); delay = REJECTED_STREAM_DELAY) {
                try {
                    requester.closeSignal.sleep(delay);
                    stream.run();
                } catch (LockServiceException e) {
                    Threads.LOG.log(Level.DEBUG, "Without the revocation stream, a revocation is noticed at the next renewal.", e);
                }
            }
        } catch (InterruptedException e) {
            // No leases are left.
        }
    }
}
