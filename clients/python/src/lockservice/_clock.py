"""The clock for lease deadlines, and conversions of durations."""

from __future__ import annotations

import math
import sys
import time
from datetime import timedelta

Duration = float | timedelta
"""A number of seconds, or a ``timedelta``."""


def now() -> float:
    """Returns seconds on a monotonic clock that keeps running while the machine is suspended.

    ``time.monotonic`` stops during suspend on Linux and macOS, so a holder that wakes up would trust an expired lease.
    """
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    if sys.platform == "win32":
        return time.monotonic()
    return time.clock_gettime(time.CLOCK_MONOTONIC)


def to_seconds(name: str, value: Duration, *, allow_infinite: bool = False) -> float:
    """Validates the duration that was passed as the argument ``name``, and returns it in seconds."""
    if isinstance(value, timedelta):
        value = value.total_seconds()
    if isinstance(value, bool) or not isinstance(value, int | float):
        hint = " Pass math.inf for no limit." if allow_infinite else ""
        raise TypeError(f"{name} must be a number of seconds or a timedelta, but is {value!r}.{hint}")
    if math.isnan(value) or value < 0:
        raise ValueError(f"{name} must be 0 seconds or more, but is {value!r}.")
    if math.isinf(value) and not allow_infinite:
        raise ValueError(f"{name} must be finite, but is {value!r}.")
    return value


def wait_seconds(wait: Duration) -> float:
    return to_seconds("wait", wait, allow_infinite=True)


def to_ms(seconds: float) -> int:
    return round(seconds * 1000)
