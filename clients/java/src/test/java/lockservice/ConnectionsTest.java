package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ConnectionsTest extends TestService {
    private static final Reply ONE = Reply.ok("{'value':1}");

    @TempDir
    Path directory;

    @Test
    void twoAddressesThatDropConnectsAreSkippedWithinARetryTimeoutOfFiveSeconds() throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 locks.test\n127.0.0.3 locks.test\n127.0.0.1 locks.test\n");
        List<AutoCloseable> sockets = new ArrayList<>();
        try (FakeService service = new FakeService(request -> ONE)) {
            int port = URI.create(service.url()).getPort();
            dropConnects("127.0.0.2", port, sockets);
            dropConnects("127.0.0.3", port, sockets);

            runJava("-Djdk.net.hosts.file=" + hosts, FirstCall.class.getName(), "http://locks.test:" + port, "5");
        } finally {
            for (AutoCloseable socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void firstRenewalSkipsTheAddressAtWhichACallHasFailed() throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 locks.test\n127.0.0.1 locks.test\n");
        try (FakeService service = new FakeService(request -> ONE)) {
            int port = URI.create(service.url()).getPort();
            try (ServerSocket broken = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"))) {
                inThread(() -> {
                    while (true) {
                        broken.accept().close();
                    }
                });

                runJava("-Djdk.net.hosts.file=" + hosts, FirstRenewal.class.getName(), "http://locks.test:" + port);
            }
        }
    }

    @Test
    void slowLookupDoesNotCountTowardsTheConnectTimeout() throws Exception {
        // Without a cache, the JVM reads this pipe for every lookup.
        Path hosts = directory.resolve("hosts");
        assertEquals(0, new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor());
        Background<Void> resolver = inThread(() -> {
            while (true) {
                Thread.sleep(1800);
                try (Writer pipe = Files.newBufferedWriter(hosts)) {
                    pipe.write("127.0.0.1 locks.test\n");
                }
            }
        });
        try (FakeService service = new FakeService(request -> ONE)) {
            String url = service.url().replace("127.0.0.1", "locks.test");

            runJava("-Djdk.net.hosts.file=" + hosts, "-Dsun.net.inetaddr.ttl=0", FirstCall.class.getName(), url, "30");
        } finally {
            resolver.thread().interrupt();
        }
    }

    @Test
    void busyClientDoesNotGiveUpAConnectAfterOneAndAHalfSeconds() throws Exception {
        Semaphore unblock = new Semaphore(0);
        int blockers = Threads.HTTP_EVENTS.getMaximumPoolSize() + 1;
        Thread sender = inThread(new CompletableFuture<>()::get).thread();
        try {
            for (int i = 0; i < blockers; i++) {
                Threads.HTTP_EVENTS.execute(unblock::acquireUninterruptibly);
            }
            ConnectTimer timer = new ConnectTimer();
            for (int tick = 0; tick < 18; tick++) {
                Thread.sleep(100);
                assertFalse(timer.advance(sender));
            }
        } finally {
            unblock.release(blockers);
            sender.interrupt();
        }
    }

    @Test
    void brokenConnectionsLeaveFewFilesOpenAndClosingLeavesNone() throws Exception {
        // This collector never runs, so it cannot close an abandoned HttpClient.
        runJava("-XX:+UnlockExperimentalVMOptions", "-XX:+UseEpsilonGC", "-Xmx1g", BrokenConnections.class.getName());
    }

    /** A listener whose backlog is full drops SYNs, as a dead host does. */
    private static void dropConnects(String address, int port, List<AutoCloseable> sockets) throws IOException {
        ServerSocket listener = new ServerSocket(port, 1, InetAddress.getByName(address));
        sockets.add(listener);
        assertThrows(SocketTimeoutException.class, () -> {
            while (true) {
                Socket socket = new Socket();
                sockets.add(socket);
                socket.connect(listener.getLocalSocketAddress(), 200);
            }
        });
    }

    /** Succeeds if the first call of any of several clients does, because a stalled machine can make one call time out. */
    static final class FirstCall {
        public static void main(String[] arguments) {
            Duration timeout = Duration.ofSeconds(Long.parseLong(arguments[1]));
            for (int i = 0; i < 5; i++) {
                try {
                    LockServiceClient.builder().urls(arguments[0]).owner("ann").retryTimeout(timeout).build().counter("a").get();
                    return;
                } catch (UnavailableException e) {
                    e.printStackTrace();
                }
            }
            System.exit(1);
        }
    }

    static final class FirstRenewal {
        public static void main(String[] arguments) throws InterruptedException {
            LockServiceClient client = LockServiceClient.builder().urls(arguments[0]).owner("ann").build();
            client.counter("a").increment();
            RenewalPoolTest.renew(client);
        }
    }

    static final class BrokenConnections {
        private static final int IDLE_CONNECTIONS = 8;

        public static void main(String[] arguments) throws Exception {
            AtomicBoolean breaksNext = new AtomicBoolean();
            AtomicReference<CountDownLatch> together = new AtomicReference<>();
            FakeService.Script script = request -> {
                if (request.path().endsWith("/take")) {
                    request.sendHeartbeats();
                }
                together.get().countDown();
                together.get().await();
                return breaksNext.getAndSet(false) ? FakeService.LOST : ONE;
            };
            try (FakeService service = new FakeService(script)) {
                // The JVM keeps a socket of its own from when it first uses a channel.
                SocketChannel.open().close();
                long before = openSockets();
                try (LockServiceClient client = service.client().retryTimeout(LONG).build()) {
                    Counter counter = client.counter("a");
                    for (int round = 1; round <= 24; round++) {
                        if (round > 12) {
                            // An open wait keeps its pool from being closed.
                            int waits = round - 12;
                            inThread(() -> client.rateLimit("a", 1, LONG).take(1, LONG));
                            eventually(() -> service.callsTo("/take") == waits);
                        }
                        together.set(new CountDownLatch(IDLE_CONNECTIONS));
                        for (Background<Long> call : Stream.generate(() -> inThread(counter::increment)).limit(IDLE_CONNECTIONS).toList()) {
                            call.result().get();
                        }
                        breaksNext.set(true);
                        counter.increment();
                    }
                    // Both ends of each connection are in this process.
                    long connections = (openSockets() - before) / 2;
                    assertTrue(connections <= 12 + 7 * IDLE_CONNECTIONS, connections + " connections are open.");
                }
                eventually(() -> openSockets() <= before);
            }
        }

        private static long openSockets() {
            return Stream.of(new File("/proc/self/fd").listFiles()).filter(BrokenConnections::isSocket).count();
        }

        private static boolean isSocket(File descriptor) {
            try {
                return Files.readSymbolicLink(descriptor.toPath()).toString().startsWith("socket:");
            } catch (IOException e) {
                // It was closed meanwhile.
                return false;
            }
        }
    }
}
