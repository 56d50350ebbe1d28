"""The retry policy. It performs no I/O, so both transports share it."""

from __future__ import annotations

import logging
import math
import random

from .._clock import now
from ..errors import (
    LeaseLost,
    OutcomeUnknown,
    ServiceError,
    Unavailable,
    is_instance_failure,
    is_out_of_files,
    is_store_full,
)
from .messages import MAX_WAIT, Request
from .outage import Outage

_log = logging.getLogger("lockservice")

ATTEMPT_TIMEOUT = 8.0
"""Seconds of silence after which an attempt or a stream fails. A healthy instance is silent for at most 3 s."""

_RESEND_AFTER = 540.0

_MIN_ATTEMPT_TIMEOUT = 1.0
"""The minimum timeout of an attempt, even at the deadline. Aborting a write sooner would leave its outcome unknown."""

_KEY_LIFETIME = 110.0
"""The service keeps an idempotency key for two minutes. The other ten seconds are for the retry to reach it."""

_FIRST_BACKOFF, _MAX_BACKOFF = 0.05, 1.0
LOG_INTERVAL = 10.0


class ResendDue(Exception):
    """Ends a healthy attempt whose wait is about to time out at the service, which would cost its queue position."""


class Retry:
    """Tracks the attempts of one request.

    Retries end after ``timeout`` seconds. Time that the request spent waiting in the service does not count. A request
    that has a wait is retried at least until that wait has elapsed. But a request whose duplicate could do harm is
    retried only while the service still knows the key of every attempt that may have been applied.
    """

    def __init__(self, request: Request, timeout: float, instances: int, outage: Outage) -> None:
        self._request = request
        self._instances = instances
        self._outage = outage
        self._timeout = timeout
        self._attempts = 0
        self._instance_failures = 0
        self._sent_at = now()
        self._key_expires_at = math.inf
        self._wait_ends_at = self._sent_at + request.wait
        self._timeout_at = self._timeout_from(self._sent_at)
        self._backoff = _FIRST_BACKOFF
        self._next_log_at = 0.0
        self._failure: ServiceError | None = None
        self._in_flight = False
        self._needs_resend = False
        self.follows_failure = False
        """Whether the previous attempt counted against its instance."""

    @property
    def had_unknown_outcome(self) -> bool:
        return isinstance(self._failure, OutcomeUnknown)

    @property
    def may_have_been_applied(self) -> bool:
        return self._in_flight or self.had_unknown_outcome

    @property
    def _deadline(self) -> float:
        deadline = min(max(self._timeout_at, self._wait_ends_at), self._key_expires_at)
        return min(deadline, self._request.cutoff()) if self._request.cutoff else deadline

    def leave_queue(self, responded_at: float, failure: ServiceError | None) -> None:
        """Restarts the timeout of a call that was queued. In an outage, it counts from the last good response."""
        self._timeout_at = self._timeout_from(max(self._sent_at, responded_at) if failure else now())
        if failure and now() >= self._deadline:
            detail = f"Nothing was sent, because the calls ahead of this one failed. {failure.problem.get('detail')}"
            raise Unavailable({"code": "unreachable", "detail": detail})

    def begin_attempt(self) -> tuple[Request, float]:
        """Returns the request to send and its inactivity timeout."""
        self._sent_at = now()
        if self._failure and self._sent_at > self._key_expires_at:
            raise self._failure  # The process was suspended between two attempts.
        request = self._request
        if self._attempts and request.wait:
            request = request.with_wait(max(0, self._wait_ends_at - self._sent_at))
        self._attempts += 1
        self._needs_resend = request.wait > MAX_WAIT
        self._in_flight = True
        return request, min(ATTEMPT_TIMEOUT, request.wait + max(_MIN_ATTEMPT_TIMEOUT, self._deadline - self._sent_at))

    def on_heartbeat(self) -> None:
        """Raises ``ResendDue`` when a waiting attempt must be resent."""
        if self._needs_resend and now() - self._sent_at >= _RESEND_AFTER:
            raise ResendDue()

    def resending(self) -> None:
        """Records that an attempt ended with ``ResendDue``. It may have been applied at that moment."""
        self.follows_failure = False
        self._record(OutcomeUnknown({"code": "unreachable", "detail": "The wait was interrupted."}))

    def counts_as_success(self, error: ServiceError) -> bool:
        """Whether the error may only mean that an earlier attempt has already ended the leases."""
        return self._request.ends_leases and self.had_unknown_outcome and isinstance(error, LeaseLost)

    def delay_after(self, error: ServiceError) -> float:
        """Returns the seconds until the next attempt, or raises the call's final error."""
        self._in_flight = False
        if self._request.on_failure:
            self._request.on_failure()
        if not error.is_transient:
            if self.had_unknown_outcome and error.status in (401, 403):
                # The service checks the credentials before it looks for the idempotency record.
                raise OutcomeUnknown(error.problem) from error
            self._failure = None
            raise error
        failure = self._record(error)
        self.follows_failure = is_instance_failure(error)
        self._timeout_at += max(0, min(now(), self._wait_ends_at) - self._sent_at)

        # Jitter keeps clients that failed at the same moment from retrying at the same moment.
        delay = self._backoff * random.uniform(0.5, 1)
        self._backoff = min(2 * self._backoff, _MAX_BACKOFF)
        # Retry-After on a failure describes one instance, so it applies only after all instances have been tried.
        self._instance_failures += is_instance_failure(error)
        if error.retry_after and (not is_instance_failure(error) or self._instance_failures % self._instances == 0):
            delay = error.retry_after * random.uniform(1, 1.25)
        if is_store_full(failure) and not self._request.ends_leases:
            # Retries would keep the call's slot from the calls that still work, so only a wait continues.
            delay = min(delay, self._wait_ends_at - now())
            if delay < (error.retry_after or 0):
                raise failure
        elif now() + delay >= self._deadline:
            raise failure

        level = logging.DEBUG
        # A resent wait can arrive before the service has noticed the end of the previous attempt. That is no fault.
        if self._request.is_part_of_wait and now() >= self._next_log_at and error.code != "idempotency-in-progress":
            level, self._next_log_at = logging.WARNING, now() + LOG_INTERVAL
        _log.log(level, "%r failed, retrying: %s", self._request, error)
        return delay

    def _timeout_from(self, start: float) -> float:
        """Returns when the timeout ends. It starts earlier for a waiting call that was queued during this outage."""
        queued_in_outage_at = max(self._request.called_at, self._outage.started_at)
        return max(min(start, queued_in_outage_at) + self._timeout, start + self._request.min_retry_time)

    def _record(self, error: ServiceError) -> ServiceError:
        self._failure = self._classify(error)
        if self.had_unknown_outcome and not self._request.is_harmless:
            self._key_expires_at = min(self._key_expires_at, self._sent_at + _KEY_LIFETIME)
        return self._failure

    def _classify(self, error: ServiceError) -> ServiceError:
        """Once any attempt of a write may have been applied, later failures leave its outcome unknown."""
        if self._request.method == "GET":
            return Unavailable(error.problem) if isinstance(error, OutcomeUnknown) else error
        if isinstance(error, OutcomeUnknown):
            return error
        if isinstance(self._failure, OutcomeUnknown) and is_out_of_files(error):
            return self._failure  # The new error would claim that nothing was sent.
        if self.had_unknown_outcome or error.code == "idempotency-in-progress":
            return OutcomeUnknown(error.problem)
        return error
