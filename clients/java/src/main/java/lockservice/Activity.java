package lockservice;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

/** Counts operations in flight, so that a shutdown can wait for them. New operations may begin during that wait. */
final class Activity {
    private int count;

    synchronized void begin() {
        count++;
    }

    synchronized void end() {
        count--;
        notifyAll();
    }

    /** Runs an operation in the background. */
    void start(Runnable operation) {
        Thread thread = Threads.daemon("cleanup", () -> {
            try {
                operation.run();
            } finally {
                end();
            }
        });
        begin();
        thread.start();
    }

    /** Waits regardless of interrupts, and returns false if operations are still in flight at the deadline. */
    boolean awaitIdle(long deadline) {
        return Threads.uninterruptibly(() -> {
            synchronized (this) {
                while (count > 0 && Clock.now() < deadline) {
                    NANOSECONDS.timedWait(this, deadline - Clock.now());
                }
                return count == 0;
            }
        });
    }
}
