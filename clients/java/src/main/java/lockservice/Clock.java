package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jetbrains.annotations.Nullable;

/**
 * A monotonic clock in nanoseconds that keeps running while the machine is suspended.
 *
 * <p>{@link System#nanoTime} stops during a suspend, so a holder would wake up and trust a lease that has expired. A suspend shows as a
 * forward jump of the wall clock. On Linux the system's uptime tells it from a wall clock that was merely set. Elsewhere both count as a
 * suspend and end leases early, which is safe.
 */
final class Clock {
    /** About 36 years. Sums of a few such durations do not overflow. */
    static final long FOREVER = Long.MAX_VALUE / 8;

    private static final long JUMP_THRESHOLD = MILLISECONDS.toNanos(50);
    private static final Path UPTIME = Path.of("/proc/uptime");
    private static final long ORIGIN = System.nanoTime();

    private static volatile long wallOffset = MILLISECONDS.toNanos(System.currentTimeMillis());
    private static final @Nullable Long UPTIME_AT_ORIGIN = uptime();
    private static volatile long suspended;

    private Clock() {}

    /** Takes no lock unless the wall clock has jumped. On a busy machine, renewals would wait in the convoy behind that lock. */
    static long now() {
        long wall = MILLISECONDS.toNanos(System.currentTimeMillis());
        long awake = System.nanoTime() - ORIGIN;
        if (Math.abs(wall - awake - wallOffset) > JUMP_THRESHOLD) {
            recordJump();
        }
        return awake + suspended;
    }

    private static synchronized void recordJump() {
        long wall = MILLISECONDS.toNanos(System.currentTimeMillis());
        long awake = System.nanoTime() - ORIGIN;
        long jump = wall - awake - wallOffset;
        if (jump > JUMP_THRESHOLD) {
            Long uptime = uptime();
            if (uptime == null || UPTIME_AT_ORIGIN == null) {
                suspended += jump;
            } else {
                suspended = Math.max(suspended, uptime - UPTIME_AT_ORIGIN - (System.nanoTime() - ORIGIN));
            }
        }
        // This comes last, so that a thread that sees no jump also sees the time of the suspend.
        wallOffset = wall - awake;
    }

    /** Converts a wait or timeout. A negative duration counts as zero, as in {@code java.util.concurrent}. */
    static long nanos(Duration duration) {
        return Math.max(0, Math.min(FOREVER, NANOSECONDS.convert(duration)));
    }

    /** Returns how many units are needed to cover the duration. */
    static long roundUp(long nanos, TimeUnit unit) {
        return (nanos + unit.toNanos(1) - 1) / unit.toNanos(1);
    }

    /** Adds up to the given fraction to a delay, so that clients that failed together do not retry together. */
    static long jitter(long delay, double fraction) {
        return delay + (long) (delay * fraction * ThreadLocalRandom.current().nextDouble());
    }

    private static @Nullable Long uptime() {
        try {
            return (long) (Double.parseDouble(Files.readString(UPTIME).split(" ")[0]) * 1e9);
        } catch (IOException | NumberFormatException e) {
            return null;
        }
    }
}
