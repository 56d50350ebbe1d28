package lockservice;

/**
 * Processes the messages of a queue. Delivery is at least once, so a handler must be idempotent.
 *
 * @param <T> the type of the messages' bodies
 */
@FunctionalInterface
public interface MessageHandler<T> {
    /**
     * Processes one message. Returning acknowledges it, and throwing returns it to the queue. The thread is interrupted if the message's
     * lease is lost or the worker's shutdown timeout elapses; the message is then redelivered even if this method returns normally.
     * Returning with the interrupt status set is a failure too. For another outcome, call {@link Message#release} or
     * {@link Message#reject}, and return.
     */
    void handle(Message<T> message) throws Exception;
}
