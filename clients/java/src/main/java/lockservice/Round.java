package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.net.http.HttpTimeoutException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jetbrains.annotations.Nullable;

/** The attempts of a call that share one idempotency key. One thread at a time uses a round. */
final class Round {
    private static final long FIRST_BACKOFF = MILLISECONDS.toNanos(50);

    /** The timeout of an attempt near the deadline. Aborting a write sooner would needlessly leave its outcome unknown. */
    static final long MIN_ATTEMPT_TIME = SECONDS.toNanos(1);

    /**
     * Limits the retries of a write after an attempt with an unknown outcome. The service keeps an idempotency record for two minutes, and
     * would apply a later retry again. The remaining 10 s allow the last retry to connect and arrive.
     */
    static final long MAX_UNKNOWN_TIME = SECONDS.toNanos(110);

    private final Requester requester;
    private final Call call;
    private final Call.Request request;
    private long wait;
    private long retryTimeout;
    private CloseSignal closeSignal;
    private boolean logsOutages;

    /** Whether an attempt may have been applied although it failed. */
    private boolean mayBeApplied;

    /** The time on {@link Requester#recordClock} after which a retry could be applied a second time. */
    private long recordExpiry = Long.MAX_VALUE;

    private @Nullable LockServiceException lastFailure;

    /** For a call that has a wait, a round without one is a try. */
    Round(Requester requester, Call call, long wait, long retryTimeout) {
        this.requester = requester;
        this.call = call;
        this.wait = wait;
        this.retryTimeout = retryTimeout;
        closeSignal = call.isCleanup ? CloseSignal.NEVER : requester.closeSignal;
        logsOutages = call.wait > 0;
        Call.Request serialized = call.toRequest(wait);
        request = call.needsKey ? serialized.with("Idempotency-Key", UUID.randomUUID().toString()) : serialized;
    }

    /** Sends the request with retries. If the call ends without a definite response, it is withdrawn in the background. */
    Response run() throws InterruptedException {
        // Omitting waitMs is not enough for a try, because once then waits for 10 s.
        boolean isTry = wait == 0 && call.wait > 0;
        try {
            Response response = retry(isTry ? request.waitingAtMost(0) : request);
            call.onResponse.accept(response);
            return response;
        } catch (InterruptedException e) {
            InterruptedException interrupted = new InterruptedException("Interrupted during " + call.method + " " + call.path() + ".");
            interrupted.initCause(mayBeApplied ? outcomeUnknown() : lastFailure);
            withdraw();
            throw interrupted;
        } catch (ClientClosedException e) {
            LockServiceException closed = e.problem.toException(mayBeApplied ? outcomeUnknown() : lastFailure);
            withdraw();
            throw closed;
        } catch (OutcomeUnknownException e) {
            withdraw();
            throw e;
        }
    }

    Response runOnce(String url) throws InterruptedException {
        closeSignal = CloseSignal.NEVER;
        return attempt(url, request, Exchange.MAX_SILENCE, Clock.FOREVER).orElseThrow();
    }

    /** Retries until the wait has elapsed and the retry timeout is used up. Time spent waiting in the service is not retry time. */
    private Response retry(Call.Request first) throws InterruptedException {
        long start = Clock.now();
        long deadline = start + Math.max(wait, retryTimeout);
        long waited = 0;
        boolean followsFailure = false;
        long backoff = FIRST_BACKOFF;
        int failures = 0;
        for (int attempts = 1; ; attempts++) {
            long sentAt = Clock.now();
            long waitLeft = Math.max(0, start + wait - sentAt);
            long timeout = Math.min(Exchange.MAX_SILENCE, waitLeft + Math.max(deadline - sentAt, MIN_ATTEMPT_TIME));
            long resendAt = waitLeft > Call.MAX_WAIT ? sentAt + requester.resendInterval : Clock.FOREVER;
            LockServiceException failure;
            try {
                Call.Request next = attempts > 1 && wait > 0 ? first.waitingAtMost(waitLeft) : first;
                Optional<Response> response = attempt(requester.instances.select(call.route, !followsFailure), next, timeout, resendAt);
                if (response.isPresent()) {
                    return mayBeApplied ? response.get().asDuplicate() : response.get();
                }
                waited += requester.resendInterval;
                backoff = FIRST_BACKOFF;
                followsFailure = false;
                continue;
            } catch (ClientClosedException e) {
                throw e;
            } catch (LockServiceException e) {
                failure = e;
            }
            requester.outage.record(failure.problem);
            call.onFailedAttempt.run();
            if (call.endsLease && mayBeApplied && failure instanceof LeaseLostException) {
                return Response.ofEndedLease(sentAt);
            }
            // An attempt near the deadline gets less time than the service needs to report an outage, so its timeout would hide the cause.
            boolean wasCutShort = failure.getCause() instanceof HttpTimeoutException && timeout < Exchange.MAX_SILENCE;
            // "Nothing was sent" must not explain an unknown outcome, whichever of the two attempts came first.
            boolean keepsLast = Exchange.isOutOfFiles(failure) ? mayBeApplied : wasCutShort && !Exchange.isOutOfFiles(lastFailure);
            lastFailure = keepsLast && lastFailure != null ? lastFailure : failure;
            if (!failure.isTransient()) {
                // The service checks credentials before it looks up the idempotency key, so this says nothing about earlier attempts.
                boolean isRejectedEarly = failure.status() == 401 || failure.status() == 403;
                throw mayBeApplied && isRejectedEarly ? outcomeUnknown() : failure;
            }

            long now = Clock.now();
            waited += Math.min(now - sentAt, waitLeft);
            long shutdownDeadline = Math.max(start, call.stoppedAt.getAsLong()) + Requester.CLEANUP_TIMEOUT;
            deadline = Math.min(start + Math.max(wait, retryTimeout + waited), shutdownDeadline);
            if (failure.problem.isStoreFull() && !call.endsLease && !mayBeApplied) {
                deadline = start + wait;
            }
            followsFailure = failure.problem.isInstanceFailure();
            if (followsFailure) {
                failures++;
            }
            long retryAfter = requester.retryAfter(failure.problem, failures);
            if (now + retryAfter >= deadline || requester.recordClock.getAsLong() + retryAfter > recordExpiry) {
                break;
            }
            // A resend can arrive before the service has noticed the end of the previous attempt, which is not an outage.
            if (logsOutages && !failure.code().equals(Problem.IN_PROGRESS)) {
                requester.logOutage(call.path(), failure);
            }
            closeSignal.sleep(Math.min(deadline - now, Math.max(Clock.jitter(retryAfter, 0.25), Clock.jitter(backoff / 2, 1))));
            backoff = Math.min(2 * backoff, Requester.MAX_BACKOFF);
            if (requester.recordClock.getAsLong() > recordExpiry) {
                // The delay can last any time if the process is suspended.
                break;
            }
        }
        throw mayBeApplied ? outcomeUnknown() : lastFailure;
    }

    /**
     * Sends the request to one instance, and once more if the instance rejects credentials that have been replaced since. The result is
     * empty if the request is still waiting at {@code resendAt}.
     */
    private Optional<Response> attempt(String url, Call.Request next, long timeout, long resendAt) throws InterruptedException {
        for (boolean isFirst = true; ; isFirst = false) {
            closeSignal.check();
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Exchange exchange = new Exchange(requester, url, next, timeout, closeSignal);
            Response response = receive(exchange, resendAt);
            if (response == null) {
                return Optional.empty();
            }
            if (response.status() < 300 || response.status() == 304) {
                requester.probes.afterResponse(url);
                return Optional.of(response);
            }
            if (response.status() == 401 && isFirst && requester.credentials.hasReplaced(exchange.identity())) {
                continue;
            }
            Problem problem = exchange.rejectedWith(response);
            if (!problem.isInstanceFailure()) {
                requester.probes.afterResponse(url);
            }
            if (problem.isAmbiguous()) {
                recordUnknownOutcome(exchange);
            }
            throw call.isRead() && problem.code().equals("outcome-unknown")
                    ? new UnavailableException(problem, null)
                    : problem.toException(null);
        }
    }

    private @Nullable Response receive(Exchange exchange, long resendAt) throws InterruptedException {
        Response response = null;
        try (exchange) {
            response = exchange.awaitEnd(resendAt) ? exchange.awaitResponse() : null;
            return response;
        } finally {
            if (response == null && exchange.mayHaveBeenSent()) {
                recordUnknownOutcome(exchange);
            }
        }
    }

    private void recordUnknownOutcome(Exchange exchange) {
        mayBeApplied |= !call.isRead();
        if (call.needsKey && !call.isDuplicateHarmless) {
            recordExpiry = Math.min(recordExpiry, exchange.startedAt + MAX_UNKNOWN_TIME);
        }
    }

    /**
     * Resends the request with the same key and no wait. That removes the earlier attempt from the queue of waiters, and reveals a grant
     * that crossed the cancellation.
     */
    private void withdraw() {
        Function<Response, @Nullable Call> undo = call.undo;
        if (undo == null || !mayBeApplied) {
            return;
        }
        wait = 0;
        logsOutages = false;
        retryTimeout = requester.cleanupRetryTimeout();
        closeSignal = CloseSignal.NEVER;
        requester.withdrawals.add(call.path(), () -> undo.apply(retry(request.waitingAtMost(0))));
    }

    private OutcomeUnknownException outcomeUnknown() {
        Problem last = lastFailure == null ? Problem.local("", "No response has arrived.") : lastFailure.problem;
        String detail = "The request may or may not have been applied. " + last.detail();
        return new OutcomeUnknownException(new Problem("outcome-unknown", last.status(), detail, null, last.fields()), lastFailure);
    }
}
