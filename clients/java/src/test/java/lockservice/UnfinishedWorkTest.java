package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Results that stand for work which would run after the lock has been released. */
class UnfinishedWorkTest extends TestService {
    @Test
    void lockIsHeldUntilTheReturnedFutureIsDone() throws Exception {
        List<Function<CompletableFuture<String>, Object>> shapes =
                List.of(future -> future, CompletableFuture::minimalCompletionStage, List::of);
        for (Function<CompletableFuture<String>, Object> shape : shapes) {
            CompletableFuture<String> future = new CompletableFuture<>();
            Object returned = shape.apply(future);
            Background<Object> caller = startReturning(returned);

            assertTrue(other.lock(name).tryAcquire(Duration.ofMillis(300)).isEmpty());
            future.completeExceptionally(new IllegalStateException());

            assertSame(returned, caller.result().get());
            assertFalse(isLocked());
        }
    }

    @Test
    void interruptCancelsTheFuturesAndLeavesTheLostLeaseToExpire() throws Exception {
        List<CompletableFuture<String>> futures = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        Lease lease = client.lock(name).withTtl(LONG).acquire();
        CountDownLatch lost = new CountDownLatch(1);
        lease.onLost(lost::countDown);
        Object result = List.of(futures.get(0), new CompletableFuture<>().minimalCompletionStage(), futures.get(1));

        Background<Object> caller = inThread(() -> lease.call(held -> {
            Thread.currentThread().interrupt();
            return result;
        }));

        assertInstanceOf(InterruptedException.class, caller.failure());
        lost.await();
        assertTrue(futures.stream().allMatch(CompletableFuture::isCancelled));
        assertFalse(lease.state.needsRenewal());
        assertTrue(isLocked());
        assertFalse(lease.release());
        assertFalse(isLocked());
    }

    @Test
    void interruptAfterTheFutureIsDoneReleasesTheLockAndIsKept() throws Exception {
        CompletableFuture<String> done = CompletableFuture.completedFuture("done");

        assertSame(done, client.lock(name).call(lease -> {
            Thread.currentThread().interrupt();
            return done;
        }));

        assertTrue(Thread.interrupted());
        assertFalse(isLocked());
    }

    @Test
    void closedClientKeepsTheLockUntilTheFutureIsDone() throws Exception {
        CompletableFuture<String> future = new CompletableFuture<>();
        Background<Object> caller = startReturning(future);

        client.close();

        assertTrue(isLocked());
        assertTrue(future.complete("done"));
        assertInstanceOf(ClientClosedException.class, caller.failure());
        assertFalse(isLocked());
    }

    @Test
    void lazyResultInAHandlerEndsTheWorker() throws Exception {
        DistributedQueue<String> queue = client.queue(name, String.class);
        queue.enqueue("x");

        BackgroundTask worker = queue.worker(message -> client.lock(name).call(lease -> Stream.of(1))).start();

        assertThrows(IllegalArgumentException.class, worker::join);
        assertEquals(1, queue.get().ready() + queue.get().delayed());
    }

    @Test
    void lossEndsTheWaitForAFuture() throws Exception {
        Background<Object> caller = startReturning(new CompletableFuture<>());

        other.lock(name).forceReleaseAll("test");

        assertInstanceOf(LeaseLostException.class, caller.failure());
    }

    @Test
    void lazyResultIsRejectedAndTheLockIsReleased() throws Exception {
        Flow.Publisher<String> publisher = subscriber -> {};
        for (Object lazy : List.of(Stream.of(1), IntStream.of(1), Stream.of(1).map(one -> one).iterator(), publisher)) {
            assertThrows(IllegalArgumentException.class, () -> client.lock(name).call(lease -> lazy));
            assertFalse(isLocked());
        }
        assertEquals(List.of(1), client.lock(name).call(lease -> List.of(1)));
    }

    private Background<Object> startReturning(Object result) throws InterruptedException {
        CountDownLatch started = new CountDownLatch(1);
        Background<Object> caller = inThread(() -> client.lock(name).call(lease -> {
            started.countDown();
            return result;
        }));
        started.await();
        return caller;
    }
}
