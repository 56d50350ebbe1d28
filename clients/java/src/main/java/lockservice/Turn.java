package lockservice;

import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jetbrains.annotations.Nullable;

/**
 * A call in one of the client's queues. The caller creates it and then calls {@link #await}; the queue admits it from any thread. It
 * leaves the queue exactly once, whether it ran or was given up.
 *
 * <p><b>A virtual thread must never hold a slot.</b> Before Java 24, a virtual thread that waits inside {@code synchronized} pins its
 * carrier thread. If pinned callers on all carriers waited for slots that other virtual threads must return, every virtual thread of the
 * JVM would deadlock. So once the call of a virtual thread is admitted, a thread of the pool runs it and leaves the queue, and neither step
 * needs the caller to be scheduled. A platform thread runs its call itself, which saves a thread and two context switches.
 *
 * <p>Turns are ordered by arrival. The queues are sorted sets, which remove any element without a scan and without allocating memory, so
 * they also advance while the heap is full.
 */
final class Turn<T> implements Comparable<Turn<?>> {
    private static final AtomicLong ARRIVALS = new AtomicLong();

    private enum Stage {
        QUEUED,
        ADMITTED,
        DELEGATED,
        GIVEN_UP
    }

    private final long arrival = ARRIVALS.incrementAndGet();
    private final Semaphore admission = new Semaphore(0);
    private final Threads.Blocking<T> call;
    private final Consumer<Turn<?>> leave;
    private final @Nullable DelegatedCall<T> delegated;
    private volatile Stage stage = Stage.QUEUED;

    /** {@code isDelegated} must be set for a virtual thread, and for {@link #awaitUninterruptibly}. */
    Turn(Threads.Blocking<T> call, boolean isDelegated, Consumer<Turn<?>> leave) {
        this.call = call;
        this.leave = leave;
        delegated = isDelegated ? new DelegatedCall<>(this::runAndLeave) : null;
    }

    /** Lets the call run. It never throws. */
    synchronized void admit() {
        if (stage != Stage.QUEUED) {
            return;
        }
        stage = Stage.ADMITTED;
        if (delegated != null) {
            try {
                delegated.start();
                stage = Stage.DELEGATED;
            } catch (Error e) {
                // There is no memory or thread for it, so the caller has to run the call.
            }
        }
        admission.release();
    }

    /** Returns the call's result, or nothing if the call is still queued at the deadline. */
    Optional<T> await(long deadline, CloseSignal closeSignal) throws InterruptedException {
        try {
            while (stage == Stage.QUEUED && Clock.now() < deadline) {
                closeSignal.await(admission, deadline - Clock.now());
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            if (stopQueueing() != Stage.DELEGATED) {
                leave.accept(this);
                throw e;
            }
            // The call was admitted at the same moment, and only its own result says whether it was applied.
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
        }
        Stage reached = stopQueueing();
        if (reached == Stage.DELEGATED) {
            return Optional.of(delegated.await());
        }
        if (reached == Stage.ADMITTED) {
            return Optional.of(runAndLeave());
        }
        leave.accept(this);
        return Optional.empty();
    }

    /** Returns the call's result regardless of interrupts. The caller keeps its interrupt status. */
    T awaitUninterruptibly() {
        admission.acquireUninterruptibly();
        if (stage == Stage.DELEGATED) {
            return delegated.awaitUninterruptibly();
        }
        return Requester.unchecked(this::runAndLeave);
    }

    @Override
    public int compareTo(Turn<?> other) {
        return Long.compare(arrival, other.arrival);
    }

    private synchronized Stage stopQueueing() {
        if (stage == Stage.QUEUED) {
            stage = Stage.GIVEN_UP;
        }
        return stage;
    }

    private T runAndLeave() throws InterruptedException {
        try {
            return call.call();
        } finally {
            leave.accept(this);
        }
    }
}
