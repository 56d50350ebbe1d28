package lockservice;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/**
 * Sends the calls that have a wait, so that a busy resource delays only its own calls. The numbered rules are those of "Waits" in
 * {@code clients/README.md}. Thread-safe.
 */
final class Waits {
    /** Selects the rules that apply to a call. */
    enum Kind {
        /** The wait of a consumer, a candidate or a poll for a change. It is sent at once. */
        STANDING,
        /** May try first, but never queues, because a later call may be satisfied sooner. */
        CONDITION,
        /** May try first, and queues behind the other calls for its resource. */
        COMPETING
    }

    private final Requester requester;
    private final WaitQueues queues = new WaitQueues();
    private final Slots firstTries = new Slots();
    private final Limiter lastTries = new Limiter();

    Waits(Requester requester) {
        this.requester = requester;
    }

    Response send(Call call) throws InterruptedException {
        long end = Clock.now() + call.wait;
        if (call.waitKind == Kind.STANDING) {
            return waitAtService(call, end);
        }
        Optional<Response> response = sendInTurn(call, end);
        if (response.isPresent()) {
            return response.get();
        }
        // Rule 3: the resource may be free, and only the service knows.
        Limiter.Sender lastTry = timeout -> new Round(requester, call, 0, Math.min(timeout, retryTimeLeft(call, end))).run();
        return lastTries.run(requester.retryTimeout, requester.closeSignal, lastTry);
    }

    /** The time that a call has spent in the client's queues is retry time only during an outage. */
    private long retryTimeLeft(Call call, long end) {
        long calledAt = end - call.wait;
        return requester.retryTimeout - requester.outage.since(calledAt);
    }

    /** Rules 1 and 2. Returns nothing if the wait ends in the client. */
    private Optional<Response> sendInTurn(Call call, long end) throws InterruptedException {
        // A call that must not queue is its own resource.
        Object resource = call.waitKind == Kind.COMPETING ? call.route : call;
        Threads.Blocking<Response> wait = () -> waitAtService(call, end);
        Turn<Response> turn = queues.enterWithoutTry(resource, wait);
        if (turn == null) {
            Optional<Response> response = tryFirst(call, resource, end);
            if (response.isPresent() || Clock.now() >= end) {
                return response;
            }
            turn = queues.enter(resource, wait);
        }
        return turn.await(end, requester.closeSignal);
    }

    /** Returns nothing if the resource is busy, or if the wait ends before the try gets a slot. */
    private Optional<Response> tryFirst(Call call, Object resource, long end) throws InterruptedException {
        while (true) {
            try {
                Turn<Optional<Response>> turn = firstTries.enter(() -> tryInSlot(call, resource, end));
                return turn.await(end, requester.closeSignal).orElse(Optional.empty());
            } catch (LockServiceException e) {
                if (!e.problem.isStoreFull() || Clock.now() + e.problem.retryAfterNanos() >= end) {
                    throw e;
                }
                // Other calls may need no storage, so the slot is free during this pause.
                requester.backOff(call.path(), e, 0);
            }
        }
    }

    private Optional<Response> tryInSlot(Call call, Object resource, long end) throws InterruptedException {
        if (queues.hasOpenWait(resource)) {
            return Optional.empty();
        }
        try {
            Response response = new Round(requester, call, 0, Math.max(retryTimeLeft(call, end), end - Clock.now())).run();
            return isEmptyDequeue(response) && Clock.now() < end ? Optional.empty() : Optional.of(response);
        } catch (LockServiceException e) {
            if (isBusy(e) && Clock.now() < end) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Response waitAtService(Call call, long end) throws InterruptedException {
        while (true) {
            long remaining = Math.max(1, end - Clock.now());
            try {
                return new Round(requester, call, remaining, retryTimeLeft(call, end)).run();
            } catch (LockServiceException e) {
                // A longer wait can time out at the service if its resend is late, as after a suspension of the process.
                if (remaining <= Call.MAX_WAIT || !isWaitTimeout(e.problem) || Clock.now() >= end) {
                    throw e;
                }
                requester.closeSignal.sleep(Math.min(Requester.MAX_BACKOFF, end - Clock.now()));
            }
        }
    }

    private static boolean isEmptyDequeue(Response response) {
        JsonNode messages = response.parse().path("messages");
        return messages.isArray() && messages.isEmpty();
    }

    /** Whether a try got a rejection that a wait may outlast. */
    private static boolean isBusy(LockServiceException failure) {
        return !failure.isTransient() && (failure.status() == 404 || failure.status() == 409 || failure instanceof RateLimitedException);
    }

    private static boolean isWaitTimeout(Problem problem) {
        return switch (problem.code()) {
            case "lock-held", "no-permits", "not-elected", "not-loaded", "too-few-members" -> true;
            default -> false;
        };
    }
}
