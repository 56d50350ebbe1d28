package lockservice;

import java.util.concurrent.atomic.AtomicLong;

/** Measures for how long all attempts of the client have failed. Thread-safe. */
final class OutageClock {
    private final AtomicLong startedAt = new AtomicLong(Clock.FOREVER);

    /** Takes the problem of an attempt. */
    void record(Problem problem) {
        if (problem.isInstanceFailure()) {
            startedAt.compareAndSet(Clock.FOREVER, Clock.now());
        } else {
            reset();
        }
    }

    void reset() {
        startedAt.set(Clock.FOREVER);
    }

    /** Returns how much of the time since a moment belongs to the current outage. */
    long since(long moment) {
        return Math.max(0, Clock.now() - Math.max(moment, startedAt.get()));
    }
}
