"""A holder's view of one lease."""

from __future__ import annotations

import contextlib
import logging
import math
import os
import threading
from collections.abc import Callable, Iterator
from typing import Any

from .._background import run_detached
from .._clock import now
from .._http.endpoints import resource_of
from ..errors import LeaseLost, OutcomeUnknown, ServiceError, Unavailable

_log = logging.getLogger("lockservice")

MAX_SLEEP = 1.0
"""Timers stop while the machine is suspended, so a thread that waits for a deadline rereads the clock this often."""

_OUT_OF_TIME = "the delivery ran out of time (the queue's maxHoldMs)"


class DeadlineEvent(threading.Event):
    """An event that also counts as set once a deadline has passed.

    It reads the clock itself, so a process that was paused sees the deadline at once, before any other thread has run.
    """

    def __init__(self, time_left: Callable[[], float]) -> None:
        super().__init__()
        # Replaces the base class's lock with a reentrant one, so that a signal handler can set the event.
        self._cond = threading.Condition()
        self._time_left = time_left
        self._listeners: set[Callable[[], object]] = set()

    def is_set(self) -> bool:
        if not super().is_set() and self._time_left() <= 0:
            self.set()
        return super().is_set()

    def set(self) -> None:
        super().set()
        for listener in self._listeners.copy():
            listener()

    def wait(self, timeout: float | None = None) -> bool:
        end = math.inf if timeout is None else now() + timeout
        while not self.is_set():
            if now() >= end:
                return False
            super().wait(max(0, min(self._time_left(), end - now(), MAX_SLEEP)))
        return True

    @contextlib.contextmanager
    def listening(self, listener: Callable[[], object]) -> Iterator[None]:
        """Calls ``listener`` if the event is set before or during the block: on any thread, possibly more than once."""
        self._listeners.add(listener)
        try:
            if self.is_set():
                listener()
            yield
        finally:
            self._listeners.discard(listener)


class LeaseState:
    """Tracks the earliest time at which the service could expire the lease and grant the resource to another client.

    The lease is counted from the moment the request that granted or renewed it was *sent*, so network delays can only
    make the estimate too short. It counts as lost when a fifth of its TTL remains, which leaves time to stop working. A
    lease belongs to the process that acquired it: a forked child neither holds nor releases the lease.
    """

    def __init__(
        self,
        lease_id: str,
        fencing_token: int,
        ttl: float,
        expires_at: float,
        name: str = "a resource",
        route: str = "",
    ) -> None:
        self.name = name
        """The resource, such as ``locks/report``, for errors and log messages, which must not contain the lease id."""
        self.route = route
        """The path of the request that acquired the lease."""
        self.lease_id = lease_id
        self.fencing_token = fencing_token
        self.ttl = ttl
        self.renew_at = expires_at - ttl * 2 / 3
        self.resend_at = 0.0
        """When the last renewal is resent, or 0 if it has succeeded."""
        self.is_urgent = False
        """Whether an extra renewal is due at once. The success of an earlier renewal does not clear this flag."""
        self.is_in_use = False
        """Whether the application relies on the lease, so that its loss is logged.

        That begins with the renewals. For a message it ends with the handler, because the ack's result decides then.
        """
        self.is_out_of_time = False
        """Whether the service has rejected an extension because of the queue's ``max_hold``."""
        self.is_released = False
        self.is_stopping = False
        self.lost = DeadlineEvent(self.time_until_lost)
        self._expires_at = expires_at
        self._pending_releases: set[object] = set()
        self._is_renewal_rejected = False
        self._loss_logged = threading.Lock()
        """Only used as an atomic flag, and never released."""
        self._pid = os.getpid()

    @classmethod
    def from_grant(cls, grant: Any, sent_at: float, route: str) -> LeaseState:
        expires_at = sent_at + (grant["waitedMs"] + grant["ttlMs"]) / 1000
        name = resource_of(route) or route
        return cls(grant["leaseId"], grant["fencingToken"], grant["ttlMs"] / 1000, expires_at, name, route)

    @property
    def is_inherited(self) -> bool:
        return os.getpid() != self._pid

    @property
    def remaining(self) -> float:
        return self._expires_at - now()

    @property
    def lost_at(self) -> float:
        return self._expires_at - self.ttl / 5

    @property
    def is_held(self) -> bool:
        return not self.is_released and not self.lost.is_set()

    @property
    def needs_renewal(self) -> bool:
        if self.is_held:
            return True
        has_ended = self.is_released or self._is_renewal_rejected or self.time_until_lost() <= 0
        return self.is_stopping and not has_ended

    def stop_work(self) -> None:
        """Reports the lease as lost, but lets renewals continue, so that no other holder starts beside the work."""
        if not self.is_released:
            self._record_loss()
            self.is_stopping = True
            self.lost.set()

    def loss(self, rejection: LeaseLost | None = None) -> LeaseLost:
        """Returns the error for the holder. It keeps the other fields of the service's ``rejection``."""
        detail = f"The lease on {self.name} has expired or was revoked. Another client may hold the resource."
        if self.is_out_of_time:
            detail = f"The lease on {self.name} was lost: {_OUT_OF_TIME}."
        elif self.is_stopping:
            detail = f"The work on {self.name} must stop, because its client was closed or its consumer was stopped."
        problem = rejection.problem if rejection else {"code": "lease-lost"}
        return LeaseLost({**problem, "detail": detail})

    def log_loss(self) -> None:
        """Only the first call has an effect."""
        if self._loss_logged.acquire(blocking=False):
            cause = _OUT_OF_TIME if self.is_out_of_time else "it was revoked or could not be renewed in time"
            run_detached(lambda: _log.warning("The lease on %s was lost: %s.", self.name, cause))

    @contextlib.contextmanager
    def detecting_loss(self) -> Iterator[None]:
        """Surrounds a request that the service rejects if the lease has ended."""
        try:
            yield
        except LeaseLost as rejection:
            self.renewal_rejected()
            raise self.loss(rejection) from None

    def time_until_lost(self) -> float:
        if self.is_released:
            return math.inf
        return 0 if self.is_inherited else self.lost_at - now()

    def check(self) -> None:
        if self.is_inherited:
            detail = f"The lease on {self.name} belongs to the process that forked this one."
            raise LeaseLost({"code": "lease-lost", "detail": detail})
        if not self.is_held:
            raise self.loss()

    def extend(self, sent_at: float, duration: float) -> None:
        """Applies a renewal. Responses can arrive out of order, but none shortens a lease. A lost lease stays lost."""
        if self.needs_renewal:
            self._expires_at = max(self._expires_at, sent_at + duration)
            self.renew_at = self._expires_at - duration * 2 / 3
            self.resend_at = 0

    def renewal_rejected(self) -> None:
        """Records that a renewal or another request found the lease gone.

        The holder's own pending release may be the reason, so the loss is then deferred until that request has ended.
        The lease's deadline still applies meanwhile.
        """
        self._is_renewal_rejected = True
        if not self._pending_releases and not self.is_released:
            self.lost.set()

    @contextlib.contextmanager
    def pending_release(self) -> Iterator[None]:
        """Surrounds a request that may release the lease. Then reports a deferred loss, unless it was released."""
        request = object()
        try:
            self._pending_releases.add(request)
            yield
        except BaseException as error:
            if _may_have_been_applied(error) and not self.is_released:
                self.lost.set()  # Another client may hold the resource now.
            raise
        finally:
            self._pending_releases.discard(request)
            if self._is_renewal_rejected:
                self.renewal_rejected()

    def mark_released(self) -> bool:
        """Returns whether it is the caller's job to release the lease at the service."""
        if self.is_inherited or self.is_released:
            return False
        self._record_loss()
        self.is_released = True
        return True

    def _record_loss(self) -> None:
        """Notices a deadline that has passed, and logs a loss, before a release or a stop would hide it."""
        if self.lost.is_set() and self.is_in_use and not self.is_stopping:
            self.log_loss()


def _may_have_been_applied(error: BaseException) -> bool:
    if not isinstance(error, ServiceError) or isinstance(error, OutcomeUnknown):
        return True
    return not isinstance(error, Unavailable) and not 400 <= error.status < 500
