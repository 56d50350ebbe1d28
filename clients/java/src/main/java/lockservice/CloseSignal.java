package lockservice;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/** Ends the waits of a client when the client is closed. */
final class CloseSignal {
    /** For cleanups and background renewals, which must still work after the client was closed. */
    static final CloseSignal NEVER = new CloseSignal();

    private final Set<Semaphore> waiting = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    void close() {
        isClosed = true;
        waiting.forEach(Semaphore::release);
    }

    boolean isClosed() {
        return isClosed;
    }

    void check() {
        if (isClosed) {
            throw Problem.local("client-closed", "The client is closed.").toException(null);
        }
    }

    /** Waits for a permit or until the time has passed, and throws {@link ClientClosedException} if the client is closed first. */
    void await(Semaphore signal, long nanos) throws InterruptedException {
        waiting.add(signal);
        try {
            check();
            signal.tryAcquire(nanos, NANOSECONDS);
        } finally {
            waiting.remove(signal);
        }
    }

    void sleep(long nanos) throws InterruptedException {
        await(new Semaphore(0), nanos);
        check();
    }
}
