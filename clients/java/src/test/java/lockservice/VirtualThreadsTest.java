package lockservice;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

@EnabledIf("hasVirtualThreads")
class VirtualThreadsTest extends WaitsTest {
    static boolean hasVirtualThreads() {
        return Runtime.version().feature() >= 21;
    }

    @Override
    <T> Background<T> inCaller(Callable<T> call) {
        return inVirtualThread(call);
    }

    @Test
    void pinnedCallerBehindOtherVirtualThreadsDoesNotDeadlockInAnyQueue() throws Exception {
        runJava("-Djdk.virtualThreadScheduler.parallelism=1", "-Djdk.virtualThreadScheduler.maxPoolSize=1", Pinned.class.getName());
    }

    private static <T> Background<T> inVirtualThread(Callable<T> call) {
        FutureTask<T> result = new FutureTask<>(call);
        try {
            return new Background<>((Thread) Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, result), result);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    static final class Pinned {
        interface Operation {
            Object run(LockServiceClient client) throws InterruptedException;
        }

        public static void main(String[] arguments) throws Exception {
            // Ordinary calls, open waits, first tries, and the tries of calls whose wait has ended.
            pinBehindAFullQueue(0, 64, client -> client.counter("a").increment());
            pinBehindAFullQueue(0, 128, client -> client.rateLimit("a", 1, LONG).take(1, LONG));
            pinBehindAFullQueue(64, 64, client -> client.rateLimit(UUID.randomUUID().toString(), 1, LONG).take(1, LONG));
            pinBehindAFullQueue(128, 64, client -> client.rateLimit("busy", 1, LONG).take(1, Duration.ofMillis(1)));
            renewWhileTheCallerCannotRun();
        }

        private static void renewWhileTheCallerCannotRun() throws Exception {
            CountDownLatch pinned = new CountDownLatch(1);
            FakeService.Script script = request -> {
                pinned.await();
                return request.path().endsWith("/renew") ? Reply.renewed(15_000) : Reply.grant(15_000);
            };
            try (FakeService service = new FakeService(script);
                    LockServiceClient client = service.client().build()) {
                Background<Lease> caller = inVirtualThread(() -> client.lock("a").acquire());
                eventually(() -> caller.thread().getState() == Thread.State.WAITING && service.callsTo("/acquire") == 1);

                inVirtualThread(() -> {
                    synchronized (pinned) {
                        pinned.countDown();
                        eventually(() -> !service.requestsTo("/renew").isEmpty());
                        return null;
                    }
                });

                caller.result().get().check();
            }
        }

        /** The service responds only when a caller at the end of the queue has pinned the only carrier thread. */
        private static void pinBehindAFullQueue(int busyWaits, int capacity, Operation operation) throws Exception {
            CountDownLatch pinned = new CountDownLatch(1);
            FakeService.Script script = request -> {
                if (request.body().path("cost").asInt() == 2) {
                    block();
                }
                pinned.await();
                return Reply.ok("{'value':1}");
            };
            try (FakeService service = new FakeService(script);
                    LockServiceClient client = service.client().retryTimeout(LONG).build()) {
                for (int i = 0; i < busyWaits; i++) {
                    inThread(() -> client.rateLimit("busy", 1, LONG).take(2, LONG));
                }
                eventually(() -> service.callsTo("") == busyWaits);
                List<Background<Object>> callers = new ArrayList<>();
                Stream.generate(() -> inVirtualThread(() -> operation.run(client))).limit(150).forEach(callers::add);
                eventually(() -> service.callsTo("") >= busyWaits + capacity);

                callers.add(inVirtualThread(() -> {
                    synchronized (pinned) {
                        pinned.countDown();
                        return operation.run(client);
                    }
                }));

                for (Background<Object> caller : callers) {
                    caller.result().get();
                }
            }
        }
    }
}
