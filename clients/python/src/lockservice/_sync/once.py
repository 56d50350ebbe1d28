# Generated from _async/once.py by scripts/generate_sync.py. Do not edit.
"""Values that one client computes while the others wait for the result."""

from __future__ import annotations

from dataclasses import replace
from types import EllipsisType
from typing import Any, NoReturn

from .._clock import Duration, to_ms, to_seconds
from .._conditions import condition
from .._http.messages import keyed_request
from .._leases.state import LeaseState
from .lease import Acquirable, Lease
from .resource import Resource


class Turn(Lease):
    """The cached value, or the job of computing it.

    If ``is_loader`` is false, ``value`` is the finished value. If it is true, this client holds a lease and must
    compute and publish the value. If it releases the lease without publishing, the next waiter becomes the loader.

    .. note:: Preview: this API may change in a minor release.
    """

    def __init__(self, resource: Resource, state: LeaseState, is_loader: bool, value: Any) -> None:
        super().__init__(resource, state)
        self.is_loader = is_loader
        self.value = value

    def publish(self, value: Any, *, value_ttl: Duration = 60) -> None:
        """Passes a JSON value to all waiters, caches it for ``value_ttl``, and ends the lease.

        Raises ``LeaseLost`` without publishing if the lease was lost, because the computation may have been cut short.
        """
        self.check()
        body = {"leaseId": self.lease_id, "value": value, "ttlMs": to_ms(to_seconds("value_ttl", value_ttl))}
        request = replace(keyed_request("PUT", self._resource._path(), body), serves_leases=True)
        with self._state.pending_release(), self._state.detecting_loss():
            self._session.send(request)
            self._session.lease_manager.forget(self._state)
        self.value = value


class Once(Acquirable[Turn]):
    """A cached value that only one client computes at a time. Use it as a context manager.

    .. note:: Preview: this API may change in a minor release.
    """

    _collection = "once"
    _action = ""
    _timeout_code = "not-loaded"

    def __call__(self, function: object) -> NoReturn:
        """Raises ``TypeError``, because the inherited decorator would neither use nor publish the value."""
        raise TypeError("once() is not a decorator. Use a with block, in which the loader calls publish().")

    def acquire(self) -> Turn:
        """Returns the cached value, or a lease under which this client must compute the value.

        Raises ``NotLoaded`` if another client is still computing the value after ``wait``.
        """
        return self._acquire()

    def remove(self, *, fencing_token: int | EllipsisType = ..., reason: str | None = None) -> None:
        """Invalidates the value, so that the next caller computes it again.

        With a loader's ``fencing_token``, raises ``PreconditionFailed`` unless that loader still holds its lease.
        """
        self._delete(fencingToken=condition("fencing_token", fencing_token), reason=reason)

    def _new_lease(self, grant: Any, state: LeaseState) -> Turn:
        return Turn(self, state, True, grant.get("value"))

    def _without_lease(self, body: Any) -> Turn:
        state = LeaseState("", 0, 0, 0)
        state.is_released = True
        return Turn(self, state, False, body.get("value"))
