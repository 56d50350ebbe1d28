package lockservice;

import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Lets 64 calls run at once, and queues the others in order. Each running call needs a connection, so an unlimited burst would use up the
 * process's open files. Thread-safe.
 */
final class Slots {
    static final int COUNT = 64;

    private final SortedSet<Turn<?>> queued = new TreeSet<>();
    private int running;

    /** Adds a call. The caller must await the result. */
    synchronized <T> Turn<T> enter(Threads.Blocking<T> call) {
        Turn<T> turn = new Turn<>(call, this::leave);
        queued.add(turn);
        advance();
        return turn;
    }

    private synchronized void leave(Turn<?> turn) {
        boolean wasQueued = queued.remove(turn);
        if (!wasQueued) {
            running--;
            advance();
        }
    }

    private void advance() {
        if (running < COUNT && !queued.isEmpty()) {
            Turn<?> next = queued.first();
            queued.remove(next);
            running++;
            next.admit();
        }
    }
}
