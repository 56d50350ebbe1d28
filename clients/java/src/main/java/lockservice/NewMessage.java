package lockservice;

import java.util.Objects;

/**
 * A message for {@link DistributedQueue#enqueueAll}, with its own options.
 *
 * @param <T> the type of the body
 */
public record NewMessage<T>(T body, MessageOptions options) {
    /** Creates a message with options. */
    public NewMessage {
        Objects.requireNonNull(body, "body");
        Objects.requireNonNull(options, "options");
    }

    /** Creates a message with {@link MessageOptions#DEFAULT}. */
    public NewMessage(T body) {
        this(body, MessageOptions.DEFAULT);
    }
}
