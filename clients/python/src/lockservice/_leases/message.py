"""A delivered message, and the exceptions with which its handler chooses an outcome."""

from __future__ import annotations

import threading
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from .._clock import Duration, to_seconds
from .state import LeaseState

_MAX_DELAY = 7 * 24 * 3600


class RejectMessage(Exception):
    """Raise this in a handler to make the message a dead letter at once. Its text goes into the message's history."""


class ReleaseMessage(Exception):
    """Raise this in a handler to postpone the message by ``delay``, up to 7 days, without counting the delivery."""

    def __init__(self, delay: Duration) -> None:
        super().__init__(delay)
        self.delay = to_seconds("delay", delay)
        if self.delay > _MAX_DELAY:
            raise ValueError(f"delay must be at most 7 days, but is {delay!r}.")


@dataclass(eq=False)
class Message:
    """A message that is leased to this consumer until it is acknowledged, returned, or its lease expires."""

    message_id: str
    lease_id: str = field(repr=False)
    """The secret that identifies this delivery."""
    body: Any
    """The parsed JSON that was enqueued."""
    priority: int
    delivery_count: int
    """1 for the first delivery. Released deliveries do not count."""
    enqueued_at: datetime
    group_id: str | None = None
    traceparent: str | None = None
    """The W3C trace context of the enqueue, if the producer sent one."""

    def __post_init__(self) -> None:
        # Replaced on delivery. A message that a test constructs never expires.
        self._state = LeaseState(self.lease_id, 0, 0, float("inf"))
        self._is_started = False
        self._is_settled = False
        self._must_expire = False
        """Whether the lease was lost while the consumer used it, so that the consumer sends no ack or nack."""

    @property
    def lost(self) -> threading.Event:
        """Set when the message may soon be delivered to another consumer. Its ``wait()`` blocks the thread.

        Once it is set, ``consume`` does not acknowledge the message, even if the handler returns normally.
        """
        return self._state.lost

    def check(self) -> None:
        """Raises ``LeaseLost`` if the message may soon be delivered to another consumer."""
        self._state.check()
