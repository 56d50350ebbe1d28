"""The state that a client shares with all its handles."""

from __future__ import annotations

import os
import socket
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any, TypeVar

from .._cancellation import CancelToken
from .._clock import now, to_ms
from .._http.endpoints import Endpoints
from .._http.long_waits import LongWaits
from .._http.messages import Request, lease_request, with_query
from .._http.transport import AsyncTransport
from .._http.wait_queues import WaitKind
from .._json import parse
from .._leases.manager import LeaseManager
from .._leases.state import LeaseState
from ..errors import LeaseLost, OutcomeUnknown
from ..models import Listing
from .runtime import current_caller, wait_for_cleanup
from .waits import AsyncWaits, WaitingCall

T = TypeVar("T")


_handler_of: ContextVar[frozenset[object]] = ContextVar("lockservice_handler_of", default=frozenset())


class AsyncConsumers:
    """The running consumers of a client, which closing stops first."""

    def __init__(self) -> None:
        self.closing = CancelToken()
        self.running: set[Callable[[], Awaitable[None]]] = set()
        """For each consumer, a function that waits until it has stopped."""

    @property
    def is_caller_a_handler(self) -> bool:
        return self in _handler_of.get()

    def mark_caller_as_handler(self) -> None:
        """The mark also applies to the tasks that the caller starts, because it may be waiting for them."""
        _handler_of.set(_handler_of.get() | {self})

    async def stop(self) -> None:
        self.closing.cancel()
        if not self.is_caller_a_handler:
            for wait_until_stopped in self.running.copy():
                await wait_until_stopped()


class _ProcessState:
    def __init__(self, endpoints: Endpoints, retry_timeout: float) -> None:
        self.transport = AsyncTransport(endpoints, retry_timeout)
        self.waits = AsyncWaits(self.transport)
        self.long_waits = LongWaits(self.transport.closed)
        self.lease_manager = LeaseManager(endpoints, retry_timeout)
        self.consumers = AsyncConsumers()


class AsyncSession:
    """Owns the connections and the background work.

    Each process has its own connections and background threads. A forked child has none of its parent's threads and
    must not use its parent's sockets, so it creates new ones. A fork is detected by comparing process ids, which also
    works in servers that fork without running Python's fork hooks.
    """

    def __init__(self, endpoints: Endpoints, owner: str | None, retry_timeout: float) -> None:
        self.endpoints = endpoints
        self._owner = owner
        self._retry_timeout = retry_timeout
        self._by_process: dict[int, _ProcessState] = {}

    @property
    def owner(self) -> str:
        return self._owner or f"{socket.gethostname()}:{os.getpid()}"

    @property
    def transport(self) -> AsyncTransport:
        return self._of_this_process().transport

    @property
    def lease_manager(self) -> LeaseManager:
        return self._of_this_process().lease_manager

    @property
    def waits(self) -> AsyncWaits:
        return self._of_this_process().waits

    @property
    def long_waits(self) -> LongWaits:
        return self._of_this_process().long_waits

    @property
    def consumers(self) -> AsyncConsumers:
        return self._of_this_process().consumers

    async def send(self, request: Request) -> Any:
        """Sends a request with retries, and returns the parsed response body."""
        return (await self.transport.send(request)).json()

    async def list(self, model: type[T], path: str, **query: object) -> Listing[T]:
        """Reads all pages of a listing."""
        listing: Listing[T] = Listing([], [])
        after = None
        while True:
            page = await self.send(Request("GET", with_query(path, after=after, **query)))
            listing.extend(parse(model, item) for item in page["items"])
            listing.prefixes.extend(page.get("prefixes", []))
            after = page["next"]
            if after is None:
                return listing

    async def acquire(
        self, path: str, body: dict[str, Any], wait: float | None, kind: WaitKind, timeout_code: str | None
    ) -> tuple[Any, LeaseState | None]:
        """Requests a lease and starts renewing it. ``wait`` is None for operations that have no wait queue.

        Returns the response body, and the lease if the response granted one. There is no suspension point between
        receiving the grant and returning it, so a cancelled caller either undoes the request or gets the lease.
        """

        def build(seconds: float) -> Request:
            return lease_request(path, body if wait is None else {**body, "waitMs": to_ms(seconds)}, seconds)

        lease_manager = self.lease_manager
        # Resending a join could replace a later member of the same name.
        undo = None if path.startswith("/v1/groups/") else lease_manager.undo_acquire
        call = WaitingCall(kind, path, build, [timeout_code], on_abandoned=undo)
        remaining = wait or 0
        ends_at = now() + remaining
        while True:
            try:
                response = await self.waits.send(call, remaining)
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
                await wait_for_cleanup(lease_manager.release(state))
            if now() > ends_at + self._retry_timeout:
                detail = "Every lease had almost expired by the time its response arrived. Use a longer ttl."
                raise OutcomeUnknown({"code": "unreachable", "detail": detail})
            remaining = max(0, ends_at - now())

    async def close(self) -> None:
        try:
            await self.consumers.stop()
        finally:
            # Closing the transport first aborts the waiting calls, so that none of them is granted a lease afterwards.
            try:
                await self.transport.close()
            finally:
                cleanup = self.lease_manager.close(current_caller())
        if not self.consumers.is_caller_a_handler:
            await wait_for_cleanup(cleanup, self.lease_manager.max_close_wait)

    def _of_this_process(self) -> _ProcessState:
        pid = os.getpid()
        if pid not in self._by_process:
            self._by_process.setdefault(pid, _ProcessState(self.endpoints, self._retry_timeout))
        return self._by_process[pid]
