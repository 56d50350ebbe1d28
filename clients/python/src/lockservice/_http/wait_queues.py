"""Bounds the waits that are open at the service. See "Waits" in clients/README.md."""

from __future__ import annotations

import enum
import threading
from collections import OrderedDict
from dataclasses import dataclass, field

from .._contention import when_free
from .call_limit import MAX_CALLS
from .wakeup import Wake

_WAIT_BUDGET = 256
"""Limits the open waits of the client plus those of one resource. So one resource gets 128, and the next 64."""


class WaitKind(enum.Enum):
    STANDING = enum.auto()
    """The wait of a consumer, a candidate or a poll for a change. It is sent at once."""
    CONDITION = enum.auto()
    """May try first, but never queues, because a later call may be satisfied sooner."""
    COMPETING = enum.auto()
    """May try first, and queues behind the other calls for its resource."""


class Admission(enum.Enum):
    OPEN = enum.auto()
    QUEUED = enum.auto()
    TRY_FIRST = enum.auto()


@dataclass
class _Queue:
    open: set[Wake] = field(default_factory=set)
    queued: OrderedDict[Wake, None] = field(default_factory=OrderedDict)


class WaitQueues:
    """Counts the open waits, and queues the other calls by resource. Any thread or event loop may use it.

    A resource with queued calls always has an open wait, whose end advances its queue. So no resource depends on
    another.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()  # Reentrant, because a signal handler may make a call.
        self._open: set[Wake] = set()
        self._by_resource: dict[object, _Queue] = {}

    def has_open_wait(self, resource: object) -> bool:
        return resource in self._by_resource

    def enter(self, resource: object, call: Wake, *, has_tried: bool) -> Admission:
        """Adds a call, unless it must try first. A queued call is woken when its wait is open."""
        with when_free(self._lock):
            if not has_tried and not self.has_open_wait(resource) and len(self._open) >= MAX_CALLS:
                return Admission.TRY_FIRST
            queue = self._by_resource.setdefault(resource, _Queue())
            self._advance(queue)
            if self._has_capacity(queue):
                self._open_wait(queue, call)
                return Admission.OPEN
            queue.queued[call] = None
            return Admission.QUEUED

    def leave(self, resource: object, call: Wake) -> None:
        """Removes a call, whether it is open, is queued or was never added."""
        with when_free(self._lock):
            self._open.discard(call)
            if queue := self._by_resource.get(resource):
                queue.open.discard(call)
                queue.queued.pop(call, None)
                self._advance(queue)
                if not queue.open:
                    self._by_resource.pop(resource, None)

    def _has_capacity(self, queue: _Queue) -> bool:
        return not queue.open or len(queue.open) + len(self._open) < _WAIT_BUDGET

    def _open_wait(self, queue: _Queue, call: Wake) -> None:
        queue.open.add(call)
        self._open.add(call)

    def _advance(self, queue: _Queue) -> None:
        while queue.queued and self._has_capacity(queue):
            wake, _ = queue.queued.popitem(last=False)
            self._open_wait(queue, wake)
            wake()
