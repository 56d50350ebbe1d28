"""All tests share one service, so each test uses its own resource names."""

import os
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from lockservice import Client
from lockservice.testing import LocalService, run_service

from .support import TIMEOUT, FaultyProxy

_PROJECT = Path(__file__).parents[3] / "src" / "LockService.Api"


@pytest.fixture(scope="session")
def service() -> Iterator[LocalService]:
    command = shlex.split(os.environ.get("LOCKSERVICE_TEST_COMMAND", ""))
    with run_service(*command or ["dotnet", "run", "--no-launch-profile", "--project", str(_PROJECT)]) as running:
        yield running


@pytest.fixture
def client(service: LocalService) -> Iterator[Client]:
    with Client(service.url, retry_timeout=TIMEOUT) as client:
        yield client


@pytest.fixture
def proxy(service: LocalService) -> Iterator[FaultyProxy]:
    proxy = FaultyProxy(service.url)
    yield proxy
    proxy.close()
