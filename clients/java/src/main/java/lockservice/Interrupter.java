package lockservice;

/** Interrupts the thread that created it when a lease is lost, but never after {@link #close}. */
final class Interrupter implements AutoCloseable {
    private final Thread thread = Thread.currentThread();
    private boolean isActive = true;
    private boolean hasInterrupted;

    Interrupter(LeaseState lease) {
        lease.addListener(this::interrupt);
    }

    /** Only the first call has an effect, so that the work's cleanup is not interrupted again. */
    synchronized void interrupt() {
        if (isActive && !hasInterrupted) {
            hasInterrupted = true;
            thread.interrupt();
        }
    }

    /** Clears the interrupt that this object caused, so that it does not hit the unrelated code that the thread runs next. */
    @Override
    public synchronized void close() {
        isActive = false;
        if (hasInterrupted) {
            Thread.interrupted();
        }
    }
}
