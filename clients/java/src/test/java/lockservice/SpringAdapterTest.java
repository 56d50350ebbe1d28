package lockservice;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import lockservice.FakeService.Reply;
import lockservice.ShedLock.AbstractSimpleLock;
import lockservice.ShedLock.LockConfiguration;
import lockservice.ShedLock.LockProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the ShedLock adapter of docs/guides/spring.md against stand-ins, and makes the calls of that guide's lock registry. */
class SpringAdapterTest extends TestService {
    private static Class<?> adapter;

    private final DistributedLock lock = other.lock("shedlock/" + name);
    private final LockConfiguration extension = new LockConfiguration(name, LONG, Duration.ZERO);

    @BeforeAll
    static void compileAdapter(@TempDir Path classes) throws IOException, ClassNotFoundException {
        String guide = Files.readString(DocumentationTest.REPOSITORY.resolve("docs/guides/spring.md"));
        String source = Stream.of(guide.split("```(java)?"))
                .filter(block -> block.contains("implements LockProvider"))
                .findFirst()
                .orElseThrow()
                .replace("net.javacrumbs.shedlock.core", ShedLock.class.getName());
        Path file = Files.writeString(classes.resolve("LockServiceLockProvider.java"), source);
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-cp", DocumentationTest.CLASS_PATH, file.toString()));
        adapter = new URLClassLoader(new URL[] {classes.toUri().toURL()}).loadClass("LockServiceLockProvider");
    }

    @Test
    void shedLockIsUnavailableForLockAtLeastForAfterUnlock() {
        shedLock(client, LONG, LONG).orElseThrow().doUnlock();

        assertTrue(shedLock(other, LONG, LONG).isEmpty());
        assertFalse(lock.get().held());
    }

    @Test
    void shedLockIsAvailableAgainAfterLockAtLeastFor() throws Exception {
        shedLock(client, LONG, Duration.ofMillis(300)).orElseThrow().doUnlock();

        eventually(() -> shedLock(other, LONG, LONG).isPresent());
    }

    @Test
    void shedLockIsReleasedIfTheIncrementFails() throws Exception {
        FakeService.Script script = request -> request.path().endsWith("/acquire") ? Reply.grant(600_000) : Reply.problem(403, "forbidden");
        try (FakeService service = new FakeService(script);
                LockServiceClient owner = service.client().build()) {
            assertThrows(ForbiddenException.class, () -> shedLock(owner, LONG, LONG));

            assertFalse(service.requestsTo("/release").isEmpty());
        }
    }

    @Test
    void shedLockWithoutLockAtLeastForIsFreeAfterUnlock() {
        shedLock(client, LONG, Duration.ZERO).orElseThrow().doUnlock();

        assertTrue(shedLock(other, LONG, Duration.ZERO).isPresent());
    }

    @Test
    void shedLockExpiresAfterLockAtMostForAndThenCannotBeExtended() throws Exception {
        AbstractSimpleLock held = shedLock(client, Duration.ofSeconds(5), Duration.ZERO).orElseThrow();

        lock.acquire();

        assertTrue(held.doExtend(extension).isEmpty());
        held.doUnlock();
        assertTrue(lock.get().held());
    }

    @Test
    void shedLockExtensionMovesTheExpiry() {
        shedLock(client, Duration.ofMinutes(1), Duration.ZERO).orElseThrow().doExtend(extension).orElseThrow();

        assertTrue(lock.get().holders().get(0).remainingMs() > 120_000);
    }

    @Test
    void shedLockStaysLockedAfterTheClientIsClosedUntilTheJobUnlocks() {
        AbstractSimpleLock held = shedLock(client, LONG, Duration.ZERO).orElseThrow();

        client.close();
        assertTrue(lock.get().held());

        held.doUnlock();
        assertFalse(lock.get().held());
    }

    @Test
    void registryLockThatIsObtainedAgainCanBeUnlocked() throws Exception {
        Function<Object, Lock> obtain = key -> client.lock(name + "/" + key).asLock();

        assertTrue(obtain.apply(17).tryLock(1, SECONDS));
        assertEquals(1, other.locks(name).size());
        obtain.apply(17).unlock();

        assertEquals(List.of(), other.locks(name));
    }

    private Optional<AbstractSimpleLock> shedLock(LockServiceClient owner, Duration atMostFor, Duration atLeastFor) {
        try {
            LockProvider provider = (LockProvider) adapter.getConstructor(LockServiceClient.class).newInstance(owner);
            return provider.lock(new LockConfiguration(name, atMostFor, atLeastFor)).map(AbstractSimpleLock.class::cast);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }
}
