package lockservice;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jetbrains.annotations.Nullable;

/**
 * Cleans up after calls that were given up. Thread-safe.
 *
 * <p>While the service is paused, every cancelled call needs a withdrawal, and none of them ends. So only 64 run at a time, and the others
 * queue without a thread or a connection. They share no slots with other calls, so they delay no renewal or release.
 */
final class Withdrawals {
    private final Requester requester;
    private final Queue<Entry> queued = new ArrayDeque<>();
    private final Activity activity = new Activity();
    private int threads;
    private volatile long lastAddedAt;

    private record Entry(String path, Threads.Blocking<@Nullable Call> withdrawal, long expiry) {}

    Withdrawals(Requester requester) {
        this.requester = requester;
    }

    /** Queues a withdrawal. It returns the call that gives back what was granted, or null if nothing was granted. */
    synchronized void add(String path, Threads.Blocking<@Nullable Call> withdrawal) {
        lastAddedAt = Clock.now();
        queued.add(new Entry(path, withdrawal, requester.recordClock.getAsLong() + Round.MAX_UNKNOWN_TIME));
        if (threads < Slots.COUNT) {
            activity.start(this::drain);
            threads++;
        }
    }

    long lastAddedAt() {
        return lastAddedAt;
    }

    boolean awaitIdle(long deadline) {
        return activity.awaitIdle(deadline);
    }

    private void drain() {
        for (Entry entry = next(); entry != null; entry = next()) {
            try {
                run(entry);
            } catch (RuntimeException | Error e) {
                Threads.survive(e);
            }
        }
    }

    private synchronized @Nullable Entry next() {
        if (queued.isEmpty()) {
            threads--;
        }
        return queued.poll();
    }

    private void run(Entry entry) {
        if (requester.recordClock.getAsLong() > entry.expiry()) {
            // The service may have forgotten the idempotency key, and would take the withdrawal for a new request.
            return;
        }
        try {
            Call giveBack = entry.withdrawal().call();
            if (giveBack != null) {
                new Round(requester, giveBack, 0, requester.cleanupRetryTimeout()).run();
            }
        } catch (LockServiceException | InterruptedException e) {
            // A rejection is the normal result. After any other failure, a grant expires with its TTL.
            Threads.LOG.log(Level.DEBUG, () -> "Withdrew " + entry.path() + ": " + e.getMessage());
        }
    }
}
