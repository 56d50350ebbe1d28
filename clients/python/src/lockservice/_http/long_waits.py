"""Warns about acquires that wait long although their callers gave no wait. See "Defaults" in clients/README.md."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections import OrderedDict
from collections.abc import Iterator

from .._background import start_thread
from .._cancellation import CancelToken
from .._clock import now
from .._contention import when_free

_log = logging.getLogger("lockservice")

_WARN_AFTER = 10
_WARNING_INTERVAL = 60


class LongWaits:
    """Calls become due in the order of their arrival, so one daemon thread is the timer for all of them."""

    def __init__(self, closed: CancelToken) -> None:
        self._closed = closed
        self._lock = threading.RLock()  # Reentrant, because a signal handler may make a call.
        self._calls: OrderedDict[object, tuple[float, str]] = OrderedDict()
        self._is_running = False
        self._next_warning_at = 0.0

    @contextlib.contextmanager
    def tracking(self, resource: str) -> Iterator[None]:
        """Surrounds a call. ``resource`` is its description in the warning."""
        call = object()
        try:
            with when_free(self._lock):
                self._calls[call] = (now() + _WARN_AFTER, resource)
                if not self._is_running:
                    with contextlib.suppress(RuntimeError):  # The process is exiting, or has no thread left.
                        start_thread("long-waits", self._run)
                        self._is_running = True
            yield
        finally:
            with when_free(self._lock):
                self._calls.pop(call, None)

    def _run(self) -> None:
        with self._closed.applied():
            while True:
                with when_free(self._lock):
                    if not self._calls:
                        self._is_running = False
                        return
                    call, (due_at, resource) = next(iter(self._calls.items()))
                    delay = due_at - now()
                    if delay <= 0:
                        del self._calls[call]
                if delay > 0:
                    self._closed.sleep(delay)
                elif now() >= self._next_warning_at:
                    self._next_warning_at = now() + _WARNING_INTERVAL
                    _log.warning("Still waiting for %s after %d s. Pass a wait to set a limit.", resource, _WARN_AFTER)
