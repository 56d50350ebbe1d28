"""The limit on a TCP connect, and what it must not cut short. Every call makes one attempt, with no other timeout."""

import asyncio
import socket
import ssl
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from lockservice import AsyncClient, Client, Unavailable
from lockservice.testing import LocalService

from .support import TIMEOUT, async_test

LONGER_THAN_THE_LIMIT = 2.0

Call = Callable[[str], object]


@pytest.fixture(autouse=True)
def without_attempt_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockservice._http.retry.ATTEMPT_TIMEOUT", 3600)
    monkeypatch.setattr("lockservice._http.retry._MIN_ATTEMPT_TIMEOUT", 3600)


@pytest.fixture(params=["blocking", "asyncio"])
def call(request: pytest.FixtureRequest) -> Call:
    def run(url: str) -> object:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if request.param == "blocking":
            return Client(url, retry_timeout=0, tls=tls).locks("none")
        return asyncio.run(AsyncClient(url, retry_timeout=0, tls=tls).locks("none"))

    return lambda url: ThreadPoolExecutor().submit(run, url).result(TIMEOUT)


@pytest.fixture
def dead_host(service: LocalService) -> Iterator[str]:
    """An address that drops every SYN to the service's port, because its listener's backlog is full."""
    if sys.platform != "linux":
        pytest.skip("Other systems reject the connection.")
    address = ("127.0.0.2", int(service.url.rpartition(":")[2]))
    with socket.create_server(address, backlog=0), socket.create_connection(address):
        yield address[0]


def resolve_to(monkeypatch: pytest.MonkeyPatch, *addresses: str, delay: float = 0) -> None:
    resolve = socket.getaddrinfo

    def fake(host: object, *args: Any, **kwargs: Any) -> Any:
        time.sleep(delay)
        return [result for address in addresses for result in resolve(address, *args, **kwargs)]

    monkeypatch.setattr(socket, "getaddrinfo", fake)


def test_connect_to_a_dead_host_is_given_up(service: LocalService, call: Call, dead_host: str) -> None:
    with pytest.raises(Unavailable, match="ConnectTimeout"):
        call(service.url.replace("127.0.0.1", dead_host))


def test_dead_first_address_is_skipped(
    service: LocalService, call: Call, dead_host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    resolve_to(monkeypatch, dead_host, "127.0.0.1")
    assert call(service.url.replace("127.0.0.1", "localhost")) == []


@async_test
async def test_asyncio_tries_the_next_address_before_it_gives_up_the_first(
    service: LocalService, dead_host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockservice._http.connect._CONNECT_TIMEOUT", 3600)
    resolve_to(monkeypatch, dead_host, "127.0.0.1")
    tasks = asyncio.all_tasks()
    async with AsyncClient(service.url.replace("127.0.0.1", "localhost"), retry_timeout=0) as client:
        assert await client.locks("none") == []
    assert asyncio.all_tasks() == tasks


def test_slow_dns_does_not_count(service: LocalService, call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    resolve_to(monkeypatch, "127.0.0.1", delay=LONGER_THAN_THE_LIMIT)
    assert call(service.url.replace("127.0.0.1", "localhost")) == []


def test_slow_handshake_does_not_count(call: Call) -> None:
    fatal_alert = b"\x15\x03\x03\x00\x02\x02\x28"
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as threads:
        listener.settimeout(TIMEOUT)
        result = threads.submit(call, f"https://127.0.0.1:{listener.getsockname()[1]}")
        with listener.accept()[0] as connection, pytest.raises(Unavailable, match="HANDSHAKE_FAILURE"):
            time.sleep(LONGER_THAN_THE_LIMIT)
            connection.sendall(fatal_alert)
            result.result()


@async_test
async def test_busy_event_loop_does_not_count(service: LocalService, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockservice._http.connect._CONNECT_TIMEOUT", 1.5 / 100)
    monkeypatch.setattr("lockservice._http.connect._TICK", 0.125 / 100)
    async with AsyncClient(service.url, retry_timeout=0) as client:
        listing = asyncio.create_task(client.locks("none"))
        while not listing.done():
            time.sleep(LONGER_THAN_THE_LIMIT / 100)  # noqa: ASYNC251
            await asyncio.sleep(0)
        assert await listing == []
