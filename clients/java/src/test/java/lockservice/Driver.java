package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** The driver for clients/conformance. It reads steps from standard input and prints one line of JSON for each. */
public final class Driver {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<String, Lease> leases = new ConcurrentHashMap<>();
    private final Map<String, List<Future<Object>>> spawned = new HashMap<>();

    /** For each step "start", lets the work return and waits for its wrapper. */
    private final Map<String, Callable<?>> finishers = new HashMap<>();

    /** The worker of each step "consume". */
    private final Map<String, Worker> workers = new ConcurrentHashMap<>();

    private volatile LockServiceClient client;

    private record Worker(BackgroundTask task, CompletableFuture<Void> unblocked) {}

    private Driver() {}

    public static void main(String[] arguments) throws IOException {
        System.setProperty("java.util.logging.SimpleFormatter.format", "%4$s: %5$s%n");
        warmUp();
        Driver driver = new Driver();
        PrintStream output = new PrintStream(System.out, true, UTF_8);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            output.println(JSON.writeValueAsString(driver.answer(JSON.readTree(line))));
        }
    }

    /** On a busy machine, loading the classes for the first call can outlast an attempt, and a retry would break the expected counts. */
    private static void warmUp() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            byte[] body = "{\"leaseId\":\"a\",\"ttlMs\":600000,\"lost\":[]}".getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        try (LockServiceClient first = LockServiceClient.builder().urls("http://127.0.0.1:" + server.getAddress().getPort()).build()) {
            first.lock("first").tryAcquire().orElseThrow().release();
        } finally {
            server.stop(0);
        }
    }

    private Object answer(JsonNode step) {
        try {
            try {
                return run(step);
            } catch (ExecutionException e) {
                throw (Exception) e.getCause();
            }
        } catch (LockServiceException e) {
            Map<String, Object> result = new HashMap<>();
            result.put("error", e.getClass() == LockServiceException.class ? "ServiceError" : nameOf(e));
            result.put("code", e.code());
            result.put("message", e.getMessage());
            e.retryAfter().ifPresent(delay -> result.put("retryAfterMs", delay.toMillis()));
            return result;
        } catch (Exception e) {
            return Map.of("error", nameOf(e), "message", e.toString());
        }
    }

    private Object run(JsonNode step) throws Exception {
        String name = step.path("name").asText();
        Duration wait = waitOf(step).orElse(Duration.ZERO); // For the methods that require a wait.
        switch (step.get("do").asText()) {
            case "open" -> open(step);
            case "close" -> client.close();
            case "lock", "semaphore" -> {
                return acquire(acquirable(step.get("do").asText(), step), step);
            }
            case "campaign" -> {
                return campaign(step);
            }
            case "member" -> {
                return acquireOrCancel(client.group(name)::join, step);
            }
            case "spawn" -> spawn(step);
            case "join" -> {
                return Map.of("outcomes", join(step.get("id").asText()));
            }
            case "consume" -> consume(name, step);
            case "unblock" -> workers.get(name).unblocked().complete(null);
            case "consumed" -> {
                try {
                    workers.get(name).task().join();
                } catch (RuntimeException e) {
                    return Map.of("failure", e.getMessage());
                }
            }
            case "start" -> start(name, step);
            case "finish" -> finishers.get(name).call();
            case "lease" -> {
                Lease lease = leases.get(name);
                boolean isLost = lease.state.status() == LeaseState.Status.LOST;
                return Map.of("held", lease.isHeld(), "lost", isLost, "remainingMs", lease.remaining().toMillis());
            }
            case "lost" -> {
                CountDownLatch lost = new CountDownLatch(1);
                leases.get(name).onLost(lost::countDown);
                lost.await();
                try {
                    leases.get(name).check();
                } catch (LockServiceException e) {
                    return Map.of("message", e.getMessage());
                }
            }
            case "release" -> leases.get(name).release();
            case "transact" -> {
                Object release = Map.of("release", Map.of("leaseId", leases.get(name).id()));
                return Map.of("succeeded", client.transact(List.of(), List.of(release), List.of()).succeeded());
            }
            case "increment" -> {
                Counter counter = client.counter(name);
                return Map.of("value", step.has("by") ? counter.increment(step.get("by").asLong()) : counter.increment());
            }
            case "counter" -> {
                if (step.has("atLeast")) {
                    return Map.of("value", client.counter(name).awaitAtLeast(step.get("atLeast").asLong(), wait).value());
                }
                return Map.of("value", client.counter(name).get().value());
            }
            case "put" -> put(step);
            case "get" -> {
                Config.Value value = client.config(step.get("key").asText()).get();
                return Map.of("value", value.as(JsonNode.class), "etag", value.etag());
            }
            case "enqueue" -> {
                DistributedQueue<JsonNode> queue = client.queue(name, JsonNode.class);
                queue = step.has("traceparent") ? queue.withTraceparent(step.get("traceparent").asText()) : queue;
                Optional<MessageOptions> options = optionsOf(step);
                return options.isPresent() ? queue.enqueue(step.get("body"), options.get()) : queue.enqueue(step.get("body"));
            }
            case "enqueueAll" -> {
                List<NewMessage<JsonNode>> messages = new ArrayList<>();
                for (JsonNode message : step.get("messages")) {
                    JsonNode body = message.get("body");
                    messages.add(optionsOf(message).map(options -> new NewMessage<>(body, options)).orElse(new NewMessage<>(body)));
                }
                List<DistributedQueue.EnqueueResult> results = client.queue(name, JsonNode.class).enqueueAll(messages);
                return Map.of("duplicates", results.stream().map(DistributedQueue.EnqueueResult::duplicate).toList());
            }
            case "dequeue" -> {
                return Map.of("count", client.queue(name, JsonNode.class).dequeue(1, wait).size());
            }
            case "once" -> {
                Once once = client.once(name);
                once = option(step, "ttlMs").map(once::withTtl).orElse(once);
                once = option(step, "valueTtlMs").map(once::withValueTtl).orElse(once);
                return Map.of("value", once.get(Integer.class, lease -> {
                    Thread.sleep(step.path("busyMs").asLong());
                    return 1;
                }));
            }
            case "ack" -> client.queue(name, JsonNode.class).dequeue(1, Duration.ZERO).get(0).ack();
            case "work" -> {
                return work(name, step);
            }
            case "take" -> {
                RateLimit limit = client.rateLimit(name, step.get("limit").asLong(), millis(step, "windowMs"));
                return Map.of("remaining", (step.has("waitMs") ? limit.take(1, wait) : limit.take(1)).remaining());
            }
            case "locks" -> {
                return Map.of("names", client.locks(step.get("prefix").asText()).stream().map(DistributedLock.State::name).toList());
            }
            default -> throw new IllegalArgumentException("Unknown step " + step.get("do"));
        }
        return Map.of();
    }

    private void open(JsonNode step) {
        ClientBuilder builder = LockServiceClient.builder().urls(JSON.convertValue(step.get("urls"), String[].class));
        if (step.has("key")) {
            builder.key(step.get("key").asText());
        }
        if (step.has("keyFile")) {
            builder.keyFile(Path.of(step.get("keyFile").asText()));
        }
        if (step.has("owner")) {
            builder.owner(step.get("owner").asText());
        }
        if (step.has("retryTimeoutMs")) {
            builder.retryTimeout(millis(step, "retryTimeoutMs"));
        }
        client = builder.build();
    }

    private void spawn(JsonNode step) throws ReflectiveOperationException {
        List<Future<Object>> copies = new ArrayList<>();
        for (int number = 0; number < step.get("count").asInt(); number++) {
            ObjectNode copy = step.get("step").deepCopy();
            copy.put("name", copy.path("name").asText().replace("{i}", String.valueOf(number)));
            FutureTask<Object> task = new FutureTask<>(() -> answer(copy));
            if (Runtime.version().feature() >= 21) {
                Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, task);
            } else {
                Threads.daemon("caller", task).start();
            }
            copies.add(task);
        }
        spawned.put(step.get("id").asText(), copies);
    }

    private Map<String, Integer> join(String id) throws Exception {
        Map<String, Integer> outcomes = new HashMap<>();
        for (Future<Object> copy : spawned.remove(id)) {
            outcomes.merge(JSON.valueToTree(copy.get()).path("error").asText("ok"), 1, Integer::sum);
        }
        return outcomes;
    }

    private void consume(String name, JsonNode step) throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        MessageHandler<JsonNode> handler = message -> {
            running.countDown();
            for (JsonNode inner : step.path("steps")) {
                run(inner);
            }
            if (step.path("block").asBoolean()) {
                unblocked.join();
            } else if (step.path("hang").asBoolean()) {
                new CountDownLatch(1).await();
            }
        };
        WorkerBuilder<JsonNode> builder = client.queue(name, JsonNode.class).worker(handler);
        option(step, "shutdownTimeoutMs").ifPresent(builder::shutdownTimeout);
        option(step, "leaseMs").ifPresent(builder::lease);
        if (step.has("concurrency")) {
            builder.concurrency(step.get("concurrency").asInt());
        }
        workers.put(name, new Worker(builder.start(), unblocked));
        running.await();
    }

    private void start(String name, JsonNode step) throws Exception {
        CompletableFuture<Thread> started = new CompletableFuture<>();
        CompletableFuture<Void> finish = new CompletableFuture<>();
        Lease.Task<Exception> work = lease -> {
            started.complete(Thread.currentThread());
            try {
                finish.get();
            } finally {
                finish.join();
            }
        };
        String under = step.get("under").asText();
        Optional<Duration> wait = waitOf(step);
        Callable<Void> wrapper = () -> {
            if (under.equals("campaign") && wait.isPresent()) {
                election(step).campaign(wait.get()).run(work);
            } else if (under.equals("campaign")) {
                election(step).runWhileLeader(work).join();
            } else if (wait.isPresent()) {
                acquirable(under, step).acquire(wait.get()).run(work);
            } else {
                acquirable(under, step).run(work);
            }
            return null;
        };
        Threads.daemon(name, () -> {
            try {
                wrapper.call();
            } catch (Exception e) {
                started.completeExceptionally(e);
            }
        }).start();
        Thread thread = started.get();
        finishers.put(name, () -> {
            finish.complete(null);
            thread.join();
            return null;
        });
    }

    private Acquirable<?> acquirable(String kind, JsonNode step) {
        String name = step.get("name").asText();
        Acquirable<?> resource;
        if (kind.equals("lock")) {
            LockMode mode = step.path("mode").asText().equals("shared") ? LockMode.SHARED : LockMode.EXCLUSIVE;
            resource = step.has("mode") ? client.lock(name).withMode(mode) : client.lock(name);
        } else {
            resource = step.has("permits") ? client.semaphore(name).withPermits(step.get("permits").asInt()) : client.semaphore(name);
        }
        return step.has("ttlMs") ? resource.withTtl(millis(step, "ttlMs")) : resource;
    }

    private Election election(JsonNode step) {
        Election election = client.election(step.get("name").asText());
        return option(step, "ttlMs").map(election::withTtl).orElse(election);
    }

    private Object acquire(Acquirable<?> resource, JsonNode step) throws Exception {
        Optional<Duration> wait = waitOf(step);
        if (step.path("try").asBoolean()) {
            return keep(step, wait.isPresent() ? resource.tryAcquire(wait.get()) : resource.tryAcquire());
        }
        return acquireOrCancel(() -> wait.isPresent() ? resource.acquire(wait.get()) : resource.acquire(), step);
    }

    private Object campaign(JsonNode step) throws InterruptedException {
        Election election = election(step);
        Optional<Duration> wait = waitOf(step);
        if (step.path("try").asBoolean()) {
            return keep(step, wait.isPresent() ? election.tryCampaign(wait.get()) : election.tryCampaign());
        }
        return keep(step, wait.isPresent() ? election.campaign(wait.get()) : election.campaign());
    }

    private Object keep(JsonNode step, Optional<Lease> lease) throws InterruptedException {
        return lease.isPresent() ? keep(step, lease.get()) : Map.of("acquired", false);
    }

    private Object keep(JsonNode step, Lease lease) throws InterruptedException {
        if (step.has("holdMs")) {
            lease.run(held -> Thread.sleep(step.get("holdMs").asLong()));
        } else {
            leases.put(step.get("name").asText(), lease);
        }
        return Map.of("fencingToken", lease.fencingToken());
    }

    /** Cancels by an interrupt, because cancelling the future would discard a lease that the call is just returning. */
    private Object acquireOrCancel(Callable<Lease> acquire, JsonNode step) throws Exception {
        if (!step.has("cancelAfterMs")) {
            return keep(step, acquire.call());
        }
        FutureTask<Lease> acquiring = new FutureTask<>(acquire);
        Thread thread = new Thread(acquiring);
        thread.start();
        MILLISECONDS.timedJoin(thread, step.get("cancelAfterMs").asLong());
        thread.interrupt();
        try {
            return keep(step, acquiring.get());
        } catch (ExecutionException e) {
            // Joining a group wraps the InterruptedException.
            if (e.getCause() instanceof InterruptedException || e.getCause().getCause() instanceof InterruptedException) {
                return Map.of("error", "Cancelled");
            }
            throw e;
        }
    }

    private void put(JsonNode step) {
        Config config = client.config(step.get("key").asText());
        if (step.has("etag")) {
            config.putIf(step.get("etag").asText(), step.get("value"));
        } else {
            config.put(step.get("value"));
        }
    }

    private Object work(String name, JsonNode step) throws InterruptedException {
        List<JsonNode> bodies = new CopyOnWriteArrayList<>();
        Map<String, Object> result = Collections.synchronizedMap(new HashMap<>(Map.of("bodies", bodies)));
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<BackgroundTask> worker = new CompletableFuture<>();
        WorkerBuilder<JsonNode> builder = client.queue(name, JsonNode.class).worker(message -> {
            bodies.add(message.body());
            result.put("deliveryCount", message.deliveryCount());
            result.put("groupId", message.groupId());
            result.put("traceparent", message.traceparent());
            int call = calls.incrementAndGet();
            if (call == step.get("count").asInt()) {
                worker.get().stop();
            }
            Thread.sleep(step.path("busyMs").asLong());
            if (call <= step.path("fail").asInt()) {
                switch (step.path("outcome").asText()) {
                    case "released" -> message.release(millis(step, "delayMs"));
                    case "unprintable" -> throw new UnprintableException();
                    case "rejected" -> message.reject(step.path("reason").asText());
                    default -> throw new IOException(step.path("reason").asText());
                }
            }
        });
        option(step, "leaseMs").ifPresent(builder::lease);
        option(step, "retryDelayMs").ifPresent(builder::retryDelay);
        if (step.has("concurrency")) {
            builder.concurrency(step.get("concurrency").asInt());
        }
        worker.complete(builder.start());
        if (step.has("stopAfter")) {
            client.counter(step.get("stopAfter").asText()).increment();
            worker.join().stop();
        }
        worker.join().join();
        return result;
    }

    private static Optional<MessageOptions> optionsOf(JsonNode message) {
        if (!message.has("groupId") && !message.has("deduplicationKey")) {
            return Optional.empty();
        }
        return Optional.of(MessageOptions.DEFAULT
                .withGroupId(message.path("groupId").textValue())
                .withDeduplicationKey(message.path("deduplicationKey").textValue()));
    }

    private static Optional<Duration> waitOf(JsonNode step) {
        return step.path("waitForever").asBoolean() ? Optional.of(ChronoUnit.FOREVER.getDuration()) : option(step, "waitMs");
    }

    private static Optional<Duration> option(JsonNode step, String field) {
        return step.has(field) ? Optional.of(millis(step, field)) : Optional.empty();
    }

    private static Duration millis(JsonNode step, String field) {
        return Duration.ofMillis(step.path(field).asLong());
    }

    private static String nameOf(Exception e) {
        return e.getClass().getSimpleName().replaceFirst("Exception$", "");
    }

    private static final class UnprintableException extends Exception {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            return toString(); // Which calls this method again, until the stack overflows.
        }
    }
}
