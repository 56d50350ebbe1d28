package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.FileInputStream;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class LimiterTest extends TestService {
    @Test
    void queuedCallsCanBeInterruptedAndClosedAndDoNotBlockAHolder() throws Exception {
        FakeService.Script script = request -> {
            if (request.path().endsWith("/slow/increment")) {
                block();
            }
            return request.path().endsWith("/renew") ? Reply.renewed(600_000) : Reply.grant(600_000);
        };
        try (FakeService service = new FakeService(script)) {
            List<Background<Long>> queued;
            try (LockServiceClient busy = service.client().retryTimeout(LONG).build()) {
                burst(64, busy.counter("slow")::increment);
                eventually(() -> service.callsTo("/increment") == 64);
                queued = burst(2, busy.counter("queued")::increment);

                busy.lock(name).run(Lease::renew);
                queued.get(0).thread().interrupt();
                assertInstanceOf(InterruptedException.class, queued.get(0).failure().getCause());
            }
            assertInstanceOf(ClientClosedException.class, queued.get(1).failure());
            assertEquals(List.of(), service.requestsTo("/queued/increment"));
        }
    }

    @Test
    void withdrawalsAreLimitedDoNotBlockAHolderAndAreDroppedAfter110Seconds() throws Exception {
        CountDownLatch resumed = new CountDownLatch(1);
        FakeService.Script script = request -> {
            if (request.path().endsWith("/paused/acquire")) {
                resumed.await();
            }
            return request.path().endsWith("/renew") ? Reply.renewed(600_000) : Reply.grant(600_000);
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient busy = service.client().retryTimeout(LONG).build()) {
            AtomicLong seconds = new AtomicLong();
            busy.requester.recordClock = () -> TimeUnit.SECONDS.toNanos(seconds.get());
            List<Background<Lease>> calls = burst(80, () -> busy.lock("paused").acquire(LONG));
            eventually(() -> service.callsTo("/acquire") == 80);

            cancel(calls.subList(0, 75));
            eventually(() -> withdrawnCalls(service) >= 64);
            busy.lock(name).run(Lease::renew);
            seconds.set(2);
            cancel(calls.subList(75, 80));
            seconds.set(111);
            resumed.countDown();

            busy.requester.withdrawals.awaitIdle(Clock.FOREVER);
            assertEquals(64 + 5, withdrawnCalls(service));
        }
    }

    @Test
    void queueOutlastsTheRetryTimeoutOnlyWhileTheServiceResponds() throws Exception {
        Limiter limiter = new Limiter();
        Limiter.Sender slow = retryTimeout -> {
            Thread.sleep(1100);
            return Response.ofEndedLease(0);
        };
        for (Background<Response> call : burst(100, () -> limiter.run(0, CloseSignal.NEVER, slow))) {
            call.result().get();
        }

        AtomicInteger sent = new AtomicInteger();
        List<Background<Response>> calls = burst(200, () -> limiter.run(0, CloseSignal.NEVER, retryTimeout -> {
            sent.incrementAndGet();
            slow.send(retryTimeout);
            throw Problem.local(Problem.UNREACHABLE, "Timed out.").toException(null);
        }));

        calls.forEach(call -> assertInstanceOf(UnavailableException.class, call.failure()));
        assertTrue(sent.get() < calls.size(), "Every queued call waited for its own failure.");
    }

    @Test
    @Timeout(value = 6, unit = TimeUnit.MINUTES)
    void burstLeavesFilesForTheApplicationAndKeepsAHeldLock() throws Exception {
        runJava(Burst.class.getName(), name);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void errorSaysThatNoFileIsLeftAndNothingWasSent() throws Exception {
        runJava(NoFiles.class.getName(), name);
    }

    private static void cancel(List<Background<Lease>> calls) {
        calls.forEach(call -> call.thread().interrupt());
        calls.forEach(Background::failure);
    }

    private static long withdrawnCalls(FakeService service) {
        return service.requestsTo("/paused/acquire").stream()
                .filter(request -> request.header("Prefer").contains("wait=0"))
                .map(request -> request.header("Idempotency-Key"))
                .distinct()
                .count();
    }

    private static <T> List<Background<T>> burst(int count, Callable<T> call) {
        CountDownLatch start = new CountDownLatch(1);
        Callable<T> together = () -> {
            start.await();
            return call.call();
        };
        List<Background<T>> calls = Stream.generate(() -> inThread(together)).limit(count).toList();
        start.countDown();
        return calls;
    }

    static final class Burst {
        public static void main(String[] arguments) throws Exception {
            LockServiceClient client = LockServiceClient.builder().retryTimeout(LONG).build();
            DistributedLock lock = client.lock(arguments[0]);
            DistributedQueue<String> queue = client.queue(arguments[0], String.class);
            AtomicInteger next = new AtomicInteger();
            Callable<Void> anyCall = () -> {
                switch (next.incrementAndGet() % 8) {
                    case 0 -> assertTrue(client.lock("java-" + UUID.randomUUID()).tryRun(Lease::check));
                    case 1 -> {
                        queue.enqueue("x");
                        queue.dequeue(1, LONG, LONG).get(0).ack();
                    }
                    case 2 -> lock.get();
                    default -> client.counter(arguments[0]).increment();
                }
                return null;
            };
            lock.run(lease -> {
                for (Background<Void> call : burst(1500, anyCall)) {
                    call.result().get();
                    new FileInputStream("/dev/null").close();
                }
                lease.renew();
            });
        }
    }

    static final class NoFiles {
        public static void main(String[] arguments) throws Exception {
            // Loading a class from a directory needs a file too, so a failing call loads the classes first.
            Counter unreachable = LockServiceClient.builder().urls("http://127.0.0.1:1").retryTimeout(Duration.ZERO).build().counter("a");
            assertThrows(UnavailableException.class, () -> unreachable.remove(null));
            Counter counter = LockServiceClient.builder().retryTimeout(Duration.ofSeconds(6)).build().counter(arguments[0]);
            // Opening files up to the limit is unreliable, because a thread of the JVM may then close one of its own.
            String script = "read line; prlimit --pid $PPID --nofile=3:; echo; read line; prlimit --pid $PPID --nofile=1024:";
            Process limit = new ProcessBuilder("sh", "-c", script).start();
            limit.getOutputStream().write('\n');
            limit.getOutputStream().flush();
            limit.getInputStream().read();

            String message = assertThrows(UnavailableException.class, () -> counter.remove(null)).getMessage();
            assertTrue(message.contains("too many open files, so nothing was sent"), message);

            limit.getOutputStream().close();
            limit.waitFor();
            assertEquals(1, counter.increment());
        }
    }
}
