package lockservice;

import org.jetbrains.annotations.Nullable;

/**
 * A request with a minimum hold time came after, or waited for, a run of the job that ended normally. Do not retry it. {@link #details} has
 * the {@code owner} and the {@code fencingToken} of that run, and {@code availableInMs}.
 */
public final class AlreadyRanException extends LockServiceException {
    private static final long serialVersionUID = 1;

    AlreadyRanException(Problem problem, @Nullable Throwable cause) {
        super(problem, cause);
    }
}
