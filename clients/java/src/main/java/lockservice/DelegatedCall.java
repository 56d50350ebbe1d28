package lockservice;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jetbrains.annotations.Nullable;

/**
 * A blocking call that a thread of the pool runs for the thread that created this object. Unlike cancelling a future, interrupting the
 * caller never discards the result, which may be a lease.
 */
final class DelegatedCall<T> {
    private final FutureTask<T> result;
    private final Runnable task;
    private @Nullable Thread runner;
    private boolean isCancelled;

    DelegatedCall(Threads.Blocking<T> call) {
        result = new FutureTask<>(() -> {
            setRunner(Thread.currentThread());
            try {
                return call.call();
            } finally {
                setRunner(null);
            }
        });
        task = Threads.withContextClassLoader(result);
    }

    void start() {
        Threads.POOL.execute(task);
    }

    /** Passes an interrupt on to the call. If the call ends without noticing it, the caller keeps its interrupt status. */
    T await() throws InterruptedException {
        try {
            return join(this::cancel);
        } catch (InterruptedException e) {
            Thread.interrupted();
            throw e;
        }
    }

    /** Lets the call complete regardless of interrupts. The caller keeps its interrupt status. */
    T awaitUninterruptibly() {
        try {
            return join(() -> {});
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private T join(Runnable onInterrupt) throws InterruptedException {
        boolean isInterrupted = false;
        try {
            while (true) {
                try {
                    return result.get();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                    onInterrupt.run();
                }
            }
        } catch (ExecutionException e) {
            Throwable failure = e.getCause();
            if (failure instanceof LockServiceException || failure instanceof InterruptedException) {
                // The pool's stack would not show which line of the application made the call.
                failure.fillInStackTrace();
            }
            if (failure instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            if (failure instanceof Error error) {
                throw error;
            }
            throw failure instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failure);
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private synchronized void cancel() {
        isCancelled = true;
        if (runner != null) {
            runner.interrupt();
        }
    }

    private synchronized void setRunner(@Nullable Thread thread) {
        runner = thread;
        if (isCancelled) {
            cancel();
        }
    }
}
