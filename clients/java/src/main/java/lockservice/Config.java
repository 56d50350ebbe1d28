package lockservice;

import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jetbrains.annotations.ApiStatus;
import org.jetbrains.annotations.Nullable;

/** A versioned configuration value that clients can watch. A preview feature. */
@ApiStatus.Experimental
public final class Config extends Resource {
    /** The metadata of one version of a key. The size is in bytes. */
    public record Version(String key, long version, long size, String contentType, Instant modifiedAt) {}

    /** The content of one version of a key. */
    public static final class Value {
        private final Json json;
        private final Response response;

        private Value(Json json, Response response) {
            this.json = json;
            this.response = response;
        }

        /** Returns the bytes that were stored. */
        public byte[] bytes() {
            return response.body().clone();
        }

        /** Returns the media type, such as {@code application/json}. */
        public String contentType() {
            return response.header("Content-Type");
        }

        /** Returns the tag that identifies this version, for {@link Config#putIf}. */
        public String etag() {
            return response.header("ETag");
        }

        /** Reads the value as JSON, or throws {@link IllegalArgumentException} if it is not a valid {@code T}. */
        public <T> T as(Class<T> type) {
            return json.read(response.body(), Json.WIRE.constructType(type));
        }
    }

    Config(LockServiceClient client, String key) {
        super(client, "config", key);
    }

    /** Returns the current value, or throws {@link NotFoundException}. */
    public Value get() {
        return new Value(client.json, requester.send(read()));
    }

    /** Returns an earlier version, or throws {@link NotFoundException} if it is no longer in the history. */
    public Value get(long version) {
        return new Value(client.json, requester.send(read().query("version", version)));
    }

    /** Stores a {@code byte[]} as raw bytes, and any other value as JSON. */
    public Version put(Object value) {
        return requester.send(putCall(value)).as(Version.class);
    }

    /** Stores the value if the current one has this tag, and otherwise throws {@link PreconditionFailedException}. */
    public Version putIf(String etag, Object value) {
        if (etag.isBlank()) {
            throw new IllegalArgumentException("The ETag is empty. Use putIfAbsent to create a key.");
        }
        return requester.send(putCall(value).header("If-Match", etag)).as(Version.class);
    }

    /** Stores the value if the key does not exist, and otherwise throws {@link PreconditionFailedException}. */
    public Version putIfAbsent(Object value) {
        return requester.send(putCall(value).header("If-None-Match", "*")).as(Version.class);
    }

    /** Stores the value, and has the service delete the key when the lease ends. */
    public Version putWhileHeld(Lease lease, Object value) {
        return Requester.unchecked(() -> lease.sendAsHolder(putCall(value).query("leaseId", lease.id()))).as(Version.class);
    }

    /** Returns the retained versions, newest first. */
    public List<Version> history() {
        return requester.list(() -> Call.get(path + "/history"), Version.class);
    }

    /** Stores the value of an earlier version as a new version. */
    public Version rollBack(long version) {
        return requester.send(post("rollback", Fields.of("version", version))).as(Version.class);
    }

    /** Deletes the key. The reason goes to the audit log. */
    public void remove(@Nullable String reason) {
        requester.send(delete(reason));
    }

    /**
     * Calls the listener with the current value and then with each new one, until the task is closed. The argument is empty while the key
     * does not exist. Short-lived values may be skipped.
     */
    public BackgroundTask watch(Consumer<Optional<Value>> listener) {
        Objects.requireNonNull(listener, "listener");
        // Null before the first response, and empty while the key does not exist.
        AtomicReference<String> reported = new AtomicReference<>();
        return BackgroundTask.watch(this, () -> {
            String known = reported.get();
            Optional<Value> value;
            try {
                long wait = known == null ? 0 : Requester.POLL_TIME;
                Response response = requester.await(read().header("If-None-Match", known).waiting(wait, Waits.Kind.STANDING));
                if (response.status() == 304) {
                    return;
                }
                value = Optional.of(new Value(client.json, response));
            } catch (NotFoundException e) {
                value = Optional.empty();
            }
            reported.set(value.map(Value::etag).orElse(""));
            try {
                if (!reported.get().equals(known)) {
                    listener.accept(value);
                }
            } catch (RuntimeException e) {
                Threads.LOG.log(Level.WARNING, "The listener of " + this + " failed.", e);
            }
        });
    }

    private Call putCall(Object value) {
        return value instanceof byte[] bytes
                ? replace(null).content(bytes.clone(), "application/octet-stream")
                : replace(null).content(client.json.toBytes(value), "application/json");
    }
}
