package lockservice;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.lang.System.Logger.Level;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/** Warns about a long acquire whose caller gave no wait, at most once a minute for each client. Thread-safe. */
final class WaitWarnings {
    private static final long INTERVAL = MINUTES.toNanos(1);

    /** Callers hold its monitor, so that a virtual thread keeps its carrier in the timer's lock. {@link Threads} explains the deadlock. */
    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, task -> Threads.daemon("timer", task));

    static {
        TIMER.setRemoveOnCancelPolicy(true);
        TIMER.setKeepAliveTime(10, SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    /** Tests shorten it. */
    long delay = SECONDS.toNanos(10);

    /** Only the timer's thread uses it. */
    private long silentUntil;

    Lease warnIfSlow(Acquirable<?> resource, Threads.Blocking<Lease> acquire) throws InterruptedException {
        Future<?> warning;
        synchronized (TIMER) {
            warning = TIMER.schedule(() -> warn(resource), delay, NANOSECONDS);
        }
        try {
            return acquire.call();
        } finally {
            synchronized (TIMER) {
                warning.cancel(false);
            }
        }
    }

    private void warn(Acquirable<?> resource) {
        if (Clock.now() >= silentUntil) {
            silentUntil = Clock.now() + INTERVAL;
            String subject = (resource instanceof DistributedLock ? "lock '" : "semaphore '") + resource.name() + "'";
            Threads.LOG.log(Level.WARNING, "Still waiting for " + subject + " after 10 s. Pass a wait to set a limit.");
        }
    }
}
