package lockservice;

import java.time.Duration;
import java.util.Optional;

/** Stand-ins for the types of ShedLock that the adapter in docs/guides/spring.md uses. */
public interface ShedLock {
    record LockConfiguration(String getName, Duration getLockAtMostFor, Duration getLockAtLeastFor) {}

    interface LockProvider {
        Optional<SimpleLock> lock(LockConfiguration configuration);
    }

    interface SimpleLock {}

    abstract class AbstractSimpleLock implements SimpleLock {
        protected AbstractSimpleLock(LockConfiguration configuration) {}

        protected abstract void doUnlock();

        protected abstract Optional<SimpleLock> doExtend(LockConfiguration configuration);
    }
}
