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
    <T> Turn<T> enter(Threads.Blocking<T> call) {
        return add(new Turn<>(call, Threads.isVirtual(), this::leave));
    }

    /** Runs a call in the pool, where no interrupt reaches it. It takes no thread of the pool while it is queued. */
    <T> T runUninterruptibly(Threads.Blocking<T> call) {
        return add(new Turn<>(call, true, this::leave)).awaitUninterruptibly();
    }

    private synchronized <T> Turn<T> add(Turn<T> turn) {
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
