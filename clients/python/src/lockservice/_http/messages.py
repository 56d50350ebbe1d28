"""Requests, responses and server-sent events. Their ``repr`` omits bodies and queries, which can contain lease ids."""

from __future__ import annotations

import contextlib
import json
import math
import os
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote, urlencode

from .._clock import to_ms
from .._json import encode
from ..errors import LeaseLost, OutcomeUnknown, ServiceError, error_from_problem
from ..models import Event

MAX_WAIT = 600.0
"""The longest wait that the service accepts in one request, in seconds."""


@dataclass(frozen=True, repr=False)
class Request:
    method: str
    path: str
    body: bytes | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    wait: float = 0
    """The seconds for which the call may wait at the service. This can be more than ``MAX_WAIT``."""
    min_retry_time: float = 0
    """For a try that precedes a wait, the seconds for which that wait would be retried."""
    called_at: float = math.inf
    """For a waiting call, when it entered the client's queues."""
    cutoff: Callable[[], float] | None = None
    """Returns a time at which retries end even if the retry timeout has not elapsed. It may change between attempts."""
    on_failure: Callable[[], object] | None = None
    """Called whenever an attempt has failed."""
    route: str = ""
    """If set, the path that selects the instance instead of ``path``."""
    due_at: float | None = None
    """For a background renewal, when a missing response counts against the instance, although the attempt continues."""
    is_harmless: bool = True
    """Whether a duplicate does no harm, so that retries may continue after the service has forgotten the key."""
    ends_leases: bool = False
    """Whether the request only ends leases. If an attempt was applied, its retry finds that they have ended."""
    serves_leases: bool = False
    """Whether the request renews leases or may end them, so that it must not queue behind ordinary calls."""

    def __repr__(self) -> str:
        return f"{self.method} {self.path.partition('?')[0]}"

    @property
    def is_background_renewal(self) -> bool:
        return self.due_at is not None

    @property
    def is_part_of_wait(self) -> bool:
        return self.wait > 0 or self.min_retry_time > 0

    def with_headers(self, headers: Mapping[str, str]) -> Request:
        return replace(self, headers={**self.headers, **headers})

    def with_token(self, token: str | None) -> Request:
        return self.with_headers({"Authorization": f"Bearer {token}"}) if token else self

    def with_wait(self, seconds: float) -> Request:
        """Shortens the wait. A write uses a header, because its body must not change under its idempotency key."""
        limit = min(seconds, MAX_WAIT)
        if self.method == "GET":
            return replace(self, wait=seconds, path=re.sub(r"(?<=[?&]waitMs=)\d+", str(to_ms(limit)), self.path))
        return replace(self, wait=seconds).with_headers({"Prefer": f"heartbeat, wait={math.ceil(limit)}"})

    def as_try(self, min_retry_time: float = 0) -> Request:
        """Returns the same request without a wait."""
        return replace(self, wait=0, min_retry_time=min_retry_time).with_headers({"Prefer": "heartbeat, wait=0"})


@dataclass(frozen=True, repr=False)
class Response:
    status: int
    headers: Mapping[str, str]
    body: bytes
    sent_at: float
    """When the attempt that received this response was sent. Leases are counted from that moment."""
    is_replay: bool = False
    """Whether an earlier attempt of the same request may have been applied."""

    def json(self) -> Any:
        try:
            return json.loads(self.body) if self.body else None
        except ValueError:
            detail = "The response is not JSON. Check that the URL leads to LockService and not to a proxy's page."
            raise ServiceError({"status": self.status, "detail": detail}) from None

    def lost_leases(self) -> list[str]:
        """For a request that ends several leases, returns the ids of those that had been lost before."""
        return [] if self.is_replay else list(self.json()["lost"])

    def error(self, base_url: str) -> ServiceError | None:
        if self.status < 300 or self.status == 304:
            return None
        problem: dict[str, Any] = {"status": self.status}
        retry_after = self.headers.get("retry-after", "")
        if retry_after.isdecimal():
            problem["retryAfterMs"] = int(retry_after) * 1000
        if details := self._problem_details():
            # These fields contain lease ids, which are secrets, and errors are often logged.
            details.pop("lost", None)
            out_of_time = details.pop("outOfTime", ())
            error = error_from_problem(problem | details)
            if isinstance(error, LeaseLost):
                error._out_of_time = out_of_time
            return error
        if self.status in (414, 431) or (self.status == 400 and not self.body):
            # The service's web server rejects malformed HTTP/2 without a body, and would reject a retry too.
            detail = "The request's URL or headers are too large, or a name has U+0000. Check names, reason and token."
            return ServiceError({**problem, "code": "invalid-request", "detail": detail})
        # A proxy's status says nothing about the request, which the service may have applied.
        detail = (
            f"The response from {base_url} had status {self.status} and did not come from LockService. "
            "Check the URL and any proxy in between."
        )
        return OutcomeUnknown({**problem, "detail": detail})

    def _problem_details(self) -> dict[str, Any] | None:
        if self.headers.get("content-type", "").startswith("application/problem+json"):
            with contextlib.suppress(ValueError):
                details = json.loads(self.body)
                if isinstance(details, dict) and isinstance(details.get("code"), str):
                    return details
        return None


def json_request(method: str, path: str, body: object = None, wait: float = 0) -> Request:
    """Builds a request without an idempotency key, for operations that are idempotent by nature."""
    content = None if body is None else encode(body)
    return Request(method, path, content, {"Content-Type": "application/json"}, wait)


def renewing_request(path: str, body: object) -> Request:
    """Builds a renewal of leases, or an extension of messages' leases."""
    return replace(json_request("POST", path, body), serves_leases=True)


def ending_request(path: str, body: object) -> Request:
    """Builds a release, ack or nack. It needs no idempotency key, because a lease id is never reused."""
    return replace(json_request("POST", path, body), ends_leases=True, serves_leases=True)


def keyed_request(
    method: str, path: str, body: object = None, wait: float = 0, *, if_match: str | None = None, is_new: bool = False
) -> Request:
    """Builds a request with a new idempotency key, so that the service applies it once however often it is retried."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": os.urandom(16).hex()}
    if if_match is not None:
        headers["If-Match"] = if_match
    if is_new:
        headers["If-None-Match"] = "*"
    return Request(method, path, None if body is None else encode(body), headers, wait, is_harmless=False)


def lease_request(path: str, body: object, wait: float) -> Request:
    """Builds a request for a lease or for partitions. A duplicate is harmless: a lease that is not renewed expires."""
    return replace(keyed_request("POST", path, body, wait), is_harmless=True)


def path_segment(name: str) -> str:
    if not isinstance(name, str):
        raise TypeError(f"A name must be a string, but is {name!r}.")
    if name in ("", ".", ".."):
        raise ValueError(f"{name!r} is not a valid name.")
    return quote(name, safe="")


def with_query(path: str, **query: object) -> str:
    """Appends the query parameters that are not None."""
    parameters = {
        name: str(value).lower() if isinstance(value, bool) else value
        for name, value in query.items()
        if value is not None
    }
    return f"{path}?{urlencode(parameters, quote_via=quote)}" if parameters else path


class EventParser:
    """Parses one server-sent event stream, and remembers the position from which the next one resumes."""

    def __init__(self) -> None:
        self._last_id: str | None = None
        self._buffer = b""

    def next_request(self, path: str) -> Request:
        self._buffer = b""
        resume = {"Last-Event-ID": self._last_id} if self._last_id else {}
        return Request("GET", path, headers={"Accept": "text/event-stream", **resume})

    def feed(self, chunk: bytes) -> Iterator[Event]:
        *blocks, self._buffer = (self._buffer + chunk.replace(b"\r", b"")).split(b"\n\n")
        for block in blocks:
            values: dict[str, str] = {}
            for line in block.decode().split("\n"):
                name, _, value = line.partition(":")
                values[name] = values.get(name, "") + value.removeprefix(" ")
            self._last_id = values.get("id", self._last_id)
            if values.get("data"):
                yield Event(values.get("event", "message"), json.loads(values["data"]))
