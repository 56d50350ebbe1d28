package lockservice;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Watches one worker's handlers that continue after they ran out of time. Nothing can end a thread that ignores its interrupt, so such a
 * handler keeps its slot. A worker whose slots are all held by stuck handlers would look alive, but never process a message again.
 * Thread-safe.
 */
final class Overtime {
    private final int concurrency;
    private final Duration stuckTime;
    private final Runnable onAllStuck;

    /**
     * The delivery of each message id that has a running handler. After another kind of loss a message can have several handlers, but only
     * the latest of them can still run out of time.
     */
    private final Map<String, Message<?>> latest = new HashMap<>();

    private final Set<Message<?>> stuck = new HashSet<>();
    private boolean isKeeping = true;

    Overtime(int concurrency, Duration stuckTime, Runnable onAllStuck) {
        this.concurrency = concurrency;
        this.stuckTime = stuckTime;
        this.onAllStuck = onAllStuck;
    }

    /** Call before the message's handler starts. */
    synchronized void begin(Message<?> message) {
        latest.put(message.id(), message);
        message.lease.addListener(() -> watch(message));
    }

    /** Call when the message's handler has ended. */
    synchronized void end(Message<?> message) {
        latest.remove(message.id(), message);
        stuck.remove(message);
        notifyAll();
    }

    /** Whether the handler of an earlier delivery of this message ran out of time, and is still running. */
    synchronized boolean hasHandlerOf(Message<?> redelivery) {
        Message<?> earlier = latest.get(redelivery.id());
        return earlier != null && earlier.lease.ranOutOfTime();
    }

    /** Waits until that handler has ended, the redelivery's own lease is lost, or {@link #stopKeeping} is called. */
    synchronized void awaitEndOfKeeping(Message<?> redelivery) throws InterruptedException {
        redelivery.lease.addListener(this::wake);
        while (isKeeping && hasHandlerOf(redelivery) && redelivery.lease.isHeld()) {
            wait();
        }
    }

    synchronized void stopKeeping() {
        isKeeping = false;
        notifyAll();
    }

    private synchronized void wake() {
        notifyAll();
    }

    /** Runs in the pool when a handler's lease has ended. */
    private void watch(Message<?> message) {
        if (!message.lease.ranOutOfTime() || endsInTime(message)) {
            return;
        }
        Threads.LOG.log(Level.WARNING, "The handler of " + message + " is still running " + stuckTime.toSeconds()
                + " s after it was interrupted. It keeps its slot until it ends. Make the handler react to its interrupt.");
        if (markStuck(message) == concurrency) {
            onAllStuck.run();
        }
    }

    private synchronized boolean endsInTime(Message<?> message) {
        long deadline = Clock.now() + stuckTime.toNanos();
        try {
            while (isRunning(message) && Clock.now() < deadline) {
                NANOSECONDS.timedWait(this, deadline - Clock.now());
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return !isRunning(message);
    }

    /** Returns the number of stuck handlers. */
    private synchronized int markStuck(Message<?> message) {
        if (isRunning(message)) {
            stuck.add(message);
        }
        return stuck.size();
    }

    private boolean isRunning(Message<?> message) {
        return latest.get(message.id()) == message;
    }
}
