# Generated from _async/lease.py by scripts/generate_sync.py. Do not edit.
"""Leases, and the base class of the resources that grant them."""

from __future__ import annotations

import contextlib
import functools
import math
from collections.abc import Callable
from typing import Any, Generic, TypeVar, cast

from .._clock import Duration, to_ms, to_seconds, wait_seconds
from .._http.messages import renewing_request
from .._http.wait_queues import WaitKind
from .._leases.state import LeaseState
from ..errors import OutcomeUnknown, ServiceError
from .resource import Resource
from .runtime import (
    LostEvent,
    call,
    check_decorated,
    current_caller,
    interrupt_on_loss,
    lost_event,
    wait_for_cleanup,
)
from .session import Session

LeaseT = TypeVar("LeaseT", bound="Lease")
FunctionT = TypeVar("FunctionT", bound=Callable[..., Any])


class Lease:
    """A held lock, permit, leadership or membership. It is renewed in the background until it is released.

    If renewals fail, the lease counts as lost before another client can be granted the resource. Call ``check()``
    before each step that needs the lease, and send ``fencing_token`` with writes to storage that can check it.

    As a context manager, the lease is released at the end of the block. Leaving the block raises ``LeaseLost`` if the
    lease was lost. With asyncio, the loss also cancels the block. A forked child does not inherit the lease.
    """

    def __init__(self, resource: Resource, state: LeaseState) -> None:
        self._resource = resource
        self._session = resource._session
        self._state = state
        self._block = contextlib.ExitStack()

    def __repr__(self) -> str:
        status = "held" if self.is_held else "lost" if self._state.lost.is_set() else "released"
        return f"<{type(self).__name__} {self.name!r} fencing_token={self.fencing_token} {status}>"

    @property
    def name(self) -> str:
        """The name of the resource."""
        return self._resource.name

    @property
    def lease_id(self) -> str:
        """The secret that identifies the lease, for example in a transaction. Do not log it."""
        return self._state.lease_id

    @property
    def fencing_token(self) -> int:
        """Increases with every exclusive grant, so storage can reject writes from an earlier holder."""
        return self._state.fencing_token

    @property
    def lost(self) -> LostEvent:
        """Set when the lease was revoked, the client was closed, or failed renewals leave only a fifth of the TTL."""
        return lost_event(self._state)

    @property
    def is_held(self) -> bool:
        """Whether the lease is neither lost nor released. This reads the local clock and sends no request."""
        return self._state.is_held

    @property
    def remaining(self) -> float:
        """The minimum number of seconds until the service expires the lease, if no further renewal succeeds."""
        return self._state.remaining

    def check(self) -> None:
        """Raises ``LeaseLost`` unless the lease is held. This reads the local clock and sends no request."""
        self._state.check()

    def renew(self) -> None:
        """Renews the lease now, in addition to the automatic renewals. Raises ``LeaseLost`` if it has ended."""
        self.check()
        request = renewing_request("/v1/leases/renew", {"leaseIds": [self.lease_id]})
        response = self._session.transport.send(request)
        if renewed := response.json()["renewed"]:
            self._state.extend(response.sent_at, renewed[0]["ttlMs"] / 1000)
        elif self.is_held:
            self._state.lost.set()
        self.check()

    def release(self) -> None:
        """Releases the lease. Calling it again has no effect, and cancelling the call does not stop the release.

        It raises no service errors: if the service is unavailable, a warning is logged and the lease expires.
        """
        # The release counts as work, so that a signal handler that interrupts it does not wait for it in close().
        lease_manager = self._session.lease_manager
        try:
            lease_manager.begin_work(self._state, current_caller())
            wait_for_cleanup(lease_manager.release(self._state))
        finally:
            lease_manager.end_work(self._state)

    def __enter__(self: LeaseT) -> LeaseT:
        if not self._session.lease_manager.begin_work(self._state, current_caller()):
            self.release()
            raise RuntimeError("The client is closed.")
        self._block.enter_context(interrupt_on_loss(self._state))
        return self

    def __exit__(self, error_type: Any, error: BaseException | None, traceback: Any) -> None:
        try:
            self._block.__exit__(error_type, error, traceback)
        finally:
            self.release()
        if error is None and self._state.lost.is_set() and not self._state.is_inherited:
            raise self._state.loss()


class Acquirable(Resource, Generic[LeaseT]):
    """A resource that is held for a ``with`` block or for each call of a decorated function. It is not reentrant.

    Threads or tasks may share one handle: each of them acquires its own lease.
    """

    _action = "acquire"
    _owner_field = "owner"
    _wait_kind = WaitKind.COMPETING
    _timeout_code: str | None = None
    """The error code for a resource that is taken, or None if the operation never waits."""
    _kind_in_warning: str | None = None
    """What the warning about a long wait calls the resource, or None if a long wait is normal."""

    def __init__(
        self, session: Session, name: str, ttl: Duration, wait: Duration | None, options: dict[str, Any]
    ) -> None:
        super().__init__(session, name)
        self._options: dict[str, Any] = {**options, "ttlMs": to_ms(to_seconds("ttl", ttl))}
        self._wait = None if wait is None else wait_seconds(wait)
        self._entered: dict[object, list[LeaseT]] = {}

    def __call__(self, function: FunctionT) -> FunctionT:
        """Decorates a function, so that every call holds the resource."""
        check_decorated(function)

        @functools.wraps(function)
        def wrapper(*args: Any, **kwargs: Any) -> Any:
            with self._acquire():
                return call(function, *args, **kwargs)

        return cast(FunctionT, wrapper)

    def __enter__(self) -> LeaseT:
        lease = self._acquire()
        lease.__enter__()
        self._entered.setdefault(current_caller(), []).append(lease)
        return lease

    def __exit__(self, error_type: Any, error: BaseException | None, traceback: Any) -> None:
        caller = current_caller()
        if caller not in self._entered:
            # Frameworks can end a generator-based block on another thread or task than the one that began it.
            callers = list(self._entered)
            if len(callers) != 1:
                raise RuntimeError(f"Cannot determine which lease of {self!r} to release. Use one handle per block.")
            caller = callers[0]
        lease = self._entered[caller].pop()
        if not self._entered[caller]:
            del self._entered[caller]
        lease.__exit__(error_type, error, traceback)

    def _acquire(self) -> LeaseT:
        if self._wait is not None or self._timeout_code is None:
            return self._request_lease(self._wait)
        if self._kind_in_warning is None:
            return self._request_lease(math.inf)
        with self._session.long_waits.tracking(f"{self._kind_in_warning} {self.name!r}"):
            return self._request_lease(math.inf)

    def _try_acquire(self) -> LeaseT | None:
        try:
            return self._request_lease(self._wait or 0)
        except ServiceError as error:
            if error.code != self._timeout_code:
                raise
            return None

    def _request_lease(self, wait: float | None) -> LeaseT:
        # The default owner contains the process id, so it is read now: the handle may have been created before a fork.
        body: dict[str, Any] = {self._owner_field: self._session.owner, **self._options}
        path = self._path(self._action)
        grant, state = self._session.acquire(path, body, wait, self._wait_kind, self._timeout_code)
        return self._without_lease(grant) if state is None else self._new_lease(grant, state)

    def _new_lease(self, grant: Any, state: LeaseState) -> LeaseT:
        raise NotImplementedError

    def _without_lease(self, body: Any) -> LeaseT:
        raise OutcomeUnknown({"code": "unreachable", "detail": "The response contains no lease."})
