"""The background work of a client in one process: renewals, releases, and undoing abandoned requests."""

from __future__ import annotations

import concurrent.futures
import contextlib
import logging
import math
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from dataclasses import replace

from .._background import run_detached, run_without_pool, start_thread
from .._cancellation import current_token
from .._clock import now
from .._http.endpoints import Endpoints
from .._http.messages import Request, ending_request, renewing_request
from .._http.transport import Transport
from ..errors import LeaseLost, ServiceError
from .renewer import Renewer
from .state import LeaseState

_log = logging.getLogger("lockservice")

_MAX_LEASES_PER_REQUEST = 1000
MAX_MESSAGES_PER_REQUEST = 100
_MAX_NAMES_IN_WARNING = 10
_MAX_CLEANUP_THREADS = 32
_MAX_UNDO_DELAY = 110.0
"""The service keeps an idempotency key for two minutes, so a later undo could not find its lease."""
_UNDO_TIMEOUT = 10.0
"""Limits how long undoing an abandoned request can delay the program's exit.

The limit is short because an undo is optional: without it, the unused lease simply expires.
"""
_WATCH_RETRY_DELAY = 300.0
_CLOSE_TIMEOUT = 5.0
"""The seconds for which closing waits for the work that runs under leases."""
_CLOSE_RELEASE_TIMEOUT = 15.0
"""The further seconds for which it waits for the releases. They outlast one silent instance."""
_CLOSE_POLL_INTERVAL = 0.01


class LeaseManager:
    """Keeps a process's leases alive and ends them.

    Cleanup runs on thread pools, so neither task cancellation nor ``KeyboardInterrupt`` can cut it short. The
    interpreter waits for the pools before it exits.
    """

    def __init__(self, endpoints: Endpoints, retry_timeout: float) -> None:
        self._transport = Transport(endpoints, retry_timeout)
        self._renewer = Renewer(self._renew, _MAX_LEASES_PER_REQUEST, self._watch_revocations)
        self._executor = ThreadPoolExecutor(_MAX_CLEANUP_THREADS, "lockservice-cleanup")
        # Callers with short deadlines abandon many requests at a frozen instance. No release may queue behind those.
        self._undo_executor = ThreadPoolExecutor(_MAX_CLEANUP_THREADS, "lockservice-undo")
        self._pending: set[Future[None]] = set()
        self._undo_timeout = min(retry_timeout, _UNDO_TIMEOUT)
        self._drops_undos_at = math.inf
        self._work: dict[LeaseState, object] = {}
        """The leases of running blocks, each with its thread or task."""
        self._messages: set[LeaseState] = set()
        """The leases of running message handlers. Closing leaves them to their consumers."""
        self._closing: Future[None] = Future()
        self.is_closed = False
        self.max_close_wait = _CLOSE_TIMEOUT + _CLOSE_RELEASE_TIMEOUT
        """A signal handler that closes the client may have interrupted the holder of a lock that the cleanup needs."""

    def keep(self, lease: LeaseState) -> None:
        self._renewer.add(lease)
        if self.is_closed:
            self.release(lease)
            raise RuntimeError("The client is closed.")

    def begin_work(self, lease: LeaseState, caller: object) -> bool:
        """Keeps the lease renewed after ``close``, until ``end_work``. Returns false if it is too late for that."""
        # close() sets the flag and then reads the work. However the two interleave, one of them sees the other.
        self._work[lease] = caller
        return not self.is_closed

    def end_work(self, lease: LeaseState) -> None:
        """Call this after starting the lease's release."""
        if self._work.pop(lease, None):
            self._shut_down_if_unused()

    def begin_handling(self, message: LeaseState) -> None:
        self._messages.add(message)

    def end_handling(self, message: LeaseState) -> None:
        """Call this after starting the message's ack or nack."""
        if message in self._messages:
            self._messages.discard(message)
            self._shut_down_if_unused()

    def _shut_down_if_unused(self) -> None:
        if not self._work and not self._messages and self._closing.done():
            pending = self._pending.copy()
            self._in_background(lambda: self._shut_down(pending))

    @contextlib.contextmanager
    def ending(self, lease_ids: Sequence[object]) -> Iterator[list[object]]:
        """Surrounds a request that may end leases. The block adds the ids of those that it has ended to the list."""
        known = {*self._renewer.leases, *self._work.copy(), *self._messages.copy()} if lease_ids else set()
        leases = [lease for lease in known if lease.lease_id in lease_ids]
        ended: list[object] = []
        with contextlib.ExitStack() as pending:
            for lease in leases:
                pending.enter_context(lease.pending_release())
            yield ended
            for lease in leases:
                if lease.lease_id in ended:
                    self.forget(lease)

    def release(self, lease: LeaseState) -> Future[None] | None:
        """Stops renewing the lease at once, and releases it in the background."""
        if not lease.mark_released():
            return None
        self._renewer.remove(lease)
        return self._in_background(lambda: self._release(lease))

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
            response = self._transport.send(request.as_try(), timeout=self._undo_timeout)
            if "leaseId" in (grant := response.json()):
                self._release(LeaseState.from_grant(grant, response.sent_at, request.path))

        self._queue_undo(undo)

    def undo_dequeue(self, queue_path: str, request: Request) -> None:
        """Returns the messages that an abandoned dequeue may have received."""

        def undo() -> None:
            messages = self._transport.send(request.as_try(), timeout=self._undo_timeout).json()["messages"]
            self._return_messages(queue_path, [message["leaseId"] for message in messages], "released")

        self._queue_undo(undo)

    def _queue_undo(self, undo: Callable[[], None]) -> None:
        """The program cannot exit before the queue is empty, so a backlog from an outage must expire."""
        expires_at = now() + _MAX_UNDO_DELAY

        def undo_unless_expired() -> None:
            if now() < min(expires_at, self._drops_undos_at):
                undo()

        self._in_background(undo_unless_expired, self._undo_executor)

    def return_messages(self, queue_path: str, lease_ids: Sequence[str], outcome: str) -> Future[None]:
        """Makes messages available again without a backoff, in the background."""
        return self._in_background(lambda: self._return_messages(queue_path, lease_ids, outcome))

    def settle(self, messages: Sequence[LeaseState], request: Request, *, is_resend: bool) -> Future[None]:
        """Sends an ack or nack of a closed client in the background. A resend may find the messages already settled."""

        def send() -> None:
            try:
                lost = self._transport.send(request, timeout=self._undo_timeout).lost_leases()
            except LeaseLost:
                lost = [message.lease_id for message in messages]
            for message in messages:
                if message.lease_id in lost and not is_resend:
                    message.log_loss()

        return self._in_background(send)

    def message_renewer(self, queue_path: str, lease_ms: int) -> Renewer:
        def extend(lease_ids: Sequence[str], resend_at: float) -> Mapping[str, float]:
            request = renewing_request(f"{queue_path}/extend", {"leaseIds": lease_ids, "leaseMs": lease_ms})
            try:
                reply = self._transport.send_once(replace(request, due_at=resend_at)).json()
                lost, out_of_time = reply["lost"], reply.get("outOfTime")
            except LeaseLost as rejection:
                lost, out_of_time = lease_ids, rejection._out_of_time
            if out_of_time:
                for lease in renewer.leases:
                    if lease.lease_id in out_of_time and lease.is_held:  # A lost lease keeps its first cause.
                        lease.is_out_of_time = True
            return {lease_id: lease_ms / 1000 for lease_id in lease_ids if lease_id not in lost}

        renewer = Renewer(extend, MAX_MESSAGES_PER_REQUEST)
        return renewer

    def close(self, caller: object) -> Future[None] | None:
        """Asks all work to stop, and stops renewing the leases that no work owns.

        Those are not released, because the application may still be working under them.

        Returns what the caller should wait for. A caller that is itself such work must not wait.
        """
        if not self.is_closed:
            self.is_closed = True
            self._drops_undos_at = now() + _UNDO_TIMEOUT
            work = self._work.copy()
            handles = [lease.name for lease in self._renewer.leases if lease not in work and lease.is_held]
            for lease in {*self._renewer.leases, *work}:
                lease.stop_work()
                if lease not in work:
                    self._renewer.remove(lease)
            try:
                # Not on the pool: a signal handler may have interrupted a release that holds the pool's lock.
                start_thread("close", self._close, handles, daemon=False)
            except RuntimeError:  # The interpreter is exiting.
                run_detached(lambda: self._close(handles))
        return None if caller in self._work.copy().values() else self._closing

    def _close(self, handles: list[str]) -> None:
        give_up_at = now() + _CLOSE_TIMEOUT
        try:
            if handles:
                _log.warning(
                    "The client was closed with %d unreleased lease(s), on %s. "
                    "Each blocks other clients until it is released or its TTL ends.",
                    len(handles),
                    ", ".join(handles[:_MAX_NAMES_IN_WARNING]),
                )
            # Polling needs no lock, which a signal handler or a forked child could find held.
            while self._work and now() < give_up_at:
                time.sleep(_CLOSE_POLL_INTERVAL)
            self._shut_down(self._pending.copy())
        finally:
            self._closing.set_result(None)

    def _shut_down(self, pending: set[Future[None]]) -> None:
        concurrent.futures.wait(pending)
        # The transport stays usable, because a call that the closing aborted may still have to be undone.
        self._transport.close_idle_connections()
        if not self._work and not self._messages:
            # The application can still release its handles, which must not block an event loop. The new pool has no
            # thread until then.
            used, self._executor = self._executor, ThreadPoolExecutor(_MAX_CLEANUP_THREADS, "lockservice-cleanup")
            used.shutdown(wait=False)
            self._undo_executor.shutdown(wait=False)

    def _in_background(self, cleanup: Callable[[], object], executor: Executor | None = None) -> Future[None]:
        def run() -> None:
            try:
                cleanup()
            except Exception as error:
                # A rejection such as lock-held means that there was nothing to undo.
                if not isinstance(error, ServiceError) or error.is_transient:
                    _log.warning("Cleanup failed, so a lease may remain until it expires: %r", error)

        try:
            future = (executor or self._executor).submit(run_detached, run)
        except RuntimeError:  # The interpreter is exiting, or the client is closed.
            future = run_without_pool(run)
        self._pending.add(future)
        future.add_done_callback(self._pending.discard)
        return future

    def _release(self, lease: LeaseState) -> None:
        remaining = lease.remaining
        if remaining <= 0:
            return
        request = replace(ending_request("/v1/leases/release", {"leaseIds": [lease.lease_id]}), route=lease.route)
        try:
            revoked = self._transport.send(request, timeout=min(remaining, self._transport.retry_timeout)).lost_leases()
        except ServiceError as error:
            _log.warning("Releasing %s failed, so its lease will expire instead: %s", lease.name, error)
            return
        if lease.lease_id in revoked:
            lease.lost.set()
            lease.log_loss()

    def _return_messages(self, queue_path: str, lease_ids: Sequence[str], outcome: str) -> None:
        if lease_ids:
            request = ending_request(f"{queue_path}/nack", {"leaseIds": lease_ids, "outcome": outcome, "delayMs": 0})
            self._transport.send(request, timeout=self._undo_timeout)

    def _renew(self, lease_ids: Sequence[str], resend_at: float) -> Mapping[str, float]:
        request = renewing_request("/v1/leases/renew", {"leaseIds": lease_ids})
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
