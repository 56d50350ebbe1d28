package lockservice;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class PrimitivesTest extends TestService {
    @Test
    void counterIsExactAcrossTheWhole64BitRange() throws Exception {
        Counter counter = client.counter(name);
        Future<Counter.State> reached = inThread(() -> counter.awaitAtLeast(Long.MAX_VALUE, LONG)).result();

        assertEquals(Long.MAX_VALUE - 1, counter.withInitial(Long.MAX_VALUE - 2).increment());
        assertThrows(CounterOutOfRangeException.class, () -> counter.withBounds(0, Long.MAX_VALUE - 1).increment());
        assertEquals(Long.MAX_VALUE, counter.increment());

        long version = reached.get().version();
        assertEquals(Long.MIN_VALUE, counter.setIf(version, Long.MIN_VALUE).value());
        assertThrows(PreconditionFailedException.class, () -> counter.setIf(version, 0));
        assertEquals(Long.MIN_VALUE, client.counters(name).get(0).value());
    }

    @Test
    void counterTtlIsSetAtCreationAndReplacedBySet() {
        Counter counter = client.counter(name);

        counter.withTtl(LONG).increment();

        assertTrue(counter.get().expiresInMs() <= LONG.toMillis());
        assertTrue(counter.withTtl(Duration.ofDays(1)).set(0).expiresInMs() > LONG.toMillis());
        assertNull(counter.set(0).expiresInMs());
    }

    @Test
    void semaphoreHandsOutAtMostItsLimit() throws Exception {
        DistributedSemaphore semaphore = client.semaphore(name);
        semaphore.setLimit(2);

        semaphore.withPermits(2).acquire();

        assertTrue(semaphore.tryAcquire().isEmpty());
        assertEquals(0, client.semaphores(name).get(0).available());
        semaphore.forceRelease("test");
        assertThrows(NotFoundException.class, semaphore::get);
    }

    @Test
    void watcherGetsTheStateAndThenChanges() throws Exception {
        BlockingQueue<Event> events = new LinkedBlockingQueue<>();
        BackgroundTask watcher = client.lock(name).watch(events::add);
        assertEquals("resync", events.take().type());

        other.lock(name).acquire();

        assertEquals("acquired", events.take().type());
        watcher.close();
        watcher.join();
    }

    @Test
    void configWatcherSeesCreationChangeAndDeletion() throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        Config config = client.config(name);
        config.watch(value -> seen.add(value.map(present -> present.as(String.class)).orElse("none")));
        assertEquals("none", seen.take());

        Config.Version first = config.putIfAbsent("a");
        assertEquals("a", seen.take());
        config.putIf(config.get().etag(), "b");
        assertEquals("b", seen.take());
        config.rollBack(first.version());
        assertEquals("a", seen.take());
        assertEquals(3, config.history().size());
        config.remove(null);
        assertEquals("none", seen.take());
    }

    @Test
    void configKeyThatIsBoundToALeaseEndsWithIt() throws Exception {
        client.lock(name).run(lease -> {
            client.config(name).putWhileHeld(lease, new byte[] {0, -1});
            assertArrayEquals(new byte[] {0, -1}, other.config(name).get().bytes());
        });

        eventually(() -> client.configs(name).isEmpty());
    }

    @Test
    void onceCachesOnlyASuccessfulComputation() throws Exception {
        assertThrows(IOException.class, () -> client.once(name).get(String.class, lease -> {
            throw new IOException();
        }));

        assertEquals("a", client.once(name).withValueTtl(LONG).get(String.class, lease -> "a"));
        assertEquals("a", other.once(name).get(String.class, lease -> "b"));
    }

    @Test
    void partitionMovesOnceItsOwnerHasReleasedIt() throws Exception {
        Group group = client.group(name);
        Lease ann = group.withData("address").join();
        Group.Assignment all = group.assignment(ann, 2);
        assertEquals(2, all.assigned().size());
        Lease bob = other.group(name).join();
        Group.Assignment bobs = other.group(name).assignment(bob, 2);

        Group.Assignment half = group.nextAssignment(ann, all, List.of(), LONG);
        group.nextAssignment(ann, half, half.revoked(), Duration.ZERO);

        while (bobs.assigned().isEmpty()) {
            bobs = other.group(name).nextAssignment(bob, bobs, List.of(), Duration.ofSeconds(1));
        }
        assertEquals(half.revoked().get(0).partition(), bobs.assigned().get(0).partition());
        assertEquals(2, group.awaitMembers(2, LONG).members().size());
    }

    @Test
    void rateLimitTakesAndRefunds() {
        RateLimit limit = client.rateLimit(name, 2, Duration.ofHours(1));

        assertEquals(0, limit.take(2).remaining());
        assertTrue(assertThrows(RateLimitedException.class, () -> limit.take(1)).retryAfter().isPresent());
        limit.giveBack(1);
        assertEquals(1, limit.get().remaining());
    }

    @Test
    void leaseThatATransactionReleasesIsNotReportedAsLost() throws Exception {
        Lease lease = client.lock(name).acquire();

        TransactionResult result = client.transact(
                List.of(Map.of("lease", lease.id())),
                List.of(Map.of("increment", Map.of("counter", name)), Map.of("release", Map.of("leaseId", lease.id()))),
                List.of());

        assertEquals(1, result.results().get(0).get("value").asLong());
        assertFalse(isLocked());
        lease.close();
    }
}
