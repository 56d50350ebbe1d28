package lockservice;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jetbrains.annotations.Nullable;

/**
 * Renews leases in batches after a third of their TTL, and ends those that are lost.
 *
 * <p>One thread keeps the time while there are leases. It does no I/O and runs no application code; each request has its own thread. A
 * hung request therefore does not delay the next one: a renewal is resent every twelfth of the TTL until it succeeds, and goes to the next
 * instance if the previous request has no response.
 *
 * <p>The holders rely on that thread to report a loss, so it survives interrupts and every error, including a lack of memory or threads.
 */
final class Renewer {
    /** Bounds how long a loss goes unnoticed after a system suspend, during which timers do not run. */
    private static final long MAX_SLEEP = SECONDS.toNanos(1);

    /** Spaces out the scans for which no renewal is due. They only drop the leases that have ended in another way. */
    private static final long IDLE_SCAN_PER_LEASE = MICROSECONDS.toNanos(100);

    private static final long DELAY_AFTER_ERROR_MS = 100;

    interface Sender {
        /** Sends one request, and records its result in the leases. Unless it has succeeded, the next one is sent by {@code resendAt}. */
        void renew(List<LeaseState> leases, long resendAt) throws InterruptedException;
    }

    private static final class Entry {
        final boolean isAutomatic;
        long notBefore;
        boolean isUrgent;
        /** Whether the last renewal has no result yet, or has failed. It is then resent at {@code notBefore}. */
        boolean needsResend;

        Entry(boolean isAutomatic) {
            this.isAutomatic = isAutomatic;
        }

        long dueAt(LeaseState lease) {
            if (!isAutomatic) {
                return Long.MAX_VALUE;
            }
            if (isUrgent) {
                return 0;
            }
            return needsResend ? notBefore : Math.max(notBefore, lease.renewalDueAt());
        }
    }

    private final Sender sender;
    private final int batchSize;
    private final @Nullable Runnable whileActive;
    private final Map<LeaseState, Entry> entries = new LinkedHashMap<>();
    private boolean isRunning;
    private @Nullable Future<?> companion;

    /** When all leases are visited next. A scan for each new lease or response would take quadratic time. */
    private long scanAt;

    /** {@code whileActive} runs in its own thread while there are leases, and is then interrupted. It is restarted if it ends. */
    Renewer(Sender sender, int batchSize, @Nullable Runnable whileActive) {
        this.sender = sender;
        this.batchSize = batchSize;
        this.whileActive = whileActive;
    }

    /** Tracks a lease until it ends. Unless {@code isAutomatic} is set, the renewer only watches its deadline. */
    synchronized void add(LeaseState lease, boolean isAutomatic) {
        if (!isRunning) {
            Threads.daemon("renewer", this::run).start();
            isRunning = true;
        }
        scanBy(lease.renewalDueAt());
        entries.put(lease, new Entry(isAutomatic));
    }

    synchronized void remove(LeaseState lease) {
        entries.remove(lease);
    }

    /** Renews the matching leases at once, to find out whether they were revoked. */
    synchronized void renewNow(Predicate<LeaseState> matches) {
        entries.forEach((lease, entry) -> {
            if (matches.test(lease)) {
                entry.isUrgent = true;
                scanBy(0);
            }
        });
    }

    static <T> List<List<T>> batches(List<T> items, int size) {
        List<List<T>> batches = new ArrayList<>();
        for (int start = 0; start < items.size(); start += size) {
            batches.add(items.subList(start, Math.min(items.size(), start + size)));
        }
        return batches;
    }

    private synchronized void run() {
        boolean hasFailed = false;
        while (isRunning) {
            try {
                if (hasFailed) {
                    wait(DELAY_AFTER_ERROR_MS);
                }
                step();
                hasFailed = false;
            } catch (Throwable e) {
                if (!hasFailed) {
                    Threads.survive(e);
                }
                hasFailed = true;
            }
        }
    }

    private void scanBy(long time) {
        if (time < scanAt) {
            scanAt = time;
            notifyAll();
        }
    }

    private void step() throws InterruptedException {
        long delay = scanAt - Clock.now();
        if (delay > 0) {
            NANOSECONDS.timedWait(this, Math.min(delay, MAX_SLEEP));
            return;
        }
        entries.keySet().removeIf(lease -> !lease.needsRenewal());
        if (entries.isEmpty()) {
            if (companion != null) {
                companion.cancel(true);
            }
            isRunning = false;
            return;
        }
        sendDue();
        if (whileActive != null && (companion == null || companion.isDone())) {
            companion = Threads.POOL.submit(whileActive);
        }
        scanAt = Clock.now() + Math.max(MAX_SLEEP, entries.size() * IDLE_SCAN_PER_LEASE);
        entries.forEach((lease, entry) -> scanAt = Math.min(scanAt, Math.min(entry.dueAt(lease), lease.lossAt())));
        // Even an overdue scan waits, so that other threads get the monitor.
        NANOSECONDS.timedWait(this, 1);
    }

    private void sendDue() {
        long now = Clock.now();
        if (entries.entrySet().stream().noneMatch(entry -> entry.getValue().dueAt(entry.getKey()) <= now)) {
            return;
        }
        List<LeaseState> due = new ArrayList<>();
        entries.forEach((lease, entry) -> {
            // Include the leases that are due soon, so that they share one request from now on.
            if (entry.dueAt(lease) <= now + lease.ttl() / 6) {
                // An extra renewal may hang on a frozen instance too, so it must not postpone the resend, which fails over.
                boolean keepsResend = entry.isUrgent && entry.needsResend && entry.notBefore > now;
                if (!keepsResend) {
                    entry.notBefore = now + lease.ttl() / 12;
                }
                entry.isUrgent = false;
                entry.needsResend = true;
                due.add(lease);
            }
        });
        for (List<LeaseState> batch : batches(due, batchSize)) {
            long resendAt = now + batch.stream().mapToLong(LeaseState::ttl).min().orElseThrow() / 12;
            Threads.POOL.execute(() -> send(batch, resendAt));
        }
    }

    private void send(List<LeaseState> batch, long resendAt) {
        try {
            sender.renew(batch, resendAt);
            confirm(batch);
        } catch (Throwable e) {
            // The next attempt is already scheduled. If none succeeds, the holder is notified of the loss.
            batch.forEach(lease -> lease.renewalFailed(e));
        }
    }

    private synchronized void confirm(List<LeaseState> batch) {
        for (LeaseState lease : batch) {
            Entry entry = entries.get(lease);
            if (entry != null) {
                entry.needsResend = false;
            }
        }
    }
}
