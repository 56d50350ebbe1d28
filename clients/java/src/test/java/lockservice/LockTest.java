package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class LockTest extends TestService {
    @Test
    void heldLockRejectsOthersUntilItIsReleased() throws Exception {
        Lease first = client.lock(name).withMetadata(Map.of("build", "42")).acquire();

        assertTrue(other.lock(name).tryAcquire().isEmpty());
        LockHeldException held = assertThrows(LockHeldException.class, () -> other.lock(name).acquire(Duration.ofMillis(50)));
        assertEquals("ann", held.details().at("/holders/0/owner").asText());
        assertEquals(Map.of("build", "42"), other.lock(name).get().holders().get(0).metadata());
        assertTrue(other.lock(name).verify(first.fencingToken()));
        // The random part of a lease id is a leak even without the rest.
        assertFalse(first.toString().contains(first.id().substring(1, 17)));

        first.close();
        assertTrue(other.lock(name).acquire().fencingToken() > first.fencingToken());
    }

    @Test
    void onlyAnAcquireWithoutAWaitWarnsAndEachClientWarnsOnce() throws Exception {
        other.lock(name).acquire(LONG);
        other.semaphore(name).withLimit(1).acquire(LONG);
        client.waitWarnings.delay = 0;
        other.waitWarnings.delay = 0;
        try (Warnings warnings = new Warnings(name + "' after")) {
            inThread(() -> other.lock(name).acquire(ChronoUnit.FOREVER.getDuration()));
            for (int i = 0; i < 2; i++) {
                inThread(() -> assertThrows(ClientClosedException.class, client.lock(name).asLock()::lockInterruptibly));
            }
            awaitWaiters(3);
            inThread(() -> other.semaphore(name).withLimit(1).acquire());

            eventually(() -> warnings.messages.size() >= 2);
            String text = "Still waiting for %s '" + name + "' after 10 s. Pass a wait to set a limit.";
            assertEquals(List.of(text.formatted("lock"), text.formatted("semaphore")), warnings.messages);
        }
    }

    @Test
    void interruptedWaiterLeavesTheQueue() throws Exception {
        other.lock(name).acquire();
        Background<Lease> waiter = inThread(() -> client.lock(name).acquire());
        awaitWaiters(1);

        waiter.thread().interrupt();

        assertInstanceOf(InterruptedException.class, waiter.failure());
        assertTrue(client.requester.withdrawals.awaitIdle(Clock.FOREVER));
        assertEquals(0, other.lock(name).get().queueLength());
    }

    @Test
    void grantsThatRaceWithCancellationAreReleased() throws Exception {
        for (int round = 0; round < 20; round++) {
            Lease holder = other.lock(name).acquire();
            awaitWaiters(0);
            Future<Long> waiter = inThread(() -> client.lock(name).withTtl(LONG).call(Lease::fencingToken)).result();
            awaitWaiters(1);

            Background<Boolean> release = inThread(holder::release);
            Thread.sleep(round);
            waiter.cancel(true);
            assertTrue(release.result().get());
        }
        assertTrue(other.lock(name).acquire().isHeld());
    }

    @Test
    void leaseIsReleasedWhenTheWorkOfACancelledFutureReturns() throws Exception {
        Semaphore proceed = new Semaphore(0);
        Background<String> task = inThread(() -> client.lock(name).withTtl(LONG).call(lease -> {
            proceed.acquireUninterruptibly();
            return "too late";
        }));
        eventually(proceed::hasQueuedThreads);

        assertTrue(task.result().cancel(true));
        assertTrue(isLocked());
        proceed.release();
        task.thread().join();

        assertFalse(isLocked());
    }

    @Test
    void forceReleaseInterruptsTheWorkAndReportsItsExceptionAsTheCause() {
        LeaseLostException lost = assertThrows(LeaseLostException.class, () -> client.lock(name).withTtl(LONG).run(lease -> {
            inThread(Executors.callable(() -> other.lock(name).forceReleaseAll("test")));
            block();
        }));

        assertInstanceOf(InterruptedException.class, lost.getCause());
    }

    @Test
    void workThatReturnsNormallyAfterALossFailsAndLeavesNoInterrupt() {
        assertThrows(LeaseLostException.class, () -> client.lock(name).run(lease -> {
            inThread(Executors.callable(() -> other.lock(name).forceReleaseAll(null)));
            while (!Thread.currentThread().isInterrupted()) {
                Thread.yield();
            }
        }));

        assertFalse(Thread.interrupted());
    }

    @Test
    void exceptionOfTheWorkPassesThroughAndTheLockIsReleased() {
        IOException failure = new IOException();

        assertSame(failure, assertThrows(IOException.class, () -> client.lock(name).run(lease -> {
            throw failure;
        })));
        assertFalse(isLocked());
    }

    @Test
    void closingARevokedLeaseThrowsOnce() throws Exception {
        Lease lease = client.lock(name).acquire();
        other.lock(name).forceReleaseAll(null);

        assertThrows(LeaseLostException.class, lease::close);
        lease.close();
    }

    @Test
    void releaseWorksInAnInterruptedThread() throws Exception {
        Lease lease = client.lock(name).withTtl(LONG).acquire();

        Thread.currentThread().interrupt();
        assertTrue(lease.release());

        assertTrue(Thread.interrupted());
        assertFalse(isLocked());
    }

    @Test
    void closingTheClientEndsWaitsAndWithdrawsThem() throws Exception {
        other.lock(name).acquire();
        Background<Lease> waiter = inThread(() -> client.lock(name).acquire());
        awaitWaiters(1);

        client.close();

        assertInstanceOf(ClientClosedException.class, waiter.failure());
        assertEquals(0, other.lock(name).get().queueLength());
        assertThrows(ClientClosedException.class, () -> client.counter(name).increment());
    }

    @Test
    void closingTheClientKeepsTheLockUntilTheInterruptedWorkHasReturned() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        Semaphore clientIsClosed = new Semaphore(0);
        Background<Boolean> work = inThread(() -> client.lock(name).withTtl(LONG).tryRun(lease -> {
            started.countDown();
            clientIsClosed.acquireUninterruptibly();
        }));
        started.await();

        client.close();
        assertTrue(isLocked());
        clientIsClosed.release();

        assertInstanceOf(ClientClosedException.class, work.failure());
        assertFalse(isLocked());
    }

    @Test
    void closingTheClientKeepsAFencedLockUntilItIsUnlocked() {
        FencedLock lock = client.lock(name).withTtl(LONG).asLock();
        lock.lock();

        client.close();
        assertTrue(isLocked());

        assertThrows(ClientClosedException.class, lock::unlock);
        assertFalse(isLocked());
    }

    @Test
    void listShowsTheModeOfAHeldLock() throws Exception {
        client.lock(name).withMode(LockMode.SHARED).acquire();

        assertEquals(LockMode.SHARED, client.locks(name).get(0).mode());
    }
}
