"""Limits the TCP connect to each address, because a load balancer may send connections to a host that has died.

The connect timeout of httpx also applies to the TLS handshake. With asyncio it includes the DNS lookup too, and all
addresses share it. So these classes wrap the network backend of httpcore, on which httpx is built.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import ipaddress
import itertools
import socket
from collections.abc import Awaitable, Callable
from typing import Any

import httpx

from ..errors import is_out_of_files

_CONNECT_TIMEOUT = 1.5
"""Allows for one lost SYN, which is resent after a second."""
_NEXT_ADDRESS_DELAY = 0.25
"""The Connection Attempt Delay of RFC 8305 (Happy Eyeballs)."""
_TICK = 0.125
"""With asyncio, time is counted in ticks of this length, however long a tick really takes.

A connect needs about ten iterations of the event loop. On a busy loop, a plain timer would end a connect that the
kernel has long completed.
"""


def limit_connects(transport: httpx.HTTPTransport | httpx.AsyncHTTPTransport) -> None:
    pool: Any = transport._pool  # httpx has no argument for the backend.
    wrap = _AsyncBackend if isinstance(transport, httpx.AsyncBaseTransport) else _Backend
    pool._network_backend = wrap(pool._network_backend)


class _Backend:
    def __init__(self, inner: Any) -> None:
        self._inner = inner

    def connect_tcp(self, host: str, port: int, timeout: float, **options: Any) -> Any:
        # This calls socket.create_connection, which resolves the host and then applies the timeout to each address.
        return self._inner.connect_tcp(host, port, min(timeout, _CONNECT_TIMEOUT), **options)


class _AsyncBackend:
    def __init__(self, inner: Any) -> None:
        self._inner = inner

    async def connect_tcp(self, host: str, port: int, timeout: float, **options: Any) -> Any:
        addresses = await _resolve(host, port, timeout)
        connect = functools.partial(self._inner.connect_tcp, port=port, timeout=timeout, **options)
        return await _Race(connect).run(addresses)


async def _resolve(host: str, port: int, timeout: float) -> list[str]:
    """Returns the host's addresses, alternating between IPv6 and IPv4."""
    with contextlib.suppress(ValueError):
        return [str(ipaddress.ip_address(host))]
    lookup = asyncio.get_running_loop().getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM)
    try:
        results = await asyncio.wait_for(lookup, timeout)
    except asyncio.TimeoutError:
        raise httpx.ConnectTimeout("the DNS lookup timed out") from None
    by_family: dict[int, list[str]] = {}
    for family, _, _, _, address in results:
        by_family.setdefault(family, []).append(str(address[0]))
    return [address for pair in itertools.zip_longest(*by_family.values()) for address in pair if address]


class _Race:
    """Connects to one address after another, without ending the earlier connects, until one succeeds."""

    def __init__(self, connect: Callable[[str], Awaitable[Any]]) -> None:
        self._connect = connect
        self._running: set[asyncio.Task[None]] = set()
        self._errors: list[Exception] = []
        self._stream: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

    async def run(self, addresses: list[str]) -> Any:
        try:
            for number, address in enumerate(addresses, 1):
                self._running.add(asyncio.create_task(self._connect_to(address)))
                await self._wait(_CONNECT_TIMEOUT if number == len(addresses) else _NEXT_ADDRESS_DELAY)
                if self._stream.done():
                    return self._stream.result()
            if self._running or not self._errors:
                raise httpx.ConnectTimeout("timed out")
            raise next(filter(is_out_of_files, self._errors), self._errors[0])
        except BaseException:
            if not self._stream.cancel():
                await self._stream.result().aclose()
            raise
        finally:
            for task in self._running:
                task.cancel()

    async def _wait(self, seconds: float) -> None:
        for _tick in range(round(seconds / _TICK)):
            _, self._running = await asyncio.wait(self._running, timeout=_TICK, return_when=asyncio.FIRST_COMPLETED)
            if self._stream.done() or not self._running:
                return

    async def _connect_to(self, address: str) -> None:
        try:
            stream = await self._connect(address)
        except Exception as error:
            self._errors.append(error)
            return
        if self._stream.done():
            await stream.aclose()
        else:
            self._stream.set_result(stream)
