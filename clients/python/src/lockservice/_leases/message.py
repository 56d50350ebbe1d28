"""A delivered message."""

from __future__ import annotations

import threading
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from .state import LeaseState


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
    """1 for the first delivery."""
    enqueued_at: datetime

    def __post_init__(self) -> None:
        # Replaced on delivery. A message that a test constructs never expires.
        self._state = LeaseState(self.lease_id, 0, 0, float("inf"))

    @property
    def lost(self) -> threading.Event:
        """Set when the message may soon be delivered to another consumer. Its ``wait()`` blocks the thread.

        Once it is set, ``consume`` does not acknowledge the message, even if the handler returns normally.
        """
        return self._state.lost

    def check(self) -> None:
        """Raises ``LeaseLost`` if the message may soon be delivered to another consumer."""
        self._state.check()
