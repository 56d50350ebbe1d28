package lockservice;

import java.time.Duration;

/** Changes to the settings of a queue. Immutable: each {@code with} method returns a changed copy. */
public final class QueueSettings {
    /** Changes nothing: an existing queue keeps its settings, and a new queue gets the service's defaults. */
    public static final QueueSettings DEFAULT = new QueueSettings(Fields.NONE);

    final Fields fields;

    private QueueSettings(Fields fields) {
        this.fields = fields;
    }

    /** Sets the maximum number of messages. The default is 100,000. */
    public QueueSettings withMaxLength(int maxLength) {
        return new QueueSettings(fields.with("maxLength", maxLength));
    }

    /** Sets how often a message is delivered before it becomes a dead letter. The default is 16, and 0 means unlimited. */
    public QueueSettings withMaxDeliveries(int maxDeliveries) {
        return new QueueSettings(fields.with("maxDeliveries", maxDeliveries));
    }

    /** Sets the delay after a message's first nack, by default 1 s, which doubles with each further delivery up to {@code max}. */
    public QueueSettings withBackoff(Duration first, Duration max) {
        return new QueueSettings(fields.with("backoffMs", first).with("maxBackoffMs", max));
    }

    /** Sets the delay after a message's first nack, and keeps the maximum. */
    public QueueSettings withBackoff(Duration first) {
        return new QueueSettings(fields.with("backoffMs", first));
    }

    /** Sets the longest delay after a nack, by default 5 minutes, and keeps the first. */
    public QueueSettings withMaxBackoff(Duration max) {
        return new QueueSettings(fields.with("maxBackoffMs", max));
    }

    /**
     * Limits how long a handler keeps its message, up to 7 days: the first extension after that time interrupts the handler, and the
     * delivery fails. The default, zero, means no limit.
     */
    public QueueSettings withMaxHold(Duration maxHold) {
        return new QueueSettings(fields.with("maxHoldMs", maxHold));
    }

    /** Lets the later messages of a group continue after a dead letter, and thus overtake it. */
    public QueueSettings withContinueOnDeadLetter() {
        return new QueueSettings(fields.with("onDeadLetter", "continue"));
    }

    /** Makes a dead letter block the later messages of its group, which is the default of a new queue. */
    public QueueSettings withStopOnDeadLetter() {
        return new QueueSettings(fields.with("onDeadLetter", "stop"));
    }

    /** Sets how long a deduplication key applies, up to an hour. The default is 5 minutes. */
    public QueueSettings withDeduplicationWindow(Duration window) {
        return new QueueSettings(fields.with("deduplicate", "window").with("deduplicationWindowMs", window));
    }

    /** Makes a deduplication key apply for as long as its message is in the queue. */
    public QueueSettings withDeduplicationUntilAcked() {
        return new QueueSettings(fields.with("deduplicate", "until-acked").with("deduplicationWindowMs", null));
    }
}
