package lockservice;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;

class RenewalTest extends TestService {
    @Test
    void leaseIsRenewedAndItsLossReportedWhileTheCommonPoolIsBlocked() throws Exception {
        Semaphore unblock = new Semaphore(0);
        int blockers = ForkJoinPool.getCommonPoolParallelism() + 100;
        for (int i = 0; i < blockers; i++) {
            ForkJoinPool.commonPool().execute(unblock::acquireUninterruptibly);
        }
        AtomicInteger renewals = new AtomicInteger();
        FakeService.Script script = request -> {
            if (request.path().endsWith("/acquire")) {
                return Reply.grant(12_000);
            }
            return renewals.incrementAndGet() <= 2 ? Reply.renewed(12_000) : Reply.problem(503, "store-unavailable");
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient holder = service.client().build()) {
            CountDownLatch lost = new CountDownLatch(1);
            Lease lease = holder.lock(name).acquire();
            lease.onLost(lost::countDown);
            lost.await();

            assertTrue(renewals.get() > 2);
            assertInstanceOf(UnavailableException.class, assertThrows(LeaseLostException.class, lease::check).getCause());
        } finally {
            unblock.release(blockers);
        }
    }

    @Test
    void renewalRaisesTheTtlButNeverLowersIt() throws Exception {
        Lease lease = client.lock(name).withTtl(Duration.ofSeconds(60)).acquire();

        lease.renew(LONG);
        lease.renew(Duration.ofSeconds(60));

        assertTrue(lease.remaining().toSeconds() > 120);
        assertTrue(other.lock(name).get().holders().get(0).remainingMs() > 120_000);
    }

    @Test
    void lateRenewalDoesNotReviveALostLease() {
        LeaseState lease = new LeaseState("a", "a lock", 1, Clock.now() - SECONDS.toNanos(81), SECONDS.toNanos(100));

        lease.renewed(Clock.now(), SECONDS.toNanos(100));

        assertEquals(LeaseState.Status.LOST, lease.status());
    }

    @Test
    void allThreadsOfTheClientAreDaemons() throws Exception {
        client.lock(name).acquire();
        client.queue(name, String.class).worker(message -> {}).start();

        List<Thread> threads =
                Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().startsWith("lockservice-")).toList();

        assertFalse(threads.isEmpty());
        assertTrue(threads.stream().allMatch(Thread::isDaemon));
    }
}
