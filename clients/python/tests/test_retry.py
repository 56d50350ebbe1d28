"""The limit on retrying a write whose outcome is unknown, in fake time."""

import math
from collections.abc import Iterator
from typing import Any

import httpx
import pytest

from lockservice import Client, OutcomeUnknown
from lockservice._cancellation import CancelToken
from lockservice._http.connection import Connection

OUTAGE = 1000.0


class FakeService:
    """Replaces the network and the clock. Attempts fail until ``OUTAGE`` seconds have passed, and then succeed."""

    def __init__(self) -> None:
        self.time = 0.0
        self.attempts: list[float] = []
        self.rejects_until = 0.0
        """Until this time the service returns 503, so the outcome of an attempt is known."""
        self.heartbeats_until = 0.0
        self.suspension = 0.0
        """The seconds for which each pause lasts longer than requested."""

    def sleep(self, seconds: float) -> None:
        self.time += seconds + self.suspension

    def open(self, connection: Connection) -> httpx.Response:
        connection._was_sent = True
        self.attempts.append(self.time)
        if self.time >= OUTAGE:
            return httpx.Response(200, json={"value": 1, "messages": []})
        if self.time < self.rejects_until:
            headers = {"content-type": "application/problem+json"}
            return httpx.Response(503, headers=headers, json={"code": "store-unavailable"})
        if self.time < self.heartbeats_until:
            return httpx.Response(202, headers={"preference-applied": "heartbeat"}, content=self._heartbeats())
        return httpx.Response(502, text="Bad gateway")

    def _heartbeats(self) -> Iterator[bytes]:
        while self.time < self.heartbeats_until:
            self.time += 2
            yield b"\n"


@pytest.fixture
def fake(monkeypatch: pytest.MonkeyPatch) -> FakeService:
    fake = FakeService()
    monkeypatch.setattr("lockservice._http.retry.now", lambda: fake.time)
    monkeypatch.setattr(CancelToken, "sleep", fake.sleep)
    monkeypatch.setattr(Connection, "open", lambda connection, *_: fake.open(connection))
    monkeypatch.setattr("httpx.HTTPTransport.__init__", lambda *_, **__: None)
    monkeypatch.setattr("lockservice._http.connection.limit_connects", lambda _: None)
    monkeypatch.setattr(Connection, "close", lambda _: None)
    return fake


def patient_client() -> Any:
    return Client("http://127.0.0.1:1", retry_timeout=math.inf)


@pytest.mark.parametrize("rejects_until", [0, 300])
def test_increment_is_retried_for_110_s_after_its_first_unknown_outcome(fake: FakeService, rejects_until: int) -> None:
    fake.rejects_until = rejects_until
    with pytest.raises(OutcomeUnknown):
        patient_client().counter("a").increment()
    first_unknown = min(time for time in fake.attempts if time >= rejects_until)
    assert 108 < fake.attempts[-1] - first_unknown <= 110


def test_increment_is_not_retried_after_a_long_suspension(fake: FakeService) -> None:
    fake.suspension = 111
    with pytest.raises(OutcomeUnknown):
        patient_client().counter("a").increment()
    assert fake.attempts == [0]


def test_heartbeats_do_not_extend_the_limit_of_a_waiting_write(fake: FakeService) -> None:
    fake.heartbeats_until = 90
    with pytest.raises(OutcomeUnknown):
        patient_client().rate_limit("a", 1, window=1).take(wait=100)
    assert 108 < fake.attempts[-1] <= 110


def test_request_for_a_lease_is_retried_without_that_limit(fake: FakeService) -> None:
    assert patient_client().queue("a").dequeue() == []
    assert fake.attempts[-1] >= OUTAGE
