package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;

/** The rules for waits that the conformance suite cannot check. {@link VirtualThreadsTest} repeats them with virtual threads. */
class WaitsTest extends TestService {
    <T> Background<T> inCaller(Callable<T> call) {
        return inThread(call);
    }

    @Test
    void grantToACancelledTryIsReleased() throws Exception {
        CountDownLatch cancelled = new CountDownLatch(1);
        FakeService.Script script = request -> {
            if (request.path().endsWith("/take")) {
                block();
            }
            cancelled.await();
            return Reply.grant(600_000);
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().build()) {
            for (int i = 0; i < 64; i++) {
                inThread(() -> caller.rateLimit(name, 1, LONG).take(1, LONG));
            }
            eventually(() -> service.callsTo("/take") == 64);
            Background<Lease> trying = inCaller(() -> caller.lock(name).acquire());
            eventually(() -> service.callsTo("/acquire") == 1);
            assertTrue(service.requestsTo("/acquire").get(0).header("Prefer").contains("wait=0"));

            trying.thread().interrupt();
            assertInstanceOf(InterruptedException.class, trying.failure());
            cancelled.countDown();

            eventually(() -> !service.requestsTo("/release").isEmpty());
            assertEquals(1, service.callsTo("/acquire"));
        }
    }

    @Test
    void leaseOfAQueuedCallCountsFromWhenItWasSent() throws Exception {
        FakeService.Script script = request -> {
            if (request.body().has("waitMs")) {
                if (!request.header("Prefer").contains("wait=0")) {
                    block();
                }
                return Reply.problem(409, "lock-held");
            }
            return Reply.grant(LONG.toMillis());
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().build()) {
            for (int i = 0; i < 128; i++) {
                inThread(() -> caller.lock(name).acquire());
            }
            eventually(() -> service.callsTo("/acquire") == 128);
            Duration wait = Duration.ofMillis(300);
            long earliestSend = Clock.now() + wait.toNanos();

            Lease lease = inCaller(() -> caller.lock(name).acquire(wait)).result().get();

            assertTrue(lease.remaining().toNanos() + Clock.now() >= earliestSend + LONG.toNanos());
        }
    }

    @Test
    void cancellationsThatRaceWithAdmissionLeakNoSlot() throws Exception {
        raceCancellations(new Slots()::enter, 64);
    }

    @Test
    void cancellationsThatRaceWithAdmissionLeakNoOpenWait() throws Exception {
        WaitQueues queues = new WaitQueues();

        raceCancellations(call -> queues.enter(name, call), 128);

        assertFalse(queues.hasOpenWait(name));
    }

    /** A queue that scans for each removal would outlast the test's timeout. */
    @Test
    void queuedCallsLeaveInAnyOrderWithoutAScan() throws Exception {
        WaitQueues queues = new WaitQueues();
        List<Turn<Integer>> turns = new ArrayList<>(Stream.generate(() -> queues.enter(name, () -> 1)).limit(300_000).toList());
        Collections.reverse(turns);

        assertEquals(128, countAdmitted(turns));
    }

    @Test
    void exceptionShowsTheStackOfTheCaller() throws Exception {
        Throwable failure = inCaller(() -> assertThrows(NotFoundException.class, client.counter(name)::get)).result().get();

        assertTrue(Stream.of(failure.getStackTrace()).anyMatch(frame -> frame.getClassName().equals(WaitsTest.class.getName())));
    }

    private void raceCancellations(Function<Threads.Blocking<Integer>, Turn<Integer>> queue, int capacity) throws Exception {
        AtomicInteger completed = new AtomicInteger();
        Threads.Blocking<Integer> call = () -> {
            Thread.sleep(2);
            completed.incrementAndGet();
            return 1;
        };
        CountDownLatch start = new CountDownLatch(1);
        CountDownLatch started = new CountDownLatch(3 * capacity);
        Callable<Integer> repeat = () -> {
            start.await();
            started.countDown();
            int results = 0;
            for (int i = 0; i < 30; i++) {
                try {
                    results += queue.apply(call).await(Clock.now() + i * 200_000L, CloseSignal.NEVER).orElse(0);
                } catch (InterruptedException e) {
                    // The next call continues the race.
                }
            }
            return results;
        };
        List<Background<Integer>> callers = Stream.generate(() -> inCaller(repeat)).limit(3L * capacity).toList();
        start.countDown();
        started.await();
        int returned = 0;
        for (Background<Integer> caller : callers) {
            while (!caller.result().isDone()) {
                callers.forEach(any -> any.thread().interrupt());
                Thread.sleep(5);
            }
            returned += caller.result().get();
        }

        assertEquals(completed.get(), returned, "A result was discarded.");
        List<Turn<Integer>> turns = new ArrayList<>(Stream.generate(() -> queue.apply(() -> 1)).limit(capacity + 1).toList());
        Collections.reverse(turns);
        assertEquals(capacity, countAdmitted(turns));
    }

    private static int countAdmitted(List<Turn<Integer>> lastFirst) throws InterruptedException {
        int admitted = 0;
        for (Turn<Integer> turn : lastFirst) {
            admitted += turn.await(0, CloseSignal.NEVER).orElse(0);
        }
        return admitted;
    }
}
