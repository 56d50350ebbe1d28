package lockservice;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.BaseStream;
import org.jetbrains.annotations.Nullable;

/** Handles a result that stands for work still to be done, which would otherwise run after its lease has been released. */
final class UnfinishedWork {
    private UnfinishedWork() {}

    /** A mistake in the application's code, which a retry would only repeat. */
    static final class LazyResult extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        LazyResult(Object result) {
            super("The work returned a " + result.getClass().getName()
                    + ", which would run after the lease has been released. Consume it inside the work, for example with toList().");
        }
    }

    /**
     * Waits for work that has started, and rejects work that starts only when its result is used.
     *
     * @return false if the caller interrupted the wait. The lease is then lost, and the futures are cancelled
     */
    static boolean awaitOrReject(@Nullable Object result, LeaseState lease) {
        if (result != null && isLazy(result)) {
            throw new LazyResult(result);
        }
        List<@Nullable Object> items = new ArrayList<>();
        items.add(result);
        // Iterating over another kind of collection, such as a lazy JPA association, could load it.
        if (result instanceof Collection<?> collection && result.getClass().getName().startsWith("java.")) {
            items.addAll(collection);
        }
        if (items.stream().allMatch(item -> await(item, lease))) {
            return true;
        }
        lease.end(LeaseState.Status.LOST, "was given up, because the thread that waited for its work was interrupted");
        items.forEach(UnfinishedWork::cancel);
        return false;
    }

    private static boolean isLazy(Object result) {
        return result instanceof BaseStream
                || result instanceof Iterator
                || result instanceof Spliterator
                || result instanceof Flow.Publisher
                || isReactivePublisher(result.getClass());
    }

    /** Recognizes Reactor's and RxJava's publishers without depending on their interface. */
    private static boolean isReactivePublisher(@Nullable Class<?> type) {
        return type != null
                && (type.getName().equals("org.reactivestreams.Publisher")
                        || isReactivePublisher(type.getSuperclass())
                        || Arrays.stream(type.getInterfaces()).anyMatch(UnfinishedWork::isReactivePublisher));
    }

    private static boolean await(@Nullable Object item, LeaseState lease) {
        if (item instanceof CompletionStage<?> stage) {
            // Not every stage supports the methods of Future.
            CompletableFuture<Void> ended = new CompletableFuture<>();
            stage.whenComplete((value, failure) -> ended.complete(null));
            return awaitUnlessLost(ended, lease);
        }
        return !(item instanceof Future<?> future) || awaitUnlessLost(future, lease);
    }

    /** A loss and a closing client also interrupt the thread, but they end the lease first. Any other interrupt is the caller's. */
    private static boolean awaitUnlessLost(Future<?> future, LeaseState lease) {
        boolean isInterrupted = false;
        while (!future.isDone() && lease.needsRenewal()) {
            if (isInterrupted && lease.isHeld()) {
                return false;
            }
            try {
                // A closed client interrupts the thread only once, so a later loss is noticed by polling.
                future.get(1, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                isInterrupted = true;
            } catch (ExecutionException | CancellationException | TimeoutException e) {
                // The caller gets the future, and with it the failure.
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return true;
    }

    private static void cancel(@Nullable Object item) {
        try {
            if (item instanceof Future<?> future) {
                future.cancel(true);
            }
        } catch (UnsupportedOperationException e) {
            // A minimal CompletionStage cannot be cancelled. Its work sees only the lost lease.
        }
    }
}
