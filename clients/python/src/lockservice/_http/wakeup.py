"""Suspends a queued call until it may be sent: ``Wakeup`` a thread, ``AsyncWakeup`` a task."""

from __future__ import annotations

import asyncio
import bisect
import contextlib
import math
import os
import threading
from collections.abc import Callable, Iterator

from .._cancellation import CancelToken, Notifier, current_token
from .._clock import now
from .._contention import when_free

Wake = Callable[[], object]
"""Tells a queued call that it may run, and identifies that call. It is called on any thread and must not block."""

_MAX_TIMEOUT = 24 * 3600.0
"""The platform's timers overflow with very long timeouts."""

_MAX_TIMERS = 2
"""More than one, because a signal handler can keep the main thread from passing its timer on."""


class _Deadlines:
    """Gives timers only to the threads whose deadlines are next (the Leader/Followers pattern).

    The waits of a burst end together. With a timer each, thousands of threads would compete for the interpreter lock,
    and starve the threads that read responses and renew leases. Here, a thread gets its timer when an earlier thread
    has resumed, so threads wake only as fast as the process can run them.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()  # Reentrant, because a signal handler may make a call.
        self._sorted: list[tuple[float, int, Wakeup]] = []

    @contextlib.contextmanager
    def tracking(self, wakeup: Wakeup, deadline: float) -> Iterator[None]:
        if math.isinf(deadline):
            yield
            return
        entry = (deadline, id(wakeup), wakeup)
        try:
            with when_free(self._lock):
                bisect.insort(self._sorted, entry)
                self._start_timers()
            yield
        finally:
            try:
                self._remove(entry)
            except BaseException:
                # A signal handler or gevent has interrupted the removal. The entry must not keep its timer forever.
                self._remove(entry)
                raise

    def _remove(self, entry: tuple[float, int, Wakeup]) -> None:
        with when_free(self._lock):
            del self._sorted[bisect.bisect_left(self._sorted, entry) : bisect.bisect_right(self._sorted, entry)]
            self._start_timers()

    def _start_timers(self) -> None:
        for _, _, wakeup in self._sorted[:_MAX_TIMERS]:
            wakeup.start_timer()


_deadlines_by_process: dict[int, _Deadlines] = {}
"""A forked child has none of its parent's threads."""


class Wakeup:
    """A ``Wake`` for one use."""

    def __init__(self, closed: CancelToken) -> None:
        self._closed = closed
        self._notifier = Notifier()
        self._is_woken = False
        self._has_timer = False

    def __call__(self) -> None:
        self._is_woken = True
        self._notifier.notify()

    def start_timer(self) -> None:
        if not self._has_timer:
            self._notifier.notify()
            self._has_timer = True  # Set last, so that an interrupted call can be repeated.

    def wait(self, until: float = math.inf) -> None:
        """Returns when woken, or at the time ``until``. Raises ``RuntimeError`` if the client is closed."""
        token, is_timed = current_token(), False
        deadlines = _deadlines_by_process.setdefault(os.getpid(), _Deadlines())
        with token.on_cancel(self), self._closed.on_cancel(self), deadlines.tracking(self, until):
            while not self._is_woken and (remaining := until - now()) > 0:
                self._notifier.wait(min(remaining, _MAX_TIMEOUT) if is_timed else None)
                is_timed = True  # Unless the call was woken, the notification came from start_timer().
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
