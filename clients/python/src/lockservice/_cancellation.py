"""Cancellation of blocking calls from another thread."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator
from contextvars import ContextVar

from ._background import start_thread

_STOP_POLL_INTERVAL = 0.1


class Cancelled(BaseException):
    """Unwinds a blocking call whose token was cancelled. It never reaches the application."""


class Notifier:
    """Wakes one waiting thread. Any thread or signal handler may notify it, also before the wait.

    ``threading.Event`` can deadlock in a signal handler. ``SimpleQueue.get`` can block forever if its timeout elapses
    while the thread is preempted or runs a signal handler, as it does in Python 3.11.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lock.acquire()

    def notify(self) -> None:
        with contextlib.suppress(RuntimeError):  # A notification is already pending.
            self._lock.release()

    def wait(self, timeout: float | None) -> None:
        self._lock.acquire(timeout=-1 if timeout is None else timeout)


class CancelToken:
    """Interrupts the requests and retry delays inside ``with token.applied():``. Any thread may cancel it."""

    def __init__(self) -> None:
        self.is_cancelled = False
        self._callbacks: set[Callable[[], object]] = set()

    def cancel(self) -> None:
        # This method sets the flag and then copies the callbacks. on_cancel() adds its callback and then reads the
        # flag. However the two interleave, at least one of them calls the callback.
        self.is_cancelled = True
        for callback in self._callbacks.copy():
            callback()

    @contextlib.contextmanager
    def on_cancel(self, callback: Callable[[], object]) -> Iterator[None]:
        """Calls ``callback``, possibly more than once, if the token is cancelled before or during the block."""
        self._callbacks.add(callback)
        try:
            if self.is_cancelled:
                callback()
            yield
        finally:
            self._callbacks.discard(callback)

    @contextlib.contextmanager
    def applied(self) -> Iterator[None]:
        """Makes this the current token inside a ``with`` block, and suppresses the token's own cancellation."""
        previous = _current.set(self)
        try:
            with contextlib.suppress(Cancelled):
                yield
        finally:
            _current.reset(previous)

    @contextlib.contextmanager
    def linked_to(self, stop: threading.Event | None) -> Iterator[None]:
        """Cancels the token when ``stop`` is set during the block.

        A helper thread waits for the event. If the main thread waited for it, a signal handler that calls
        ``stop.set()`` could deadlock on the event's internal lock.
        """
        finished = False

        def watch(event: threading.Event) -> None:
            while not finished:
                if event.wait(_STOP_POLL_INTERVAL):
                    self.cancel()
                    return

        if stop is not None:
            start_thread("stop", watch, stop)
        try:
            yield
        finally:
            finished = True

    def raise_if_cancelled(self) -> None:
        if self.is_cancelled:
            raise Cancelled

    def sleep(self, seconds: float) -> None:
        notifier = Notifier()
        with self.on_cancel(notifier.notify):
            notifier.wait(seconds)
        self.raise_if_cancelled()


_current: ContextVar[CancelToken | None] = ContextVar("lockservice_cancel_token", default=None)


def current_token() -> CancelToken:
    return _current.get() or CancelToken()


def leave_current_token() -> None:
    """Exempts the remaining calls of the enclosing ``applied`` block from its token."""
    _current.set(None)
