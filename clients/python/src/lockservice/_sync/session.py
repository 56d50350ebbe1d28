# Generated from _async/session.py by scripts/generate_sync.py. Do not edit.
"""The state that a client shares with all its handles."""

from __future__ import annotations

import os
import socket
from collections.abc import Callable, Container
from dataclasses import replace
from typing import Any, TypeVar

from .._clock import now, to_ms
from .._http.endpoints import Endpoints
from .._http.messages import MAX_WAIT, Request, Response, lease_request, with_query
from .._http.transport import Transport, OnAbandoned
from .._json import parse
from .._leases.manager import LeaseManager
from .._leases.state import LeaseState
from ..errors import LeaseLost, OutcomeUnknown, ServiceError
from ..models import Listing
from .runtime import current_caller, sleep, wait_for_cleanup

T = TypeVar("T")


class Session:
    """Owns the connections and the background work.

    Each process has its own connections and background threads. A forked child has none of its parent's threads and
    must not use its parent's sockets, so it creates new ones. A fork is detected by comparing process ids, which also
    works in servers that fork without running Python's fork hooks.
    """

    def __init__(self, endpoints: Endpoints, owner: str | None, retry_timeout: float) -> None:
        self.endpoints = endpoints
        self._owner = owner
        self._retry_timeout = retry_timeout
        self._by_process: dict[int, tuple[Transport, LeaseManager]] = {}

    @property
    def owner(self) -> str:
        return self._owner or f"{socket.gethostname()}:{os.getpid()}"

    @property
    def transport(self) -> Transport:
        return self._of_this_process()[0]

    @property
    def lease_manager(self) -> LeaseManager:
        return self._of_this_process()[1]

    def send(self, request: Request) -> Any:
        """Sends a request with retries, and returns the parsed response body."""
        return (self.transport.send(request)).json()

    def list(self, model: type[T], path: str, **query: object) -> Listing[T]:
        """Reads all pages of a listing."""
        listing: Listing[T] = Listing([], [])
        after = None
        while True:
            page = self.send(Request("GET", with_query(path, after=after, **query)))
            listing.extend(parse(model, item) for item in page["items"])
            listing.prefixes.extend(page.get("prefixes", []))
            after = page["next"]
            if after is None:
                return listing

    def long_poll(
        self,
        build: Callable[[float], Request],
        wait: float,
        *,
        timeout_codes: Container[str | None] = (),
        is_final: Callable[[Any], bool] | None = None,
        on_abandoned: OnAbandoned | None = None,
    ) -> Response:
        """Waits for up to ``wait`` seconds, through outages, in as many requests as that takes.

        ``build`` creates a request that waits for the given seconds. The service reports that a request timed out
        either with one of ``timeout_codes``, or with a body for which ``is_final`` returns false.
        """
        ends_at, remaining = now() + wait, wait
        while True:
            request, started_at = replace(build(min(remaining, MAX_WAIT)), wait=remaining), now()
            try:
                response = self.transport.send(request, on_abandoned=on_abandoned)
                if remaining <= MAX_WAIT or now() >= ends_at or is_final is None or is_final(response.json()):
                    return response
            except ServiceError as error:
                if remaining <= MAX_WAIT or now() >= ends_at or error.code not in timeout_codes:
                    raise
                if now() - started_at < MAX_WAIT / 2:
                    # The request was rejected before its wait had elapsed. Avoid a busy loop.
                    sleep(max(0, min(error.retry_after or 1, ends_at - now())))
            remaining = max(0, ends_at - now())

    def acquire(
        self, path: str, body: dict[str, Any], wait: float | None, timeout_code: str | None
    ) -> tuple[Any, LeaseState | None]:
        """Requests a lease and starts renewing it. ``wait`` is None for operations that have no wait queue.

        Returns the response body, and the lease if the response granted one. There is no suspension point between
        receiving the grant and returning it, so a cancelled caller either undoes the request or gets the lease.
        """

        def build(seconds: float) -> Request:
            return lease_request(path, body if wait is None else {**body, "waitMs": to_ms(seconds)}, seconds)

        lease_manager = self.lease_manager
        undo = lease_manager.undo_acquire
        remaining = wait or 0
        ends_at = now() + remaining
        while True:
            try:
                response = self.long_poll(build, remaining, timeout_codes=[timeout_code], on_abandoned=undo)
            except LeaseLost:
                pass  # An earlier attempt was granted the lease, and it expired before the retry arrived.
            else:
                grant = response.json()
                if "leaseId" not in grant:
                    return grant, None
                state = LeaseState.from_grant(grant, response.sent_at, path)
                if state.is_held:
                    lease_manager.keep(state)
                    return grant, state
                # The lease is too close to its expiry to use. Release it, so that it does not block the next request.
                wait_for_cleanup(lease_manager.release(state))
            if now() > ends_at + self._retry_timeout:
                detail = "Every lease had almost expired by the time its response arrived. Use a longer ttl."
                raise OutcomeUnknown({"code": "unreachable", "detail": detail})
            remaining = max(0, ends_at - now())

    def close(self) -> None:
        # Closing the transport first aborts the waiting calls, so that none of them is granted a lease afterwards.
        try:
            self.transport.close()
        finally:
            cleanup = self.lease_manager.close(current_caller())
        wait_for_cleanup(cleanup, self.lease_manager.max_close_wait)

    def _of_this_process(self) -> tuple[Transport, LeaseManager]:
        pid = os.getpid()
        if pid not in self._by_process:
            transport = Transport(self.endpoints, self._retry_timeout)
            self._by_process.setdefault(pid, (transport, LeaseManager(self.endpoints, self._retry_timeout)))
        return self._by_process[pid]
