"""The primitives that differ between asyncio and threads. ``_sync/runtime.py`` defines the same names."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import threading
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Future
from typing import Any, TypeVar

from .._callbacks import check_function, check_result
from .._leases.state import DeadlineEvent, LeaseState

T = TypeVar("T")

sleep = asyncio.sleep


def current_caller() -> object:
    return asyncio.current_task()


async def wait_for_cleanup(cleanup: Future[None] | None, timeout: float | None = None) -> None:
    """The timeout or a cancellation ends the wait, but not the cleanup."""
    if cleanup is not None:
        finished = asyncio.Event()
        notify = on_this_loop(finished.set)
        cleanup.add_done_callback(lambda _: notify())
        timer = None if timeout is None else asyncio.get_running_loop().call_later(timeout, finished.set)
        await finished.wait()
        if timer:
            timer.cancel()


def check_callback(function: object) -> None:
    check_function(function, allow_async=True)


def check_decorated(function: object) -> None:
    check_callback(function)
    if not inspect.iscoroutinefunction(function):
        raise TypeError(f"{function!r} is not an async function, so it needs a Client instead of an AsyncClient.")


async def call(function: Callable[..., Awaitable[T]], /, *args: Any, **kwargs: Any) -> T:
    """Runs an application's function to completion. A plain function runs on the event loop."""
    result: Any = function(*args, **kwargs)
    completed: T = await result if inspect.isawaitable(result) else result
    return check_result(function, completed)


class AsyncLostEvent:
    """Signals the loss of a lease, with the interface of ``asyncio.Event``."""

    def __init__(self, event: DeadlineEvent) -> None:
        self._event = event

    def is_set(self) -> bool:
        return self._event.is_set()

    def set(self) -> None:
        self._event.set()

    async def wait(self) -> bool:
        lost = asyncio.Event()
        with self._event.listening(on_this_loop(lost.set)):
            return await lost.wait()


def lost_event(state: LeaseState) -> AsyncLostEvent:
    return AsyncLostEvent(state.lost)


@contextlib.contextmanager
def interrupt_on_loss(state: LeaseState) -> Iterator[None]:
    """Cancels the current task when the lease is lost, and raises ``LeaseLost`` instead, like ``asyncio.timeout``."""
    with TaskInterrupt() as interrupt, state.lost.listening(on_this_loop(interrupt.trigger)):
        yield
    if interrupt.was_caught:
        raise state.loss()


class TaskInterrupt:
    """Cancels a block on request and catches the resulting ``CancelledError``. Other cancellations propagate."""

    def __init__(self) -> None:
        self._task: Any = asyncio.current_task()
        self._is_active = False
        self._was_triggered = False
        self.was_caught = False

    def trigger(self) -> None:
        if self._is_active and not self._was_triggered:
            self._was_triggered = True
            self._task.cancel()

    def __enter__(self) -> TaskInterrupt:
        self._is_active = True
        # Python 3.10 does not count cancellation requests, so there the two sources cannot be told apart.
        self._earlier_requests = self._task.cancelling() if hasattr(self._task, "cancelling") else 0
        return self

    def __exit__(self, error_type: object, error: BaseException | None, traceback: object) -> bool:
        self._is_active = False
        if self._was_triggered:
            requests = self._task.uncancel() if hasattr(self._task, "uncancel") else 0
            self.was_caught = isinstance(error, asyncio.CancelledError) and requests <= self._earlier_requests
        return self.was_caught


@contextlib.contextmanager
def on_stop(stop: asyncio.Event | None, callback: Callable[[], object]) -> Iterator[None]:
    """Calls ``callback`` when ``stop`` is set during the block."""
    if stop is None:
        yield
        return
    if not inspect.iscoroutinefunction(getattr(stop, "wait", None)):
        raise TypeError(f"stop must be an asyncio.Event, but is {stop!r}.")

    async def watch(event: asyncio.Event) -> None:
        await event.wait()
        callback()

    watcher = asyncio.create_task(watch(stop))
    try:
        yield
    finally:
        watcher.cancel()


def on_this_loop(callback: Callable[[], object]) -> Callable[[], None]:
    """Returns a function with which any thread can run ``callback`` on the running event loop.

    If another task of this loop calls the function, ``callback`` runs at once. So a block does not resume
    uncancelled after its client was closed. For the current task it is always scheduled, because a task that cancels
    itself may leave its block before it is hit.
    """
    loop, thread, task = asyncio.get_running_loop(), threading.get_ident(), asyncio.current_task()

    def schedule() -> None:
        if threading.get_ident() == thread and asyncio.current_task(loop) not in (task, None):
            callback()
            return
        with contextlib.suppress(RuntimeError):  # The loop is closed, so nothing is waiting any more.
            loop.call_soon_threadsafe(callback)

    return schedule
