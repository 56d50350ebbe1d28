"""Probes, and the independence of background work from its callers."""

import asyncio
import contextvars
import logging
import signal
import sys
import threading
from typing import Any

import anyio
import pytest

from lockservice import AsyncClient, Client
from lockservice._http.connection import Connection
from lockservice._http.messages import Request
from lockservice.testing import LocalService

from .support import TIMEOUT, FaultyProxy, eventually, run_program

DEADLINE = 0.2


@pytest.fixture
def urls(proxy: FaultyProxy, service: LocalService) -> list[str]:
    """A frozen instance, which gets the listings, and a healthy one."""
    proxy.holds_responses = True
    return [proxy.url, service.url]


def probes() -> list[threading.Thread]:
    return [thread for thread in threading.enumerate() if thread.name == "lockservice-probe"]


async def with_wait_for(client: AsyncClient) -> None:
    await asyncio.wait_for(client.locks(), DEADLINE)


async def with_timeout(client: AsyncClient) -> None:
    if sys.version_info >= (3, 11):
        async with asyncio.timeout(DEADLINE):
            await client.locks()
    pytest.skip("Python 3.10 has no asyncio.timeout.")


async def with_cancel(client: AsyncClient) -> None:
    call = asyncio.create_task(client.locks())
    asyncio.get_running_loop().call_later(DEADLINE, call.cancel)
    await call


async def with_cancel_scope(client: AsyncClient) -> None:
    with anyio.fail_after(DEADLINE):
        await client.locks()


@pytest.mark.parametrize("call", [with_wait_for, with_timeout, with_cancel, with_cancel_scope])
def test_deadline_of_a_task_starts_one_probe_that_ends_with_the_client(
    urls: list[str], proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch, call: Any
) -> None:
    monkeypatch.setattr("lockservice._http.probes._PROBE_TIMEOUT", 3600)
    client = AsyncClient(urls)
    for _ in range(2):
        with pytest.raises((TimeoutError, asyncio.TimeoutError, asyncio.CancelledError)):
            asyncio.run(call(client))
    eventually(lambda: b"GET /readyz" in proxy.received)
    assert len(probes()) == 1
    asyncio.run(client.close())
    eventually(lambda: not probes())


@pytest.mark.parametrize("error", [KeyboardInterrupt, RuntimeError])
def test_exception_from_a_signal_handler_starts_a_probe(
    urls: list[str], proxy: FaultyProxy, error: type[BaseException]
) -> None:
    def interrupt(*_: object) -> None:
        raise error

    def signal_after_request(thread: int) -> None:
        eventually(lambda: proxy.received)
        signal.pthread_kill(thread, signal.SIGALRM)

    previous = signal.signal(signal.SIGALRM, interrupt)
    try:
        with Client(urls) as client:
            threading.Thread(target=signal_after_request, args=(threading.get_ident(),)).start()
            with pytest.raises(error):
                client.locks()
            eventually(lambda: b"GET /readyz" in proxy.received)
    finally:
        signal.signal(signal.SIGALRM, previous)


def test_probe_does_not_keep_the_process_alive(urls: list[str]) -> None:
    program = """
        import asyncio, contextlib, threading, lockservice
        with contextlib.suppress(asyncio.TimeoutError):
            asyncio.run(asyncio.wait_for(lockservice.AsyncClient().locks(), 0.2))
        print("lockservice-probe" in [thread.name for thread in threading.enumerate()])
    """
    assert run_program(",".join(urls), program) == (0, "True\n")


def test_background_work_has_no_caller_context(
    urls: list[str], proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    trace = contextvars.ContextVar("trace", default="")
    seen: set[tuple[str, str]] = set()
    start, send = threading.Thread.start, Connection.open

    def start_in_context(thread: Any) -> None:
        context, run = contextvars.copy_context(), thread.run
        thread.run = lambda: context.run(run)
        start(thread)

    def record_request(connection: Connection, request: Request, timeout: float) -> Any:
        seen.add((request.path.rpartition("/")[2], trace.get()))
        return send(connection, request, timeout)

    def record_log(record: logging.LogRecord) -> None:
        if "locks/traced was lost" in record.getMessage():
            seen.add(("loss", trace.get()))

    async def handle_request() -> None:
        trace.set("caller")
        async with AsyncClient(urls) as traced:
            with pytest.raises(asyncio.TimeoutError):
                await with_wait_for(traced)
            proxy.holds_responses = False
            lease = await traced.lock("traced", ttl=3600).acquire()
            await traced.lock("traced").force_release(force=True)
            await lease.lost.wait()
            await lease.release()

    monkeypatch.setattr(threading.Thread, "start", start_in_context)
    monkeypatch.setattr(Connection, "open", record_request)
    monkeypatch.setattr(logging.getLogger("lockservice"), "handle", record_log)
    asyncio.run(asyncio.wait_for(handle_request(), TIMEOUT))
    eventually(lambda: {work for work, _ in seen.copy()} >= {"readyz", "revoked", "renew", "release", "loss"})
    assert {context for _, context in seen.copy()} == {""}
