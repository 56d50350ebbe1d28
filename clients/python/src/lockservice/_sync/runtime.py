"""The primitives that differ between threads and asyncio. ``_async/runtime.py`` defines the same names."""

from __future__ import annotations

import concurrent.futures
import contextlib
import inspect
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, TypeVar

from .._callbacks import check_function, check_result
from .._cancellation import current_token
from .._leases.state import LeaseState

T = TypeVar("T")

LostEvent = threading.Event


def sleep(seconds: float) -> None:
    current_token().sleep(seconds)


def current_caller() -> object:
    return threading.get_ident()


def wait_for_cleanup(cleanup: Future[None] | None, timeout: float | None = None) -> None:
    """The timeout or ``KeyboardInterrupt`` ends the wait, but not the cleanup."""
    if cleanup is not None:
        with contextlib.suppress(concurrent.futures.TimeoutError):
            cleanup.result(timeout)


def check_callback(function: object) -> None:
    check_function(function, allow_async=False)


check_decorated = check_callback


def check_stop(stop: object) -> None:
    # A multiprocessing.Event is accepted too, but not an asyncio.Event.
    if stop is not None and (not hasattr(stop, "wait") or inspect.iscoroutinefunction(stop.wait)):
        raise TypeError(f"stop must be a threading.Event, but is {stop!r}.")


def call(function: Callable[..., T], /, *args: Any, **kwargs: Any) -> T:
    """Runs an application's function to completion."""
    return check_result(function, function(*args, **kwargs))


def lost_event(state: LeaseState) -> LostEvent:
    return state.lost


def interrupt_on_loss(state: LeaseState) -> contextlib.AbstractContextManager[None]:
    """A thread cannot be interrupted safely, so blocking code has to check the lease itself."""
    return contextlib.nullcontext()
