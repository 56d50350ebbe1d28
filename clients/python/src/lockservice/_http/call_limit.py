"""Queues a burst of calls, which would otherwise open a connection each. See "Bursts" in clients/README.md."""

from __future__ import annotations

import threading
from collections import OrderedDict

from .._clock import now
from .._contention import when_free
from ..errors import ServiceError, is_instance_failure
from .wakeup import Wake

MAX_CALLS = 64


class CallLimit:
    """A first-in, first-out semaphore for threads and for the tasks of any event loop.

    A queued call needs no timer. In an outage, the calls ahead of it use up their retry timeouts no later than it does,
    so it gets its turn in time to fail.
    """

    def __init__(self, size: float) -> None:
        self._size = size
        self._lock = threading.RLock()  # Reentrant, because a signal handler may make a call.
        self._running: set[Wake] = set()
        self._queue: OrderedDict[Wake, None] = OrderedDict()
        self.responded_at = now()
        """When a call last got a response that was not a failure."""
        self.failure: ServiceError | None = None
        """The latest failure since then."""

    def enter(self, call: Wake) -> bool:
        """Returns whether the call may run at once, and otherwise queues it. Either way, it must ``leave``."""
        with when_free(self._lock):
            if len(self._running) < self._size:
                self._running.add(call)
                return True
            self._queue[call] = None
            return False

    def leave(self, call: Wake) -> None:
        """Removes a queued or running call. Calling it again has no effect."""
        with when_free(self._lock):
            self._queue.pop(call, None)
            self._running.discard(call)
            while self._queue and len(self._running) < self._size:
                wake, _ = self._queue.popitem(last=False)
                self._running.add(wake)
                wake()

    def record(self, error: ServiceError | None) -> None:
        """Records the result of an attempt."""
        if error is not None and is_instance_failure(error):
            self.failure = error
        else:
            self.responded_at, self.failure = now(), None
