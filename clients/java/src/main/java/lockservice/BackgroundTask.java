package lockservice;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jetbrains.annotations.Nullable;

/**
 * A running queue worker, leader callback or watcher. It retries through outages of any length until it is stopped, or its client is
 * closed. It runs in daemon threads, so a program that has nothing else to do must call {@link #join}. Thread-safe.
 */
public abstract class BackgroundTask implements AutoCloseable {
    /** How long work gets to end at a shutdown. With the cleanup that follows, it fits into the 30 s that Kubernetes allows. */
    static final Duration DEFAULT_SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

    /** How long a shutdown waits for a thread that only has to clean up. */
    static final long STOP_TIMEOUT = Duration.ofSeconds(5).toNanos();

    private static final long DELAY_AFTER_ERROR_MS = 1000;

    final Resource resource;

    private final Thread thread;
    private final long stopTimeout;
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile boolean isStopping;
    private volatile long stoppedAt = Clock.FOREVER;
    private volatile @Nullable RuntimeException failure;

    interface Loop {
        void run() throws InterruptedException;
    }

    BackgroundTask(Resource resource, long stopTimeout) {
        this.resource = resource;
        this.stopTimeout = stopTimeout;
        thread = Threads.daemon(resource.toString(), this::run);
    }

    static BackgroundTask watch(Resource resource, Loop loop) {
        return new BackgroundTask(resource, STOP_TIMEOUT) {
            @Override
            void step() throws InterruptedException {
                loop.run();
            }

            @Override
            boolean isWatcher() {
                return true;
            }
        }.start();
    }

    /** Does one piece of the work. It is called again until the task is stopped, and is interrupted at that moment. */
    abstract void step() throws InterruptedException;

    /** Runs in the task's thread after the last step. */
    void finish() {}

    /** Runs in the closing thread if the task has not ended in time. */
    void abandon() {}

    /** A closing client stops its watchers last, because the handlers that are still running may depend on them. */
    boolean isWatcher() {
        return false;
    }

    /** Whether the task waits for the calling thread, which therefore must not wait for the task. */
    boolean ownsCurrentThread() {
        return Thread.currentThread() == thread;
    }

    final synchronized BackgroundTask start() {
        resource.client.register(this);
        thread.start();
        return this;
    }

    final boolean isStopping() {
        return isStopping;
    }

    /** Returns when the task began to stop, or {@link Clock#FOREVER}. */
    final long stoppedAt() {
        return stoppedAt;
    }

    /** Stops the task, and makes {@link #join} throw the error. */
    final void fail(RuntimeException error) {
        // The error is logged first, because join() may end the process as soon as the task has stopped.
        try {
            Threads.LOG.log(Level.ERROR, "The task for " + resource + " has ended with an error: " + error.getMessage(), error);
        } finally {
            failure = error;
            stop();
        }
    }

    /** Returns whether the task has not ended yet. It is true during outages, and while a candidate waits to become the leader. */
    public final boolean isRunning() {
        return ended.getCount() > 0;
    }

    /**
     * Waits until the task has ended.
     *
     * @throws LockServiceException if the task ended because the service rejected its request as invalid
     * @throws IllegalArgumentException if a worker ended because {@link Lease#call} rejected a lazy result in its handler
     * @throws IllegalStateException if a worker ended because {@linkplain MessageHandler#handle stuck handlers} hold all its slots. Let
     *     it end the process, because nothing else can stop those threads
     */
    public final void join() throws InterruptedException {
        ended.await();
        if (failure != null) {
            throw failure;
        }
    }

    /** Begins a graceful stop and returns at once. A handler can call it to stop its own worker. */
    public final synchronized void stop() {
        if (!isStopping) {
            stoppedAt = Clock.now();
            isStopping = true;
            if (Thread.currentThread() != thread) {
                thread.interrupt();
            }
        }
    }

    /** Stops the task and waits for it to end, within its shutdown timeout. It may be called more than once, and ignores interrupts. */
    @Override
    public final void close() {
        stop();
        if (ownsCurrentThread()) {
            return;
        }
        if (!Threads.uninterruptibly(() -> ended.await(stoppedAt + stopTimeout - Clock.now(), NANOSECONDS))) {
            Threads.LOG.log(Level.WARNING, () -> "The task for " + resource + " did not end in time. It must react to interrupts.");
            abandon();
            ended.countDown();
        }
    }

    private void run() {
        try {
            while (!isStopping) {
                try {
                    stepOrBackOff();
                } catch (Error e) {
                    // A full heap, or a failed assertion in a listener, must not end a task that the application may never join.
                    Threads.survive(e);
                    Thread.sleep(DELAY_AFTER_ERROR_MS);
                }
            }
        } catch (InterruptedException | ClientClosedException e) {
            // This is how a task is stopped.
        } catch (RuntimeException e) {
            fail(e);
        }
        try {
            stop();
            finish();
            if (!isWatcher()) {
                resource.requester.withdrawals.awaitIdle(stoppedAt + STOP_TIMEOUT);
            }
        } finally {
            resource.client.unregister(this);
            ended.countDown();
        }
    }

    private void stepOrBackOff() throws InterruptedException {
        try {
            step();
        } catch (LockServiceException e) {
            resource.requester.backOff(resource.path, e, 0);
        }
    }
}
