package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;

class ThreadsTest extends TestService {
    @Test
    void callbacksHaveTheContextClassLoaderOfTheThreadThatStartedThem() throws Exception {
        DistributedQueue<String> queue = client.queue(name, String.class);
        queue.enqueue("a");
        Lease lease = client.lock(name).acquire();

        assertKeepsLoader(callback -> queue.worker(message -> callback.run()).start());
        assertKeepsLoader(callback -> client.election(name).runWhileLeader(leadership -> callback.run()));
        assertKeepsLoader(callback -> client.lock(name).watch(event -> callback.run()));
        assertKeepsLoader(callback -> {
            lease.onLost(callback);
            other.lock(name).forceReleaseAll(null);
        });
    }

    /** A timeout of {@code get} or of a derived stage never reaches the call, whose lease would then be renewed without a holder. */
    @Test
    void noHandleReturnsAFuture() {
        List<String> methods = Stream.of(LockServiceClient.class.getMethods())
                .flatMap(factory -> Stream.of(factory.getReturnType().getMethods()))
                .filter(method -> Future.class.isAssignableFrom(method.getReturnType()) || method.getReturnType() == CompletionStage.class)
                .distinct()
                .map(Method::getName)
                .toList();

        assertEquals(List.of(), methods);
    }

    @Test
    void renewalsAndStreamsInheritNoThreadLocalOfTheCaller() throws Exception {
        ThreadLocal<String> scope = new InheritableThreadLocal<>();
        Set<String> seen = ConcurrentHashMap.newKeySet();
        Supplier<String> token = () -> {
            seen.add(String.valueOf(scope.get()));
            return "key";
        };
        scope.set("request");
        FakeService.Script script = request -> request.path().endsWith("/renew") ? Reply.renewed(600_000) : Reply.grant(600_000);
        try (FakeService service = new FakeService(script);
                LockServiceClient holder = service.client().tokenSupplier(token).build()) {
            holder.lock(name).acquire();
            holder.leases.renewer.renewNow(lease -> true);
            eventually(() -> !service.requestsTo("/renew").isEmpty() && !service.requestsTo("/revoked").isEmpty());

            assertEquals(Set.of("null"), seen);
        }
    }

    private static void assertKeepsLoader(Consumer<Runnable> start) throws Exception {
        ClassLoader loader = new ClassLoader() {};
        CompletableFuture<ClassLoader> seen = new CompletableFuture<>();
        Thread starter = new Thread(() -> start.accept(() -> seen.complete(Thread.currentThread().getContextClassLoader())));
        starter.setContextClassLoader(loader);
        starter.start();

        assertSame(loader, seen.get());
        starter.join();
    }
}
