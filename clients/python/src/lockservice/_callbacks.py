"""Checks that an application's function has finished its work when it returns.

Calling a coroutine function or a generator function runs none of its code. If that counted as success, a message would
be acknowledged, or a lock released, before the work had started.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import inspect
import itertools
import os
import sys
import traceback
import types
from collections.abc import ValuesView
from typing import NoReturn, TypeVar

T = TypeVar("T")

_LAZY_TYPES = (
    types.GeneratorType,
    types.AsyncGeneratorType,
    contextlib._GeneratorContextManager,
    contextlib._AsyncGeneratorContextManager,
)


class IncompleteCall(TypeError):
    """A function returned an object that stands for work still to be done."""


def check_function(function: object, *, allow_async: bool) -> None:
    """Raises ``TypeError`` for a function that can be recognized as unsuitable without calling it."""
    if not callable(function):
        raise TypeError(f"Expected a function, but got {function!r}.")
    for candidate in (function, type(function).__call__):
        if inspect.isgeneratorfunction(candidate) or inspect.isasyncgenfunction(candidate):
            raise TypeError(f"{function!r} is a generator function, so calling it would not run its code.")
        if inspect.iscoroutinefunction(candidate) and not allow_async:
            raise TypeError(f"{function!r} is an async function, which Client cannot await. Use AsyncClient.")


def check_result(function: object, result: T) -> T:
    """Returns ``result``, or raises ``IncompleteCall``. This also catches wrappers, such as ``@contextmanager``."""
    unfinished: list[object] = [result] if _is_unfinished(result) else _pending_items(result)
    if not unfinished:
        return result
    for item in unfinished:
        if inspect.iscoroutine(item):
            item.close()
    raise IncompleteCall(
        f"{function!r} returned a {type(unfinished[0]).__name__} instead of finishing its work. "
        "Wait for it or consume it inside the function, or lock with a with block. Async functions need AsyncClient."
    )


def _is_unfinished(result: object) -> bool:
    """Decides by type. Ordinary results, such as a cursor or a ``Popen``, are iterators and context managers too."""
    if inspect.isawaitable(result) or isinstance(result, (concurrent.futures.Future, *_LAZY_TYPES)):
        return True
    kind = type(result)
    if kind is enumerate:
        source, _ = result.__reduce__()[1]  # type: ignore[misc]
        return _is_unfinished(source)
    module = getattr(kind, "__module__", None)
    if module == "multiprocessing.pool":  # Importing it would slow down every program's start.
        return kind.__name__ in ("IMapIterator", "IMapUnorderedIterator")
    return kind in (map, filter, zip) or (module == "itertools" and kind is not itertools.repeat)


def _pending_items(result: object) -> list[object]:
    """Finds the coroutines and running futures in a result such as ``[pool.submit(send, one) for one in batch]``."""
    items = result.values() if type(result) is dict else result
    if not isinstance(items, list | tuple | set | ValuesView):
        return []
    futures = (asyncio.Future, concurrent.futures.Future)
    return [item for item in items if inspect.iscoroutine(item) or (isinstance(item, futures) and not item.done())]


def describe(error: BaseException) -> str:
    """Returns the type and the text of an application's exception, whose ``__str__`` may itself raise."""
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:
        return type(error).__name__


def exit_forked_child(failure: BaseException | None) -> NoReturn:
    """Ends a process that a handler has forked and that has left the handler, as if the handler were its program.

    The child must not return to the consumer. The consumer's sockets are shared with the parent, so even unwinding it
    would break the parent's requests.
    """
    try:
        code = 0
        if isinstance(failure, SystemExit) and isinstance(failure.code, int | None):
            code = int(failure.code or 0)
        elif failure is not None:
            code = 1
            traceback.print_exception(failure)
        for stream in (sys.stdout, sys.stderr):
            with contextlib.suppress(OSError, ValueError):
                stream.flush()
    finally:
        os._exit(code)
