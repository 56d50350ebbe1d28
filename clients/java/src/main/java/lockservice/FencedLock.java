package lockservice;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A distributed lock as a {@link Lock}: owned by a thread, and reentrant. All views that one client has of the same name share their hold
 * counts. Threads of one process wait in the service's queue like any other client.
 *
 * <p>A thread that holds the write lock may also take the read lock. Its lease then stays exclusive until it has unlocked both, so other
 * readers keep waiting. A thread that holds only the read lock cannot take the write lock; it gets an {@link IllegalMonitorStateException}.
 *
 * <p>Unlike a local lock, this lock can be lost while it is held, and the thread is not interrupted when that happens. Send
 * {@link #fencingToken} with your writes, or check {@link #lease}. After a loss, locking again and every {@link #unlock} throw
 * {@link LeaseLostException}, until the thread has unlocked as often as it had locked. {@link #isHeldByCurrentThread} ends that state
 * too. Any method that sends a request can throw a {@link LockServiceException}.
 *
 * <p>Closing the client is reported like a loss, with {@link ClientClosedException}, but the lock is released only when the thread unlocks.
 */
public final class FencedLock implements Lock {
    private final DistributedLock lock;
    private final LockMode mode;
    private final Map<Owner, Hold> holds;

    record Owner(Thread thread, String name) {}

    /** What one thread holds of one lock. Only that thread uses it. */
    static final class Hold {
        private final Lease lease;
        private int reads;
        private int writes;

        private Hold(Lease lease) {
            this.lease = lease;
        }

        private int count(LockMode mode) {
            return mode == LockMode.SHARED ? reads : writes;
        }

        private void add(LockMode mode, int change) {
            if (mode == LockMode.SHARED) {
                reads += change;
            } else {
                writes += change;
            }
        }
    }

    FencedLock(DistributedLock lock, LockMode mode) {
        this.lock = lock.withMode(mode);
        this.mode = mode;
        holds = lock.client.holds;
    }

    /** Waits for the lock, through outages. An interrupt does not cost the thread its queue position, and its status is preserved. */
    @Override
    public void lock() {
        if (!reenter()) {
            enter(Threads.uninterruptibly(lock::acquire));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (!reenter()) {
            enter(lock.acquire());
        }
    }

    /** Takes the lock if it is free now. Unlike {@code ReentrantLock.tryLock()}, it does not overtake waiters. */
    @Override
    public boolean tryLock() {
        return reenter() || Threads.uninterruptibly(() -> lock.tryAcquire(Duration.ZERO)).map(this::enter).orElse(false);
    }

    /** Waits for the lock. If the service is unavailable, the call can outlast the wait by the client's retry timeout, and then throws. */
    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return reenter() || lock.tryAcquire(Duration.ofNanos(unit.toNanos(time))).map(this::enter).orElse(false);
    }

    /**
     * Decrements the hold count, and releases the lock when the count reaches zero.
     *
     * @throws IllegalMonitorStateException if the thread has not locked this lock
     * @throws LeaseLostException if the lease was lost. The hold count is decremented nevertheless
     */
    @Override
    public void unlock() {
        Hold hold = ownHold();
        hold.add(mode, -1);
        if (hold.reads == 0 && hold.writes == 0) {
            if (!leave()) {
                throw hold.lease.state.toException(null);
            }
            return;
        }
        hold.lease.check();
    }

    /**
     * Returns the fencing token of the current thread's lease.
     *
     * @throws IllegalMonitorStateException if the thread has not locked this lock
     * @throws LeaseLostException if the lease was lost
     */
    public long fencingToken() {
        Lease lease = lease();
        lease.check();
        return lease.fencingToken();
    }

    /**
     * Returns the current thread's lease, for {@link Lease#check} and {@link Lease#onLost}. Release it only through {@link #unlock}.
     *
     * @throws IllegalMonitorStateException if the thread has not locked this lock
     */
    public Lease lease() {
        return ownHold().lease;
    }

    /**
     * Returns whether the current thread has locked this lock and its lease is still held. Once this method has reported a loss, the
     * thread owes no {@link #unlock} and can lock again, so {@code if (lock.isHeldByCurrentThread()) lock.unlock()} works as in Redisson.
     */
    public boolean isHeldByCurrentThread() {
        if (getHoldCount() > 0 && !lease().isHeld()) {
            leave();
        }
        return getHoldCount() > 0;
    }

    /** Returns how many calls of {@link #unlock} the current thread owes, even if the lease was lost. */
    public int getHoldCount() {
        Hold hold = holds.get(owner());
        return hold == null ? 0 : hold.count(mode);
    }

    /** Always throws {@link UnsupportedOperationException}. */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("A distributed lock has no conditions.");
    }

    @Override
    public String toString() {
        return "FencedLock[" + lock + ", " + mode + "]";
    }

    private boolean reenter() {
        Hold hold = holds.get(owner());
        if (hold == null) {
            return false;
        }
        hold.lease.check();
        if (mode == LockMode.EXCLUSIVE && hold.writes == 0) {
            throw new IllegalMonitorStateException("The thread holds the read lock of " + lock + ". Unlock it before the write lock.");
        }
        hold.add(mode, 1);
        return true;
    }

    private boolean enter(Lease lease) {
        lock.client.leases.beginWork(lease);
        Hold hold = new Hold(lease);
        hold.add(mode, 1);
        holds.put(owner(), hold);
        if (lease.state.status() == LeaseState.Status.CLOSED) {
            leave();
            throw lease.state.toException(null);
        }
        return true;
    }

    /** Ends the thread's hold, and returns whether the lease was held until now. */
    private boolean leave() {
        Lease lease = holds.remove(owner()).lease;
        try {
            return lease.release();
        } finally {
            lock.client.leases.endWork(lease);
        }
    }

    private Hold ownHold() {
        if (getHoldCount() == 0) {
            throw new IllegalMonitorStateException("The thread has not locked " + this + ".");
        }
        return holds.get(owner());
    }

    private Owner owner() {
        return new Owner(Thread.currentThread(), lock.name());
    }
}
