"""Suspends a queued call until it may be sent: ``Wakeup`` a thread, ``AsyncWakeup`` a task."""

from __future__ import annotations

import asyncio
import contextlib
import math
import queue
from collections.abc import Callable

from .._cancellation import CancelToken, current_token
from .._clock import now

Wake = Callable[[], object]
"""Tells a queued call that it may run, and identifies that call. It is called on any thread and must not block."""

_MAX_TIMEOUT = 24 * 3600.0
"""The platform's timers overflow with very long timeouts."""


class Wakeup:
    """A ``Wake`` for one use."""

    def __init__(self, closed: CancelToken) -> None:
        self._closed = closed
        self._wakeups: queue.SimpleQueue[bool] = queue.SimpleQueue()

    def __call__(self) -> None:
        self._wakeups.put(True)

    def wait(self, until: float = math.inf) -> None:
        """Returns when woken, or at the time ``until``. Raises ``RuntimeError`` if the client is closed."""
        token, is_woken = current_token(), False
        with token.on_cancel(self), self._closed.on_cancel(self):
            while not is_woken and (remaining := until - now()) > 0:
                with contextlib.suppress(queue.Empty):
                    is_woken = self._wakeups.get(timeout=min(remaining, _MAX_TIMEOUT))
        token.raise_if_cancelled()
        check_open(self._closed)


class AsyncWakeup:
    """A ``Wake`` for one use."""

    def __init__(self, closed: CancelToken) -> None:
        self._closed = closed
        self._loop = asyncio.get_running_loop()
        self._woken: asyncio.Future[None] = self._loop.create_future()
        """Only used as a flag, which is set by cancelling it."""

    def __call__(self) -> None:
        with contextlib.suppress(RuntimeError):  # The event loop is closed.
            self._loop.call_soon_threadsafe(self._woken.cancel)

    async def wait(self, until: float = math.inf) -> None:
        """Returns when woken, or at the time ``until``. Raises ``RuntimeError`` if the client is closed."""
        with self._closed.on_cancel(self):
            while not self._woken.done() and (remaining := until - now()) > 0:
                await asyncio.wait([self._woken], timeout=None if math.isinf(remaining) else remaining)
        check_open(self._closed)


def check_open(closed: CancelToken) -> None:
    if closed.is_cancelled:
        raise RuntimeError("The client is closed.")
