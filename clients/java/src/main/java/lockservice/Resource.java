package lockservice;

import java.util.Objects;
import java.util.function.Consumer;
import org.jetbrains.annotations.Nullable;

/** The handle of one named lock, counter, queue and so on. Handles are immutable and thread-safe, and creating one sends no request. */
public abstract class Resource {
    final LockServiceClient client;
    final Requester requester;
    final String path;

    private final String kind;
    private final String name;

    Resource(LockServiceClient client, String kind, String name) {
        this.client = client;
        this.kind = kind;
        this.name = name;
        path = "/v1/" + kind + "/" + Call.segment(name);
        requester = client.requester;
    }

    /** Returns the resource's name. */
    public final String name() {
        return name;
    }

    /** Returns the kind and the name, such as {@code locks/report}. */
    @Override
    public final String toString() {
        return kind + "/" + name;
    }

    final Call read() {
        return Call.get(path);
    }

    final Call post(String operation, @Nullable Fields fields) {
        return Call.post(path + "/" + operation, fields);
    }

    final Call replace(@Nullable Fields fields) {
        return Call.write("PUT", path, fields);
    }

    final Call delete(@Nullable String reason) {
        return Call.write("DELETE", path, null).query("reason", reason);
    }

    final BackgroundTask watchEvents(Consumer<Event> listener) {
        EventStream stream = new EventStream(requester, path + "/events", Objects.requireNonNull(listener, "listener"));
        return BackgroundTask.watch(this, stream::run);
    }
}
