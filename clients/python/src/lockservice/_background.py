"""Keeps background work out of its caller's trace, logging scope and cancellation, which are context variables."""

from __future__ import annotations

import contextvars
import threading
from collections.abc import Callable


def run_detached(work: Callable[..., object], *args: object) -> None:
    contextvars.Context().run(work, *args)


def start_thread(name: str, work: Callable[..., object], *args: object, daemon: bool = True) -> None:
    """A plain thread inherits its creator's context in free-threaded Python, and under tracing libraries."""
    threading.Thread(target=run_detached, args=(work, *args), name=f"lockservice-{name}", daemon=daemon).start()
