package lockservice;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jetbrains.annotations.Nullable;

/**
 * Counts the waits that are open at the service, and queues the others by resource. Thread-safe.
 *
 * <p>Invariant: a resource with queued calls has an open wait, whose end advances its queue. So no resource depends on another.
 */
final class WaitQueues {
    /** Limits the open waits of the client plus those of one resource. So one resource gets half of it, and the next half the rest. */
    private static final int BUDGET = 256;

    /** The resources that have an open wait. */
    private final Map<Object, WaitQueue> byResource = new HashMap<>();

    private int open;

    private static final class WaitQueue {
        final SortedSet<Turn<?>> queued = new TreeSet<>();
        int open;
    }

    synchronized boolean hasOpenWait(Object resource) {
        return byResource.containsKey(resource);
    }

    /** Like {@link #enter}, but returns null if the call must try first. */
    synchronized <T> @Nullable Turn<T> enterWithoutTry(Object resource, Threads.Blocking<T> wait) {
        if (open >= Slots.COUNT && !hasOpenWait(resource)) {
            return null;
        }
        return enter(resource, wait);
    }

    /** Adds a call. The caller must await the result. */
    synchronized <T> Turn<T> enter(Object resource, Threads.Blocking<T> wait) {
        Turn<T> turn = new Turn<>(wait, Threads.isVirtual(), ended -> leave(resource, ended));
        WaitQueue queue = byResource.computeIfAbsent(resource, key -> new WaitQueue());
        queue.queued.add(turn);
        advance(queue);
        return turn;
    }

    private synchronized void leave(Object resource, Turn<?> turn) {
        WaitQueue queue = byResource.get(resource);
        boolean wasQueued = queue.queued.remove(turn);
        if (!wasQueued) {
            queue.open--;
            open--;
        }
        advance(queue);
        if (queue.open == 0) {
            byResource.remove(resource);
        }
    }

    private void advance(WaitQueue queue) {
        while (!queue.queued.isEmpty() && (queue.open == 0 || queue.open + open < BUDGET)) {
            Turn<?> next = queue.queued.first();
            queue.queued.remove(next);
            queue.open++;
            open++;
            next.admit();
        }
    }
}
