package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Gives a TCP connect 1.5 s, which allows for one lost SYN. One thread polls the timer.
 *
 * <p>The connect timeout of {@code HttpClient} also counts the time until its threads notice the connection. In a process that is short of
 * CPU time, 1.5 s of that would abort healthy connections, and their retries would add to the load. So this timer counts ticks, and only
 * those in which the client has nothing to do. A pause of the JVM counts as one tick at most.
 */
final class ConnectTimer {
    static final long TICK = MILLISECONDS.toNanos(100);

    private static final int MAX_IDLE_TICKS = 15;

    private long nextTick = Clock.now() + TICK;
    private int idleTicks;

    /** Returns whether the time is up. {@code sender} is inside {@code HttpClient.send}, where it is runnable during a DNS lookup. */
    boolean advance(Thread sender) {
        long now = Clock.now();
        if (now >= nextTick) {
            nextTick = now + TICK;
            if (sender.getState() == Thread.State.WAITING && Threads.HTTP_EVENTS.getQueue().isEmpty()) {
                idleTicks++;
            }
        }
        return idleTicks >= MAX_IDLE_TICKS;
    }
}
