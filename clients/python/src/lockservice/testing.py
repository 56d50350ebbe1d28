"""Helpers for testing programs that use LockService."""

from __future__ import annotations

import contextlib
import math
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator, Sequence
from unittest import mock

from ._leases.state import LeaseState
from ._sync.lease import Lease


class LocalService:
    """The service running as a child process, on POSIX systems. ``url`` is its address."""

    def __init__(self, command: Sequence[str], data: str) -> None:
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.url = f"http://127.0.0.1:{free.getsockname()[1]}"
        self._command = command
        self._environment = {
            **{name: value for name, value in os.environ.items() if not name.upper().startswith("LOCKSERVICE_")},
            "ASPNETCORE_URLS": self.url,
            "LockService__DataDirectory": data,
        }
        self.start()

    def start(self, timeout: float = 120) -> None:
        """Starts the service and waits until it is ready. After ``kill()`` it restarts with the same data."""
        self._process = subprocess.Popen(
            self._command, env=self._environment, stdout=subprocess.DEVNULL, start_new_session=True
        )
        deadline = time.monotonic() + timeout
        while not self._is_ready():
            if self._process.poll() is not None:
                raise RuntimeError(f"{self._command} ended with exit code {self._process.returncode}.")
            if time.monotonic() > deadline:
                self.kill()
                raise TimeoutError(f"The service is not ready after {timeout} s.")
            time.sleep(0.05)

    def kill(self) -> None:
        """Simulates a crash by killing the service's process group."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()

    def freeze(self) -> None:
        """Suspends the service until ``thaw()``."""
        os.killpg(self._process.pid, signal.SIGSTOP)

    def thaw(self) -> None:
        """Resumes the service after ``freeze()``."""
        os.killpg(self._process.pid, signal.SIGCONT)

    def _is_ready(self) -> bool:
        try:
            without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with without_proxy.open(f"{self.url}/readyz", timeout=5):
                return True
        except OSError:
            return False


@contextlib.contextmanager
def run_service(*command: str) -> Iterator[LocalService]:
    """Runs the service on a free port, with a temporary data directory.

    ``command`` starts the service: for example the ``lockservice`` executable, or ``dotnet`` and the path of
    ``LockService.Api.dll``.
    """
    data = tempfile.mkdtemp()
    try:
        service = LocalService(command, data)
        try:
            yield service
        finally:
            service.kill()
    finally:
        shutil.rmtree(data, ignore_errors=True)


def fake_lease(fencing_token: int = 1) -> Lease:
    """Returns a lease that is held without a service. Call ``lease.lost.set()`` to simulate its loss."""
    resource = mock.Mock(**{"_session.lease_manager.release": _release})
    resource.name = "fake"
    return Lease(resource, LeaseState("fake", fencing_token, 1, math.inf))


def _release(state: LeaseState) -> None:
    state.mark_released()
