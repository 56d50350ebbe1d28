"""The background work of a client in one process: renewals, releases, and undoing abandoned requests."""

from __future__ import annotations

import concurrent.futures
import logging
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace

from .._cancellation import current_token
from .._http.endpoints import Endpoints
from .._http.messages import Request, ending_request, json_request
from .._http.transport import Transport
from ..errors import LeaseLost, ServiceError
from .renewer import Renewer
from .state import LeaseState

_log = logging.getLogger("lockservice")

_MAX_LEASES_PER_REQUEST = 1000
MAX_MESSAGES_PER_REQUEST = 100
_MAX_CLEANUP_THREADS = 32
_UNDO_TIMEOUT = 10.0
"""Limits how long undoing an abandoned request can delay the program's exit.

The limit is short because an undo is optional: without it, the unused lease simply expires.
"""
_WATCH_RETRY_DELAY = 300.0


class LeaseManager:
    """Keeps a process's leases alive and ends them.

    Cleanup runs on a thread pool, so neither task cancellation nor ``KeyboardInterrupt`` can cut it short. The
    interpreter waits for the pool before it exits.
    """

    def __init__(self, endpoints: Endpoints, retry_timeout: float) -> None:
        self._transport = Transport(endpoints, retry_timeout)
        self._renewer = Renewer(self._renew, _MAX_LEASES_PER_REQUEST, self._watch_revocations)
        self._executor = ThreadPoolExecutor(_MAX_CLEANUP_THREADS, "lockservice-cleanup")
        self._pending: set[Future[None]] = set()
        self._undo_timeout = min(retry_timeout, _UNDO_TIMEOUT)
        self._is_closing = False

    def keep(self, lease: LeaseState) -> None:
        self._renewer.add(lease)
        if self._is_closing:
            self.release(lease)
            raise RuntimeError("The client is closed.")

    def find(self, lease_ids: Sequence[object]) -> list[LeaseState]:
        return [lease for lease in self._renewer.leases if lease.lease_id in lease_ids] if lease_ids else []

    def release(self, lease: LeaseState) -> Future[None] | None:
        """Stops renewing the lease at once, and releases it in the background."""
        if not lease.mark_released():
            return None
        self._renewer.remove(lease)
        return self._in_background(lambda: self._release([lease]))

    def forget(self, lease: LeaseState) -> None:
        """Stops renewing a lease that the holder has ended with another request."""
        lease.mark_released()
        self._renewer.remove(lease)

    def undo_acquire(self, request: Request) -> None:
        """Releases the lease that an abandoned request may have been granted.

        The request is resent with the same idempotency key and no wait, which returns the grant if there was one. If
        there was no grant, that retry removes the waiter from the queue.
        """

        def undo() -> None:
            response = self._transport.send(request.with_wait(0), timeout=self._undo_timeout)
            if "leaseId" in (grant := response.json()):
                self._release([LeaseState.from_grant(grant, response.sent_at, request.path)])

        self._in_background(undo)

    def undo_dequeue(self, queue_path: str, request: Request) -> None:
        """Returns the messages that an abandoned dequeue may have received."""

        def undo() -> None:
            messages = self._transport.send(request.with_wait(0), timeout=self._undo_timeout).json()["messages"]
            self._return_messages(queue_path, [message["leaseId"] for message in messages], "released")

        self._in_background(undo)

    def return_messages(self, queue_path: str, lease_ids: Sequence[str], outcome: str) -> None:
        """Makes messages available again without a backoff, in the background."""
        self._in_background(lambda: self._return_messages(queue_path, lease_ids, outcome))

    def message_renewer(self, queue_path: str, lease_ms: int) -> Renewer:
        def extend(lease_ids: Sequence[str], resend_at: float) -> Mapping[str, float]:
            request = json_request("POST", f"{queue_path}/extend", {"leaseIds": lease_ids, "leaseMs": lease_ms})
            try:
                lost = self._transport.send_once(replace(request, due_at=resend_at)).json()["lost"]
            except LeaseLost:
                return {}
            return {lease_id: lease_ms / 1000 for lease_id in lease_ids if lease_id not in lost}

        return Renewer(extend, MAX_MESSAGES_PER_REQUEST)

    def close(self) -> Future[None] | None:
        """Releases all leases, waits for pending cleanup, and closes the connections."""
        if self._is_closing:
            return None
        self._is_closing = True
        leases = [lease for lease in self._renewer.leases if lease.mark_released()]
        for lease in leases:
            lease.lost.set()  # Another thread or task may still be working under the lease.
        pending = self._pending.copy()

        def close() -> None:
            for start in range(0, len(leases), _MAX_LEASES_PER_REQUEST):
                self._release(leases[start : start + _MAX_LEASES_PER_REQUEST])
            concurrent.futures.wait(pending)
            # The transport stays usable, because a call that the closing aborted may still have to be undone.
            self._transport.close_idle_connections()
            self._executor.shutdown(wait=False)

        return self._in_background(close)

    def _in_background(self, cleanup: Callable[[], None]) -> Future[None] | None:
        def run() -> None:
            try:
                cleanup()
            except Exception as error:
                # A rejection such as lock-held means that there was nothing to undo.
                if not isinstance(error, ServiceError) or error.is_transient:
                    _log.warning("Cleanup failed, so a lease may remain until it expires: %r", error)

        try:
            future = self._executor.submit(run)
        except RuntimeError:  # The interpreter is exiting, or the client is closed.
            run()
            return None
        self._pending.add(future)
        future.add_done_callback(self._pending.discard)
        return future

    def _release(self, leases: Sequence[LeaseState]) -> None:
        remaining = max(lease.remaining for lease in leases)
        if remaining <= 0:
            return
        request = ending_request("/v1/leases/release", {"leaseIds": [lease.lease_id for lease in leases]})
        request = replace(request, route=leases[0].route)
        try:
            revoked = self._transport.send(request, timeout=min(remaining, self._transport.retry_timeout)).lost_leases()
        except ServiceError as error:
            _log.warning("Releasing %d leases failed, so they will expire instead: %s", len(leases), error)
            return
        for lease in leases:
            if lease.lease_id in revoked:
                lease.lost.set()

    def _return_messages(self, queue_path: str, lease_ids: Sequence[str], outcome: str) -> None:
        if lease_ids:
            request = ending_request(f"{queue_path}/nack", {"leaseIds": lease_ids, "outcome": outcome, "delayMs": 0})
            self._transport.send(request, timeout=self._undo_timeout)

    def _renew(self, lease_ids: Sequence[str], resend_at: float) -> Mapping[str, float]:
        request = json_request("POST", "/v1/leases/renew", {"leaseIds": lease_ids})
        renewed = self._transport.send_once(replace(request, due_at=resend_at)).json()["renewed"]
        return {lease["leaseId"]: lease["ttlMs"] / 1000 for lease in renewed}

    def _watch_revocations(self) -> None:
        """Listens for revocation events, to detect a force-release before the next scheduled renewal.

        An event only triggers a renewal. The renewal's response determines whether the lease is lost.
        """
        while True:
            try:
                for event in self._transport.events("/v1/leases/revoked", logging.DEBUG):
                    self._renewer.renew_now(event.data.get("fencingToken"))
            except Exception as error:
                _log.warning("Cannot watch for revoked leases, so only renewals will detect them: %r", error)
                current_token().sleep(_WATCH_RETRY_DELAY)
