package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The failover rules that the conformance suite cannot check from outside the client's process. */
class FailoverTest extends TestService {
    @Test
    void longWaitIsResentToTheSameInstanceWithTheSameKey() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        FakeService.Script script = request -> {
            if (attempts.incrementAndGet() == 1) {
                request.sendHeartbeats();
            }
            return Reply.grant(LONG.toMillis());
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient waiter = service.client().urls(service.url() + "/a", service.url() + "/b").build()) {
            waiter.requester.resendInterval = MILLISECONDS.toNanos(500);
            waiter.lock(name).acquire();

            List<FakeService.Received> sent = service.requestsTo("/acquire");
            assertEquals(sent.get(0).path(), sent.get(1).path());
            assertEquals(sent.get(0).header("Idempotency-Key"), sent.get(1).header("Idempotency-Key"));
        }
    }

    @Test
    void resendThatOvertakesTheEndOfItsPreviousAttemptLogsNothing() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        Reply inProgress = Reply.problem(409, Problem.IN_PROGRESS);
        try (FakeService service = new FakeService(request -> attempts.incrementAndGet() == 1 ? inProgress : Reply.grant(600_000));
                LockServiceClient waiter = service.client().build();
                Warnings warnings = new Warnings(name)) {
            waiter.lock(name).acquire();

            assertEquals(List.of(), warnings.messages);
        }
    }

    @Test
    void everyKindOfDeadlineStartsAProbeInADaemonThreadThatEndsWithTheClient() throws Exception {
        assertStartsProbe(counter -> inThread(counter::increment), call -> call.thread().interrupt());
        assertStartsProbe(counter -> inThread(counter::get).result(), call -> call.cancel(true));
        assertStartsProbe(counter -> inThread(() -> counter.awaitAtLeast(1, LONG)).result(), call -> call.cancel(true));
    }

    @Test
    void urlsCanBeACommaSeparatedList() {
        Instances instances = new Instances(List.of("http://a:1, http://b:2/ ,"));

        instances.fail("http://a:1");

        assertEquals("http://b:2", instances.select("/v1/status", true));
    }

    @Test
    void incrementIsRetriedOnlyWithin110SecondsOfItsFirstUnknownOutcome() throws Exception {
        Consumer<LockServiceClient> increment = caller -> caller.counter(name).increment();

        runInFakeTime(increment, new Attempt(109, FakeService.LOST));
        runInFakeTime(increment, new Attempt(600, Reply.problem(503, "store-unavailable")), new Attempt(60, FakeService.LOST));
        assertThrows(OutcomeUnknownException.class, () -> runInFakeTime(increment, new Attempt(111, FakeService.LOST)));
        assertThrows(
                OutcomeUnknownException.class,
                () -> runInFakeTime(increment, new Attempt(60, FakeService.LOST), new Attempt(60, FakeService.LOST)));
    }

    @Test
    void heartbeatsDoNotExtendTheLimitOfAWaitingWrite() {
        Duration wait = Duration.ofSeconds(100);
        Consumer<LockServiceClient> take = caller -> Requester.unchecked(() -> caller.rateLimit(name, 1, LONG).take(1, wait));
        Attempt heartbeats = new Attempt(60, new Reply(202, "\n"));

        assertThrows(OutcomeUnknownException.class, () -> runInFakeTime(take, heartbeats, new Attempt(60, FakeService.LOST)));
    }

    @Test
    void requestForALeaseIsRetriedBeyond110Seconds() throws Exception {
        runInFakeTime(caller -> caller.lock(name).tryAcquire().orElseThrow(), new Attempt(600, FakeService.LOST));
    }

    @Test
    void errorPageOfAProxyIsRetriedAndReportedWithItsUrlAndStatus() throws Exception {
        Consumer<LockServiceClient> increment = caller -> caller.counter(name).increment();
        Attempt page = new Attempt(60, new Reply(404, "404 page not found"));

        runInFakeTime(increment, page);
        String message = assertThrows(OutcomeUnknownException.class, () -> runInFakeTime(increment, page, page)).getMessage();

        assertTrue(message.matches(".* The 404 response from http://127.0.0.1:\\d+ did not come from LockService.*"), message);
    }

    @Test
    void timeoutNearTheDeadlineDoesNotHideTheErrorOfTheService() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        FakeService.Script script = request -> {
            if (attempts.incrementAndGet() > 1) {
                block();
            }
            return Reply.problem(503, "store-unavailable");
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().retryTimeout(Duration.ofSeconds(7)).build()) {
            assertEquals("store-unavailable", assertThrows(UnavailableException.class, caller.counter(name)::get).code());
        }
    }

    @Test
    void manyWaitsBlockNeitherTheRenewalNorTheReleaseOfAHolder() throws Exception {
        DistributedLock lock = client.lock(name).withTtl(LONG);
        Lease lease = lock.acquire();
        List<Future<Boolean>> waiters = Stream.generate(() -> inThread(() -> lock.acquire().release()).result()).limit(120).toList();
        awaitWaiters(120);

        lease.renew();
        lease.close();

        for (Future<Boolean> waiter : waiters) {
            assertTrue(waiter.get());
        }
    }

    @Test
    void secondAddressOfAHostNameIsUsedIfTheFirstRefuses(@TempDir Path directory) throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 localhost\n127.0.0.1 localhost\n");
        String url = "http://localhost:" + URI.create(System.getenv().getOrDefault("LOCKSERVICE_URL", "http://localhost:8080")).getPort();

        runJava("-Djdk.net.hosts.file=" + hosts, Increment.class.getName(), url, name + "/a b");

        assertEquals(1, client.counter(name + "/a b").get().value());
    }

    @Test
    void afterAFullHeapLostWorkIsInterruptedAndTheClientWorksAgain() throws Exception {
        runJava("-Xmx24m", "-XX:+UseSerialGC", FullHeap.class.getName(), name);
    }

    private <T> void assertStartsProbe(Function<Counter, T> start, Consumer<T> giveUp) throws Exception {
        FakeService.Script frozen = request -> {
            block();
            return FakeService.LOST;
        };
        try (FakeService service = new FakeService(frozen)) {
            try (LockServiceClient caller = service.client().urls(service.url() + "/a", service.url() + "/b").build()) {
                T call = start.apply(caller.counter(name));
                eventually(() -> !service.requests.isEmpty());

                giveUp.accept(call);

                eventually(() -> !service.requestsTo("/readyz").isEmpty());
                assertEquals(List.of(true), probeThreads().map(Thread::isDaemon).toList());
            }
            eventually(() -> probeThreads().count() == 0);
        }
    }

    private static Stream<Thread> probeThreads() {
        return Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().equals("lockservice-probe"));
    }

    /** Runs a call against a script, while idempotency records age in fake time. Attempts beyond the script succeed. */
    private void runInFakeTime(Consumer<LockServiceClient> call, Attempt... attempts) throws Exception {
        Queue<Attempt> remaining = new ConcurrentLinkedQueue<>(List.of(attempts));
        AtomicLong elapsed = new AtomicLong();
        FakeService.Script script = request -> {
            Attempt next = remaining.poll();
            if (next == null) {
                return Reply.ok("{'value':1,'leaseId':'a','ttlMs':600000}");
            }
            elapsed.addAndGet(SECONDS.toNanos(next.seconds()));
            request.exchange().getResponseHeaders().set("Preference-Applied", "heartbeat");
            return next.reply();
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().retryTimeout(LONG).build()) {
            caller.requester.recordClock = elapsed::get;
            call.accept(caller);
        }
    }

    /** An attempt that takes the given fake time. */
    private record Attempt(long seconds, Reply reply) {}

    static final class Increment {
        public static void main(String[] arguments) {
            LockServiceClient.builder().urls(arguments[0]).build().counter(arguments[1]).increment();
        }
    }

    static final class FullHeap {
        private static volatile Object ballast;

        public static void main(String[] arguments) throws Exception {
            LockServiceClient client = LockServiceClient.builder().retryTimeout(LONG).build();
            DistributedLock lock = client.lock(arguments[0]);

            // A class whose initialization runs out of memory stays unusable, so use the event stream's classes beforehand.
            CountDownLatch watching = new CountDownLatch(1);
            BackgroundTask watch = lock.watch(event -> watching.countDown());
            watching.await();

            assertThrows(LeaseLostException.class, () -> lock.withTtl(Duration.ofSeconds(5)).withoutAutoRenewal().run(lease -> {
                fillHeapForTwoSeconds();
                block();
            }));

            lock.acquire().renew();
            assertTrue(watch.isRunning());
        }

        private static void fillHeapForTwoSeconds() {
            long end = System.nanoTime() + 2_000_000_000L;
            for (int size = 1 << 16; System.nanoTime() < end; ) {
                try {
                    Object[] link = new Object[size];
                    link[0] = ballast;
                    ballast = link;
                } catch (OutOfMemoryError e) {
                    size = size / 16 + 1;
                }
            }
            ballast = null;
        }
    }
}
