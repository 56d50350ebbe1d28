"""Results that stand for work which would run after the lock has been released."""

import contextlib
import csv
import io
import itertools
import sqlite3
import subprocess
import sys
import tempfile
import threading
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import Future
from multiprocessing.pool import ThreadPool
from pathlib import Path
from unittest import mock

import pytest

from lockservice import AsyncClient, Client
from lockservice.testing import LocalService

from .support import async_test


def identity(result: object) -> object:
    return result


@contextlib.contextmanager
def block() -> Iterator[None]:
    yield


class Block:
    def __enter__(self) -> None: ...

    def __exit__(self, *_: object) -> None: ...


class Pages:
    def __iter__(self) -> "Pages":
        return self

    def __next__(self) -> int:
        return 1


async def pages() -> AsyncIterator[int]:
    yield 1


UNFINISHED = [
    block(),
    (letter for letter in "a"),
    pages(),
    map(print, "a"),
    filter(print, "a"),
    zip(map(print, "a"), strict=True),
    enumerate(map(print, "a")),
    enumerate(letter for letter in "a"),
    itertools.starmap(print, ["a"]),
    itertools.chain("a"),
    itertools.tee("a")[0],
    [Future[None]()],
    {"a": Future[None]()},
]


@pytest.mark.parametrize("result", UNFINISHED, ids=lambda result: type(result).__name__)
def test_unfinished_result_is_rejected_and_the_lock_is_released(client: Client, result: object) -> None:
    with pytest.raises(TypeError, match="instead of finishing its work"):
        client.lock("unfinished")(identity)(result)
    assert not client.lock("unfinished").get().held


@pytest.mark.parametrize("method", ["imap", "imap_unordered"])
def test_iterator_of_a_pool_is_rejected(client: Client, method: str) -> None:
    with ThreadPool(1) as pool, pytest.raises(TypeError, match="instead of finishing its work"):
        client.lock("pooled")(identity)(getattr(pool, method)(str, "a"))


def test_open_resources_and_finished_results_are_returned(client: Client) -> None:
    done = Future[int]()
    done.set_result(1)
    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        results = [database, database.execute("select 1"), io.BytesIO(), Path(), memoryview(b""), reversed([1]), [done]]
        for result in [*results, enumerate([1])]:
            assert client.lock("finished")(identity)(result) is result


def test_iterators_and_context_managers_of_other_types_are_returned(client: Client) -> None:
    process = subprocess.Popen([sys.executable, "-c", ""])
    process.wait()
    directory = tempfile.TemporaryDirectory()
    results = [process, directory, Block(), Pages(), csv.reader(["a"]), contextlib.nullcontext(), threading.Condition()]
    results.append(eval("type('NoModule', (), {})()", {}))  # Some types of C extensions lack __module__ too.
    with directory:
        for result in [*results, itertools.repeat(1), iter({}), map, itertools.chain, mock.MagicMock()]:
            assert client.lock("other-types")(identity)(result) is result


def test_rejection_inside_a_handler_ends_the_consumer(client: Client) -> None:
    queue = client.queue("lazy-handler")
    queue.enqueue("x")
    with pytest.raises(TypeError, match="returned a map"):
        queue.consume(lambda _: client.lock("lazy-handler")(identity)(map(print, "a")))


@async_test
async def test_asynchronous_context_manager_is_rejected(service: LocalService) -> None:
    @contextlib.asynccontextmanager
    async def async_block() -> AsyncIterator[None]:
        yield

    async def work(_: object) -> object:
        return async_block()

    async with AsyncClient(service.url) as client:
        with pytest.raises(TypeError, match="instead of finishing its work"):
            await client.with_lock("unfinished-async", work)
