package lockservice;

import static java.util.concurrent.TimeUnit.MINUTES;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import org.jetbrains.annotations.Nullable;

/**
 * The {@link ConnectionPool} for one set of TLS settings, which is replaced after a silent or broken exchange. Thread-safe.
 *
 * <p>Two faults would otherwise last. Behind a TCP load balancer, the pooled connections may all lead to the same frozen instance, and an
 * {@code HttpClient} cannot drop them. And an {@code OutOfMemoryError} ends its selector thread, after which no request completes.
 *
 * <p>A replaced pool is <i>draining</i>: its exchanges continue, and the last one closes it. A wait or an event stream can thus keep the
 * pool's idle sockets open until they time out. So that repeated failures cannot use up the process's files, a pool is replaced only once a
 * minute while the draining pools may have many sockets.
 */
final class Connections {
    /** Includes the TLS handshake. Without TLS, {@link ConnectTimer} normally gives up sooner. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(4);

    private static final long REPLACEMENT_INTERVAL = MINUTES.toNanos(1);
    private static final int MAX_DRAINING_SOCKETS = 128;

    /** A stale connection that breaks costs one quick retry, but a silent one costs 8 s. */
    private static final int MAX_DRAINING_SOCKETS_AFTER_SILENCE = 384;

    private final HostAddresses addresses = new HostAddresses();
    private final HttpClient.Builder builder = HttpClient.newBuilder()
            // With HTTP/2 all calls would share one connection, so a retry would go to the same dead host.
            .version(HttpClient.Version.HTTP_1_1)
            // A redirect could leak the token.
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(CONNECT_TIMEOUT)
            .proxy(addresses)
            .executor(Threads.HTTP_EVENTS);

    private @Nullable ConnectionPool current;
    private long keptUntil;
    private int drainingSockets;
    private boolean isClosed;

    /** The pool and the address that one exchange uses. */
    final class Route {
        private final String baseUrl;
        private volatile @Nullable ConnectionPool pool;
        private volatile HostAddresses.Choice address;

        private Route(String baseUrl) {
            this.baseUrl = baseUrl;
            address = addresses.resolve(URI.create(baseUrl));
        }

        void send(HttpRequest request, BodyHandler<Void> handler) throws IOException, InterruptedException {
            pool = beginExchange();
            try {
                sendToAnyAddress(request, head -> {
                    pool.respondedUrls.add(baseUrl);
                    return handler.apply(head);
                });
            } finally {
                endExchange(pool);
            }
        }

        void failed(Throwable cause) {
            address.leave().run();
            if (pool != null && !isConnectFailure(cause)) {
                replace(pool, baseUrl, cause instanceof HttpTimeoutException ? MAX_DRAINING_SOCKETS_AFTER_SILENCE : MAX_DRAINING_SOCKETS);
            }
        }

        private void sendToAnyAddress(HttpRequest request, BodyHandler<Void> handler) throws IOException, InterruptedException {
            for (int tried = 1; ; tried++) {
                try {
                    pool.http.send(request, handler);
                    return;
                } catch (IOException e) {
                    if (tried >= address.count() || !isConnectFailure(e) || Exchange.isOutOfFiles(e)) {
                        throw e;
                    }
                    address.leave().run();
                    address = addresses.resolve(request.uri());
                }
            }
        }
    }

    Connections(@Nullable SSLContext sslContext) {
        if (sslContext != null) {
            builder.sslContext(sslContext);
        }
        current = new ConnectionPool(builder);
    }

    static boolean isConnectFailure(@Nullable Throwable failure) {
        return failure instanceof ConnectException || failure instanceof HttpConnectTimeoutException;
    }

    /** May block while the host name is resolved. */
    Route routeTo(String baseUrl) {
        return new Route(baseUrl);
    }

    /** From now on, closes the connections whenever no exchange is in flight. Late releases can still be sent. */
    synchronized void close() {
        isClosed = true;
        if (current != null && current.exchanges == 0) {
            drainCurrent();
        }
    }

    private synchronized ConnectionPool beginExchange() {
        if (current == null) {
            current = new ConnectionPool(builder);
            keptUntil = Clock.now() + REPLACEMENT_INTERVAL;
        }
        current.exchanges++;
        current.sockets = Math.max(current.sockets, current.exchanges);
        return current;
    }

    private synchronized void endExchange(ConnectionPool pool) {
        pool.exchanges--;
        if (pool != current) {
            closeIfDrained(pool);
        } else if (isClosed) {
            close();
        }
    }

    private synchronized void replace(ConnectionPool pool, String failedUrl, int maxDrainingSockets) {
        boolean isUrgent = pool.respondedUrls.contains(failedUrl) && drainingSockets < maxDrainingSockets;
        if (pool == current && (isUrgent || Clock.now() >= keptUntil)) {
            drainCurrent();
        }
    }

    private void drainCurrent() {
        ConnectionPool pool = current;
        current = null;
        drainingSockets += pool.sockets;
        closeIfDrained(pool);
    }

    private void closeIfDrained(ConnectionPool pool) {
        if (pool.exchanges == 0) {
            drainingSockets -= pool.sockets;
            pool.close();
        }
    }
}
