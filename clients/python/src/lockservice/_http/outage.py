"""Tracks outages, during which a waiting call's time in the client's queues counts towards its retry timeout."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator

from .._clock import now
from ..errors import ServiceError, is_instance_failure


class Outage:
    """Lasts from a failed attempt until any attempt gets another response, or its heartbeats begin."""

    def __init__(self) -> None:
        self.started_at = math.inf
        """Infinite while there is no outage."""

    @contextlib.contextmanager
    def observing(self) -> Iterator[None]:
        """Surrounds an attempt, and records its error."""
        try:
            yield
        except ServiceError as error:
            self.started_at = min(self.started_at, now()) if is_instance_failure(error) else math.inf
            raise

    def on_response_head(self, status: int) -> None:
        if status < 300 or status == 304:
            self.started_at = math.inf
