package lockservice;

import java.net.http.HttpClient;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An {@link HttpClient} whose sockets and selector thread can be closed without waiting for the garbage collector. */
final class ConnectionPool {
    final HttpClient http;

    /** The base URLs that have responded. The pool has no idle connection to any other URL. */
    final Set<String> respondedUrls = ConcurrentHashMap.newKeySet();

    /** The number of exchanges in flight. {@link ReplaceablePool} guards it. */
    int exchanges;

    /** The most exchanges that have been in flight at once. {@link ReplaceablePool} guards it. */
    int peakExchanges;

    /** The selector thread joins the group of the thread that builds the {@code HttpClient}. */
    private final ThreadGroup selectorGroup = Thread.currentThread().getThreadGroup();

    ConnectionPool(HttpClient.Builder builder) {
        http = builder.build();
    }

    /** Estimates the pool's sockets. The minimum keeps the number of small draining pools low too. */
    int sockets() {
        return Math.max(Slots.COUNT, peakExchanges);
    }

    /** Call it only when no exchange is in flight. */
    void close() {
        try {
            HttpClient.class.getMethod("shutdownNow").invoke(http);
        } catch (ReflectiveOperationException e) {
            interruptSelector();
        }
    }

    /**
     * Before Java 21, an {@code HttpClient} has no method to close it, but its selector thread closes the connections when it is
     * interrupted. The thread's name has the number with which {@code toString} ends. If no thread matches, the garbage collector remains.
     */
    private void interruptSelector() {
        String name = http.toString().replaceFirst(".*\\((\\d+)\\)$", "HttpClient-$1-SelectorManager");
        Thread[] threads = new Thread[2 * selectorGroup.activeCount()];
        int count = selectorGroup.enumerate(threads, false);
        Arrays.stream(threads, 0, count).filter(thread -> thread.getName().equals(name)).findAny().ifPresent(Thread::interrupt);
    }
}
