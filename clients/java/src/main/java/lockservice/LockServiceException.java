package lockservice;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Optional;
import org.jetbrains.annotations.Nullable;

/** The service rejected a request or did not respond. The common failures have subclasses; test {@link #code} for the others. */
public class LockServiceException extends RuntimeException {
    private static final long serialVersionUID = 1;

    final Problem problem;

    LockServiceException(Problem problem, @Nullable Throwable cause) {
        super(problem.detail() + " (" + problem.code() + ")", cause);
        this.problem = problem;
    }

    /**
     * Returns the service's stable error code, such as {@code lock-held}. The client adds {@code unreachable}, {@code interrupted},
     * {@code client-closed}, and {@code http-200} for a successful response that is not from the service.
     */
    public String code() {
        return problem.code();
    }

    /** Returns the HTTP status, or 0 if there was no response. */
    public int status() {
        return problem.status();
    }

    /** Returns how long to wait before a retry, if the service said so. */
    public Optional<Duration> retryAfter() {
        return Optional.ofNullable(problem.retryAfter());
    }

    /** Returns the RFC 9457 problem details, such as the {@code holders} of a lock, or an empty object. Lease ids are removed. */
    public JsonNode details() {
        return problem.fields().deepCopy();
    }

    /** Returns whether the service was unavailable or overloaded, so that the same call may succeed later. */
    public boolean isTransient() {
        return problem.isTransient();
    }
}
