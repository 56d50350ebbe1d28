"""Prevents convoys at the mutexes that every call of a client takes."""

from __future__ import annotations

import threading
import time
from typing import TypeVar

MutexT = TypeVar("MutexT", "threading.RLock", threading.Condition)

_FIRST_BACKOFF, _MAX_BACKOFF = 0.001, 0.1


def when_free(mutex: MutexT) -> MutexT:
    """Waits until no other thread holds a reentrant mutex, and returns it for a ``with`` statement.

    A thread that blocks on a mutex gets it first, and only then waits for the interpreter lock. Meanwhile more threads
    block, so in a burst the convoy grows to thousands, and grants and renewals wait in it until their leases expire.
    Polling lets a thread take the mutex while it has the interpreter lock. The mutex is not wrapped, because
    ``KeyboardInterrupt`` can leave a context manager that is written in Python locked.
    """
    backoff = _FIRST_BACKOFF
    while not _is_free(mutex):
        time.sleep(backoff)
        backoff = min(2 * backoff, _MAX_BACKOFF)
    return mutex


def _is_free(mutex: MutexT) -> bool:
    try:
        return mutex.acquire(blocking=False)
    finally:
        try:  # noqa: SIM105 (an interrupt in contextlib.suppress would skip the release)
            mutex.release()
        except RuntimeError:
            pass  # Another thread holds the mutex.
