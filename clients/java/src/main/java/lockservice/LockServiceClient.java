package lockservice;

import com.fasterxml.jackson.core.type.TypeReference;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jetbrains.annotations.ApiStatus;

/**
 * The client for LockService. Create one per process: it is thread-safe, and renews all its leases in one request.
 *
 * <p>Calls are retried while the service is unavailable. Every write that is not idempotent by itself carries an idempotency key, so it is
 * applied once even if it is retried. Failures are unchecked {@link LockServiceException}s. Methods that wait throw
 * {@link InterruptedException}. If the thread is interrupted in any other method, the method keeps the interrupt status and throws a
 * {@code LockServiceException}, which is an {@link OutcomeUnknownException} if a write may have been applied.
 * Releasing, unlocking, {@code ack} and {@code nack} work even in an interrupted thread.
 *
 * <p>The client uses only its own daemon threads. A call in flight occupies one of them. Handlers and listeners run in those threads,
 * with the context class loader of the thread that started them, and without its thread-local values.
 */
public final class LockServiceClient implements AutoCloseable {
    final Requester requester;
    final Leases leases;
    final Json json;
    final WaitWarnings waitWarnings = new WaitWarnings();
    final Map<FencedLock.Owner, FencedLock.Hold> holds = new ConcurrentHashMap<>();

    private final String owner;
    private final AtomicLong closingSince = new AtomicLong(Clock.FOREVER);

    /** Guards itself and {@code isStopped}. */
    private final Set<BackgroundTask> tasks = new HashSet<>();

    /** Matches the kinds of tasks that closing has stopped, and that therefore must not start. */
    private Predicate<BackgroundTask> isStopped = task -> false;

    LockServiceClient(Requester requester, Json json, String owner) {
        this.requester = requester;
        this.json = json;
        this.owner = owner;
        leases = new Leases(requester);
    }

    /** Creates a client with the defaults of {@link ClientBuilder}. It connects on its first call. */
    public static LockServiceClient create() {
        return builder().build();
    }

    /** Returns a builder for a client with other settings than the defaults. */
    public static ClientBuilder builder() {
        return new ClientBuilder();
    }

    /** Returns the name that others see as the holder of a lock, as a candidate or as a group member. */
    public String owner() {
        return owner;
    }

    /** Returns a handle for the named lock. */
    public DistributedLock lock(String name) {
        return new DistributedLock(this, name, Fields.NONE, true);
    }

    /** Returns a handle for the named counter. */
    public Counter counter(String name) {
        return new Counter(this, name, Fields.NONE);
    }

    /** Returns a handle for the named queue, whose bodies Jackson converts from and to the given type. */
    public <T> DistributedQueue<T> queue(String name, Class<T> bodyType) {
        return new DistributedQueue<>(this, name, Json.WIRE.constructType(bodyType), null);
    }

    /** Like {@link #queue(String, Class)}, for a generic type such as {@code List<String>}. */
    public <T> DistributedQueue<T> queue(String name, TypeReference<T> bodyType) {
        return new DistributedQueue<>(this, name, Json.WIRE.constructType(bodyType), null);
    }

    /** Returns a handle for the named semaphore. */
    public DistributedSemaphore semaphore(String name) {
        return new DistributedSemaphore(this, name, Fields.NONE, true);
    }

    /** Returns a handle for the named election. */
    public Election election(String name) {
        return new Election(this, name, Fields.of("candidate", owner), BackgroundTask.DEFAULT_SHUTDOWN_TIMEOUT);
    }

    /** Returns a handle for the named group. */
    @ApiStatus.Experimental
    public Group group(String name) {
        return new Group(this, name, Fields.of("member", owner));
    }

    /** Returns a handle for the named rate limit, which allows {@code limit} units per window. */
    @ApiStatus.Experimental
    public RateLimit rateLimit(String name, long limit, Duration window) {
        return new RateLimit(this, name, Fields.of("limit", limit).with("windowMs", window));
    }

    /** Returns a handle for the configuration key. */
    @ApiStatus.Experimental
    public Config config(String key) {
        return new Config(this, key);
    }

    /** Returns a handle for the cache key. */
    @ApiStatus.Experimental
    public Once once(String key) {
        return new Once(this, key, null, null);
    }

    /** Lists the locks that are held or unavailable, and whose names start with the prefix. */
    public List<DistributedLock.State> locks(String prefix) {
        return list("locks", prefix, DistributedLock.State.class);
    }

    /** Lists the counters whose names start with the prefix. */
    public List<Counter.State> counters(String prefix) {
        return list("counters", prefix, Counter.State.class);
    }

    /** Lists the queues whose names start with the prefix. */
    public List<DistributedQueue.State> queues(String prefix) {
        return list("queues", prefix, DistributedQueue.State.class);
    }

    /** Lists the semaphores whose names start with the prefix. */
    public List<DistributedSemaphore.State> semaphores(String prefix) {
        return list("semaphores", prefix, DistributedSemaphore.State.class);
    }

    /** Lists the elections that have a leader and whose names start with the prefix. */
    public List<Election.State> elections(String prefix) {
        return list("elections", prefix, Election.State.class);
    }

    /** Lists the groups that have members and whose names start with the prefix. */
    @ApiStatus.Experimental
    public List<Group.State> groups(String prefix) {
        return list("groups", prefix, Group.State.class);
    }

    /** Lists the configuration keys that start with the prefix. */
    @ApiStatus.Experimental
    public List<Config.Version> configs(String prefix) {
        return list("config", prefix, Config.Version.class);
    }

    /**
     * Applies {@code then} atomically if all conditions hold, and {@code otherwise} if not. Conditions and operations are written as in
     * the HTTP API, for example {@code Map.of("increment", Map.of("counter", "stock", "by", -1))}. A preview feature.
     */
    @ApiStatus.Experimental
    public TransactionResult transact(List<?> conditions, List<?> then, List<?> otherwise) {
        Objects.requireNonNull(conditions, "The conditions are null. Pass an empty list for a transaction without conditions.");
        Fields fields = Fields.of("if", json.toTree(conditions)).with("then", json.toTree(then)).with("else", json.toTree(otherwise));
        List<LeaseState> releasedByThen = leases.releasedBy(fields.json().path("then"));
        List<LeaseState> releasedByElse = leases.releasedBy(fields.json().path("else"));
        releasedByThen.forEach(LeaseState::beginPendingRelease);
        releasedByElse.forEach(LeaseState::beginPendingRelease);
        try {
            Call call = Call.post("/v1/transactions", fields);
            call.isForHolder = !releasedByThen.isEmpty() || !releasedByElse.isEmpty();
            TransactionResult result = requester.send(call).as(TransactionResult.class);
            List<LeaseState> released = result.succeeded() ? releasedByThen : releasedByElse;
            released.forEach(leases::claimRelease);
            return result;
        } catch (OutcomeUnknownException e) {
            releasedByThen.forEach(LeaseState::mayBeReleased);
            releasedByElse.forEach(LeaseState::mayBeReleased);
            throw e;
        } finally {
            releasedByThen.forEach(LeaseState::endPendingRelease);
            releasedByElse.forEach(LeaseState::endPendingRelease);
        }
    }

    /**
     * Shuts the client down gracefully. It may be called more than once and from a shutdown hook, and it ignores interrupts.
     *
     * <ol>
     *   <li>It stops the workers and leaders, which can still use the client, and waits for them. It then stops the watchers.
     *   <li>It ends all other calls and leases with {@link ClientClosedException}, which interrupts work that runs in {@link Lease#call}.
     *   <li>It renews the lease of interrupted work or of a {@link FencedLock} until the work has returned or unlocked, for which it waits
     *       up to 5 s. Any other lease is no longer renewed, and lasts until {@link Lease#release}, which still works, or its TTL ends.
     *   <li>Meanwhile it waits up to 10 s for the withdrawals of cancelled calls.
     * </ol>
     *
     * <p>A task that calls this method does not wait for the tasks, and work under a lease does not wait for such work.
     */
    @Override
    public void close() {
        closingSince.compareAndSet(Clock.FOREVER, Clock.now());
        stopTasks(task -> !task.isWatcher());
        stopTasks(BackgroundTask::isWatcher);
        requester.closeSignal.close();
        leases.close();
        leases.awaitClosed(closingSince.get());
        requester.credentials.closeConnections();
    }

    void register(BackgroundTask task) {
        synchronized (tasks) {
            if (isStopped.test(task)) {
                throw Problem.local("client-closed", "The client is closed.").toException(null);
            }
            tasks.add(task);
        }
    }

    void unregister(BackgroundTask task) {
        synchronized (tasks) {
            tasks.remove(task);
        }
    }

    private void stopTasks(Predicate<BackgroundTask> kind) {
        List<BackgroundTask> running;
        synchronized (tasks) {
            isStopped = isStopped.or(kind);
            running = List.copyOf(tasks);
        }
        running.stream().filter(kind).forEach(BackgroundTask::stop);
        if (running.stream().noneMatch(BackgroundTask::ownsCurrentThread)) {
            running.stream().filter(kind).forEach(BackgroundTask::close);
        }
    }

    private <T> List<T> list(String kind, String prefix, Class<T> type) {
        return requester.list(() -> Call.get("/v1/" + kind).query("prefix", prefix), type);
    }
}
