"""Keeps background work out of its caller's trace, logging scope and cancellation, which are context variables."""

from __future__ import annotations

import asyncio
import contextvars
import threading
from collections.abc import Callable
from concurrent.futures import Future


def run_detached(work: Callable[..., object], *args: object) -> None:
    contextvars.Context().run(work, *args)


def start_thread(name: str, work: Callable[..., object], *args: object, daemon: bool = True) -> None:
    """A plain thread inherits its creator's context in free-threaded Python, and under tracing libraries."""
    threading.Thread(target=run_detached, args=(work, *args), name=f"lockservice-{name}", daemon=daemon).start()


def run_without_pool(work: Callable[[], object]) -> Future[None]:
    """Runs work on the calling thread. If that would block an event loop, the work gets a thread of its own.

    That needs a caller whose new threads the interpreter still waits for, which it does not inside ``atexit``.
    """
    finished: Future[None] = Future()

    def run() -> None:
        try:
            work()
        finally:
            finished.set_result(None)

    caller, main = threading.current_thread(), threading.main_thread()
    # Once the main thread has ended, only a running thread that is not a daemon proves that atexit has not begun.
    if not main.is_alive() and (caller is main or caller.daemon):
        run_detached(run)
        return finished
    try:
        asyncio.get_running_loop()
        start_thread("cleanup", run, daemon=False)
    except RuntimeError:  # No event loop runs here, or no thread can start.
        run_detached(run)
    return finished
