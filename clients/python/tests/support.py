"""Helpers for the tests."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import os
import socket
import subprocess
import sys
import textwrap
import threading
import time
from collections.abc import Callable, Coroutine, Iterator
from pathlib import Path
from typing import Any, ParamSpec

from lockservice import AsyncLease, Lease
from lockservice._leases.state import LeaseState

P = ParamSpec("P")

TIMEOUT = 60.0
"""How long a test waits for something that must happen, even on a slow machine."""

SHORT_TTL = 15.0
"""For tests that wait for a renewal. It is due after 5 s and the lease is lost after 12 s, so a stall may last 7 s."""

ROOT = Path(__file__).parents[1]


def eventually(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"The condition did not become true within {TIMEOUT} s."
        time.sleep(0.02)


def renewed(lease: Lease | AsyncLease | LeaseState) -> Callable[[], bool]:
    """Returns a condition that is true when the lease's remaining time has increased since it was last evaluated."""
    latest = lease.remaining

    def has_increased() -> bool:
        nonlocal latest
        previous, latest = latest, lease.remaining
        return latest > previous

    return has_increased


def async_test(test: Callable[P, Coroutine[Any, Any, None]]) -> Callable[P, None]:
    @functools.wraps(test)
    def run(*args: P.args, **kwargs: P.kwargs) -> None:
        asyncio.run(asyncio.wait_for(test(*args, **kwargs), TIMEOUT))

    return run


@contextlib.contextmanager
def start_program(url: str, source: str) -> Iterator[subprocess.Popen[str]]:
    """Starts a Python program in its own process group, with the service's URL in its environment."""
    environment = {**os.environ, "LOCKSERVICE_URL": url, "PYTHONPATH": str(ROOT / "src")}
    command = [sys.executable, "-u", "-c", textwrap.dedent(source)]
    pipe = subprocess.PIPE
    with subprocess.Popen(
        command, stdin=pipe, stdout=pipe, text=True, env=environment, start_new_session=True
    ) as child:
        watchdog = threading.Timer(TIMEOUT, child.kill)
        watchdog.start()
        try:
            yield child
        finally:
            watchdog.cancel()
            child.kill()


def run_program(url: str, source: str) -> tuple[int, str]:
    """Returns a Python program's exit code and output."""
    with start_program(url, source) as child:
        output, _ = child.communicate()
        return child.returncode, output


def issue_certificate(name: str) -> str:
    """Returns a self-signed certificate for 127.0.0.1 and its private key, in PEM format."""
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -addext"
    arguments = [*command.split(), "subjectAltName=IP:127.0.0.1", "-subj", f"/CN={name}"]
    return subprocess.run(arguments, check=True, capture_output=True, text=True).stdout


class FaultyProxy:
    """A TCP proxy that records requests and can simulate an outage, or delay or drop responses."""

    def __init__(self, url: str) -> None:
        self._target = ("127.0.0.1", int(url.rpartition(":")[2]))
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        self.received = b""
        self.forwarded_responses = 0
        self.holds_responses = False
        self.is_down = False
        """Whether new connections are closed at once."""
        self.drops_response_to = b""
        """The connection is closed instead of forwarding the response to the next request that contains this."""
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.holds_responses = False
        self._listener.shutdown(socket.SHUT_RDWR)

    def _accept(self) -> None:
        with self._listener, contextlib.suppress(OSError):
            while True:
                client = self._listener.accept()[0]
                if self.is_down:
                    client.close()
                    continue
                server, request = socket.create_connection(self._target), bytearray()
                threading.Thread(target=self._forward, args=(client, server, request, True), daemon=True).start()
                threading.Thread(target=self._forward, args=(server, client, request, False), daemon=True).start()

    def _forward(self, source: socket.socket, target: socket.socket, request: bytearray, is_request: bool) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if is_request:
                    request += data
                    self.received += data
                elif self.drops_response_to and self.drops_response_to in request:
                    self.drops_response_to = b""
                    break
                while self.holds_responses and not is_request:
                    time.sleep(0.02)
                target.sendall(data)
                self.forwarded_responses += not is_request
        # The thread for the other direction notices the shutdown and closes its own socket.
        with source, contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
            source.shutdown(socket.SHUT_RDWR)
