# Generated from _async/waits.py by scripts/generate_sync.py. Do not edit.
"""Sends the calls that wait at the service, by the rules of "Waits" in clients/README.md."""

from __future__ import annotations

import logging
import random
from collections.abc import Callable, Container
from dataclasses import dataclass, replace
from typing import Any

from .._clock import now
from .._http.call_limit import MAX_CALLS, CallLimit
from .._http.messages import MAX_WAIT, Request, Response
from .._http.retry import LOG_INTERVAL
from .._http.transport import Transport, OnAbandoned
from .._http.wait_queues import Admission, WaitKind, WaitQueues
from .._http.wakeup import Wakeup
from ..errors import RateLimited, ServiceError, is_store_full

_log = logging.getLogger("lockservice")


@dataclass(frozen=True)
class WaitingCall:
    kind: WaitKind
    resource: str
    build: Callable[[float], Request]
    """Creates a request that waits for the given seconds. A write gets a new idempotency key each time."""
    timeout_codes: Container[str | None] = ()
    """The errors with which the service reports that a request's wait has elapsed."""
    is_final: Callable[[Any], bool] | None = None
    """Returns false for a response body that reports the same, such as an empty list of messages."""
    on_abandoned: OnAbandoned | None = None

    def started_at(self, time: float) -> WaitingCall:
        return replace(self, build=lambda seconds: replace(self.build(seconds), called_at=time))

    def is_satisfied_by(self, response: Response) -> bool:
        return self.is_final is None or self.is_final(response.json())


class Waits:
    """The waiting calls of a client in one process.

    There is no suspension point between receiving a result and returning it, so a cancellation cannot drop a grant.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._queues = WaitQueues()
        self._first_tries = CallLimit(MAX_CALLS)
        self._last_tries = CallLimit(MAX_CALLS)
        self._next_log_at = 0.0

    def send(self, call: WaitingCall, wait: float) -> Response:
        """Waits for up to ``wait`` seconds from now, through outages, in as many requests as that takes."""
        if not wait or call.kind is WaitKind.STANDING:
            return self._wait_at_service(call, wait)
        call = call.started_at(now())
        response = self._send_in_turn(call, wait)
        if response is not None:
            return response
        # The resource may be free, and only the service knows.
        request = call.build(0).as_try()
        return self._transport.send(request, limit=self._last_tries, on_abandoned=call.on_abandoned)

    def _send_in_turn(self, call: WaitingCall, wait: float) -> Response | None:
        """Returns None if the wait ends in the client."""
        ends_at, wakeup = now() + wait, Wakeup(self._transport.closed)
        # A wait for a condition has a queue to itself.
        resource = call.resource if call.kind is WaitKind.COMPETING else object()
        try:
            admission = self._queues.enter(resource, wakeup, has_tried=False)
            if admission is Admission.OPEN:
                return self._wait_at_service(call, wait)
            if admission is Admission.TRY_FIRST:
                response = self._try_first(call, ends_at)
                if response is not None or now() >= ends_at:
                    return response
                admission = self._queues.enter(resource, wakeup, has_tried=True)
            if admission is Admission.QUEUED:
                wakeup.wait(ends_at)
            remaining = ends_at - now()
            if remaining <= 0:
                return None
            return self._wait_at_service(call, remaining)
        finally:
            self._queues.leave(resource, wakeup)

    def _try_first(self, call: WaitingCall, ends_at: float) -> Response | None:
        """Sends the call without its wait. Returns None if the resource is busy, or if the wait ends before that."""
        while True:
            try:
                return self._try_in_slot(call, ends_at)
            except ServiceError as error:
                if _is_rejection(error) and now() < ends_at:
                    return None
                pause = error.retry_after or 0
                if not is_store_full(error) or now() + pause >= ends_at:
                    raise
                if now() >= self._next_log_at:
                    self._next_log_at = now() + LOG_INTERVAL
                    _log.warning("%s failed, retrying: %s", call.resource, error)
                # Other calls may need no storage, so the slot is free during this pause.
                self._pause(pause * random.uniform(1, 1.25), ends_at)

    def _try_in_slot(self, call: WaitingCall, ends_at: float) -> Response | None:
        wakeup = Wakeup(self._transport.closed)
        try:
            if not self._first_tries.enter(wakeup):
                wakeup.wait(ends_at)
            remaining = ends_at - now()
            if remaining <= 0 or self._queues.has_open_wait(call.resource):
                return None
            response = self._transport.send(call.build(0).as_try(remaining), on_abandoned=call.on_abandoned)
            return response if call.is_satisfied_by(response) or now() >= ends_at else None
        finally:
            self._first_tries.leave(wakeup)

    def _wait_at_service(self, call: WaitingCall, wait: float) -> Response:
        """A wait beyond ``MAX_WAIT`` can time out at the service if its resend is late. The call then starts again."""
        ends_at, remaining = now() + wait, wait
        while True:
            request, started_at = replace(call.build(min(remaining, MAX_WAIT)), wait=remaining), now()
            try:
                response = self._transport.send(request, on_abandoned=call.on_abandoned)
                if remaining <= MAX_WAIT or now() >= ends_at or call.is_satisfied_by(response):
                    return response
            except ServiceError as error:
                if remaining <= MAX_WAIT or now() >= ends_at or error.code not in call.timeout_codes:
                    raise
                if now() - started_at < MAX_WAIT / 2:
                    # The request was rejected before its wait had elapsed. Avoid a busy loop.
                    self._pause(error.retry_after or 1, ends_at)
            remaining = max(0, ends_at - now())

    def _pause(self, seconds: float, ends_at: float) -> None:
        Wakeup(self._transport.closed).wait(min(now() + seconds, ends_at))


def _is_rejection(error: ServiceError) -> bool:
    """Whether a wait may outlast the error that a try has got."""
    return not error.is_transient and (error.status in (404, 409) or isinstance(error, RateLimited))
