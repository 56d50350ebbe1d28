package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jetbrains.annotations.Nullable;

/** One API request, which may be sent several times. One thread builds it, and does not change it once it has been sent. */
final class Call {
    /** The largest {@code waitMs} that the service accepts. */
    static final long MAX_WAIT = SECONDS.toNanos(600);

    final String method;
    final Map<String, String> headers = new LinkedHashMap<>();
    String target;
    @Nullable Fields fields;
    byte[] content = new byte[0];

    /** The path that selects the instance. */
    String route;

    /** How long the service may delay its response. */
    long wait;

    Waits.Kind waitKind = Waits.Kind.STANDING;

    /** A limit for the retries in addition to the client's retry timeout. */
    long retryLimit = Clock.FOREVER;

    /**
     * When the worker that sends this call began to stop, or {@link Clock#FOREVER}. The retries end {@link Requester#CLEANUP_TIMEOUT}
     * after that time, or after the start of the call if that is later.
     */
    LongSupplier stoppedAt = () -> Clock.FOREVER;

    boolean needsKey;

    /** Whether the call may be retried after the service has dropped the record of its key. */
    boolean isDuplicateHarmless;

    /** Whether the call only ends leases. The service keeps no record of it, so the retry of an applied attempt gets a 410. */
    boolean endsLease;

    /** Whether the call gives something back. Such a call still works after the client was closed. */
    boolean isCleanup;

    /** Whether the call renews or may end a lease, so that it must not queue behind other calls. */
    boolean isForHolder;

    /** Whether the call is a background renewal, which has its own pool of {@link Connections}. */
    boolean isRenewal;

    /** Runs after each failed attempt, in the thread that sent the call. */
    Runnable onFailedAttempt = () -> {};

    /** If set, a call that is given up is withdrawn. If it turns out to have been applied, this returns the call that undoes it. */
    @Nullable Function<Response, @Nullable Call> undo;

    /** Gets a successful response at once, in the thread that sent the call. */
    Consumer<Response> onResponse = response -> {};

    private Call(String method, String target) {
        this.method = method;
        this.target = target;
        route = target;
        headers.put("Prefer", "heartbeat");
    }

    static Call get(String path) {
        return new Call("GET", path);
    }

    /** Creates a call that is sent with an idempotency key. */
    static Call write(String method, String path, @Nullable Fields fields) {
        Call call = new Call(method, path);
        call.fields = fields;
        call.needsKey = true;
        return call;
    }

    static Call post(String path, @Nullable Fields fields) {
        return write("POST", path, fields);
    }

    /** Creates a call that is safe to apply twice. It has no idempotency key, so the service stores no record of it. */
    static Call idempotent(String path, Fields fields) {
        Call call = post(path, fields);
        call.needsKey = false;
        return call;
    }

    /** Creates a call that requests a lease or waits on behalf of one. A duplicate grant does no harm, because it expires. */
    static Call leaseRequest(String path, Fields fields) {
        Call call = post(path, fields);
        call.isDuplicateHarmless = true;
        return call;
    }

    /** Creates a release, an ack or a nack. */
    static Call endLease(String path, Fields fields) {
        Call call = idempotent(path, fields).cleanup();
        call.endsLease = true;
        return call;
    }

    /** Percent-encodes a name for use as a path segment. */
    static String segment(String name) {
        // URL normalization would turn the first three into another path, and the encoder replaces an unpaired surrogate with '?'.
        if (name.isEmpty() || name.equals(".") || name.equals("..") || !UTF_8.newEncoder().canEncode(name)) {
            throw new IllegalArgumentException("'" + name + "' is not a valid name.");
        }
        return encode(name);
    }

    /** Adds a query parameter, unless its value is null or empty. */
    Call query(String name, @Nullable Object value) {
        if (value != null && !value.toString().isEmpty()) {
            target = withQuery(target, name, value);
        }
        return this;
    }

    /** Adds a header, unless its value is null or empty. */
    Call header(String name, @Nullable String value) {
        if (value != null && !value.isEmpty()) {
            headers.put(name, value);
        }
        return this;
    }

    Call content(byte[] bytes, String contentType) {
        content = bytes;
        return header("Content-Type", contentType);
    }

    Call waiting(long nanos, Waits.Kind kind) {
        waitKind = kind;
        wait = nanos;
        return this;
    }

    Call retryingAtMost(long nanos) {
        retryLimit = nanos;
        return this;
    }

    Call cutShortAfter(LongSupplier stopTime) {
        stoppedAt = stopTime;
        // Unlike the deadline, the limit also covers the time in the client's queue, so that all queued nacks end together in an outage.
        return stopTime.getAsLong() == Clock.FOREVER ? this : retryingAtMost(Requester.CLEANUP_TIMEOUT);
    }

    Call routedLike(String path) {
        route = path;
        return this;
    }

    Call cleanup() {
        isCleanup = true;
        return forHolder();
    }

    Call forHolder() {
        isForHolder = true;
        return this;
    }

    Call undoneBy(Function<Response, @Nullable Call> action) {
        undo = action;
        return this;
    }

    boolean isRead() {
        return method.equals("GET");
    }

    /** Returns the path for log messages. The query may contain a lease id. */
    String path() {
        return target.split("\\?", 2)[0];
    }

    /** Serializes the call with the wait that remains. */
    Request toRequest(long roundWait) {
        Long waitMs = roundWait > 0 ? Clock.roundUp(Math.min(roundWait, MAX_WAIT), MILLISECONDS) : null;
        if (fields != null) {
            byte[] body = fields.with("waitMs", waitMs).bytes();
            return new Request(method, target, headers, body, isRenewal).with("Content-Type", "application/json");
        }
        return new Request(method, waitMs == null ? target : withQuery(target, "waitMs", waitMs), headers, content, isRenewal);
    }

    private static String withQuery(String target, String name, Object value) {
        return target + (target.contains("?") ? "&" : "?") + name + "=" + encode(value.toString());
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    /** A serialized call. Retries must not change the target or the body, because the idempotency key is bound to them. */
    record Request(String method, String target, Map<String, String> headers, byte[] body, boolean isRenewal) {
        Request with(String name, String value) {
            Map<String, String> copy = new LinkedHashMap<>(headers);
            copy.put(name, value);
            return new Request(method, target, copy, body, isRenewal);
        }

        Request waitingAtMost(long nanos) {
            return with("Prefer", "heartbeat, wait=" + Clock.roundUp(Math.min(nanos, MAX_WAIT), SECONDS));
        }
    }
}
