package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jetbrains.annotations.Nullable;

/** Reads server-sent events, and reconnects through outages. */
final class EventStream {
    private final Requester requester;
    private final String path;
    private final Consumer<Event> listener;
    private @Nullable String lastId;
    private int failures;

    EventStream(Requester requester, String path, Consumer<Event> listener) {
        this.requester = requester;
        this.path = path;
        this.listener = listener;
    }

    /** Runs until the thread is interrupted, or the service rejects the stream with an error that is not transient. */
    void run() throws InterruptedException {
        while (true) {
            try {
                connect(requester.instances.select(path, false));
                requester.closeSignal.sleep(Requester.MAX_BACKOFF);
            } catch (LockServiceException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                requester.backOff(path, e, ++failures);
            }
        }
    }

    private void connect(String url) throws InterruptedException {
        Call.Request request = Call.get(path).header("Accept", "text/event-stream").header("Last-Event-ID", lastId).toRequest(0);
        try (Exchange exchange = new Exchange(requester, url, request, Exchange.MAX_SILENCE, requester.closeSignal)) {
            int status = exchange.awaitStatus();
            if (status == 200) {
                failures = 0;
                read(exchange);
            } else if (status != 401 || !requester.credentials.hasReplaced(exchange.identity())) {
                throw exchange.rejectedWith(exchange.awaitResponse()).toException(null);
            }
        }
    }

    private void read(Exchange exchange) throws InterruptedException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        Map<String, String> fields = new HashMap<>();
        for (byte[] data = exchange.awaitData(); data.length > 0; data = exchange.awaitData()) {
            for (byte next : data) {
                if (next != '\n') {
                    line.write(next);
                    continue;
                }
                String[] field = line.toString(UTF_8).strip().split(": ?", 2);
                line.reset();
                if (field.length == 2) {
                    fields.put(field[0], field[1]);
                } else if (field[0].isEmpty()) {
                    dispatch(fields);
                    fields.clear();
                }
            }
        }
    }

    private void dispatch(Map<String, String> fields) {
        lastId = fields.getOrDefault("id", lastId);
        if (fields.containsKey("data")) {
            try {
                listener.accept(new Event(fields.getOrDefault("event", "message"), Json.WIRE.readTree(fields.get("data"))));
            } catch (IOException | RuntimeException e) {
                Threads.LOG.log(Level.WARNING, "An event of " + path + " could not be handled.", e);
            }
        }
    }
}
