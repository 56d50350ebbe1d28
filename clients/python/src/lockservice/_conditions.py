"""Checks the optional arguments that limit what a call overwrites or deletes.

Their default is ``...`` and not None. None is what a failed lookup returns, and must not make a call unconditional.
"""

from __future__ import annotations

from types import EllipsisType
from typing import TypeVar

T = TypeVar("T")


def condition(name: str, value: T | EllipsisType | None, *, has_other: bool = False) -> T | None:
    """Returns the argument, or None if it was omitted. It may only be None if the call ``has_other`` conditions."""
    if value is ... or (value is None and has_other):
        return None
    if value is None:
        raise TypeError(f"{name} must not be None. Omit the argument if the call should apply without it.")
    if value == "":
        raise ValueError(f"{name} must not be empty. Omit the argument if the call should apply without it.")
    return value
