"""A small model of the service: enough of its behaviour for one client's requests."""

from __future__ import annotations

import itertools
import json
import math
import re
import threading
import time
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

TIME = "2026-01-31T09:15:00.000Z"
"""A fixed timestamp. Clients must not use the service's wall clock to track leases."""
PAGE = 2
"""Pages are short, so that clients must follow the pagination."""
WITHOUT_RECORD = ("renew", "extend", "release", "ack", "nack")
"""The operations that only renew or end a lease. The service ignores their idempotency keys."""


@dataclass
class Request:
    method: str
    target: str
    """The path and query, still percent-encoded."""
    headers: dict[str, str]
    """Header names are in lower case."""
    body: bytes = b""
    instance: int = 0
    connection: object = None
    """Equal for the requests that arrived on the same connection."""
    at: float = field(default_factory=time.monotonic)

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    @property
    def parts(self) -> list[str]:
        return [unquote(part) for part in self.path.split("/")[1:]]

    @property
    def query(self) -> dict[str, str]:
        return {name: values[0] for name, values in parse_qs(urlsplit(self.target).query).items()}

    def json(self) -> Any:
        return json.loads(self.body) if self.body else {}


@dataclass
class Response:
    status: int
    headers: dict[str, str]
    body: bytes = b""
    events: list[dict[str, Any]] | None = None
    """Server-sent events to stream instead of the body."""


def reply(**fields: Any) -> Response:
    return Response(200, {"Content-Type": "application/json"}, json.dumps(fields).encode())


def problem(status: int, code: str, retry_after_ms: int | None = None, **fields: Any) -> Response:
    values = {"type": "about:blank", "title": code, "status": status, "detail": code, "code": code, "traceId": "0"}
    headers = {"Content-Type": "application/problem+json"}
    if retry_after_ms is not None:
        headers["Retry-After"] = str(math.ceil(retry_after_ms / 1000))
        values["retryAfterMs"] = retry_after_ms
    return Response(status, headers, json.dumps({**values, **fields}).encode())


class Model:
    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._numbers = itertools.count(1)
        self._known: dict[str, Response] = {}
        """The stored responses, by idempotency key."""
        self._latest: dict[str, Request] = {}
        self._held: dict[tuple[str, str], tuple[str, float]] = {}
        """The lease id and expiry of each held resource."""
        self._leases: dict[str, int] = {}
        """The TTL of each lease, in milliseconds."""
        self._counters: dict[str, int] = {}
        self._config: dict[str, tuple[int, bytes]] = {}
        self._taken: dict[str, int] = {}
        self._ready: dict[str, list[dict[str, Any]]] = {}
        self._originals: dict[tuple[str, str], str] = {}
        """The message id for each queue and deduplication key."""
        self._delivered: dict[str, dict[str, Any]] = {}
        """The message of each lease. These leases never expire: a scenario ends one with a nack as another client."""
        self._max_hold: dict[str, float] = {}
        """The ``maxHoldMs`` of each queue, in seconds."""

    def answer(self, request: Request) -> Response:
        if request.path == "/readyz":
            return reply(status="ready")
        _, kind, *name = request.parts
        if len(name) == 2:
            verb = name.pop()
        elif kind == "leases":
            verb = name.pop()
        else:
            verb = request.method.lower() if name else "list"
        work = getattr(self, f"_{kind}_{verb}".replace("-", "_"), None)
        if work is None:
            return problem(404, "not-found")
        key = "" if verb in WITHOUT_RECORD else request.headers.get("idempotency-key", "")
        with self._changed:
            before = self._latest.get(key, request) if key else request
            if (before.target, before.body) != (request.target, request.body):
                return problem(422, "idempotency-mismatch")
            if key in self._known:
                return self._replay(self._known[key])
            if key:
                self._latest[key] = request
                self._changed.notify_all()
            answer: Response = work(request, *name)
            if key and answer.status < 400:
                self._known[key] = answer
            self._changed.notify_all()
            return answer

    def _wait(self, request: Request, seconds: float) -> bool:
        """Waits for a change. Returns False on timeout, or if a retry has superseded the request."""
        values = re.search(r"wait=(\d+)", request.headers.get("prefer", ""))
        wait_ms = int(request.query.get("waitMs", request.json().get("waitMs", 0)))
        allowed = int(values[1]) if values else wait_ms / 1000
        left = request.at + allowed - time.monotonic()
        is_latest = self._latest.get(request.headers.get("idempotency-key", ""), request) is request
        if left <= 0 or not is_latest:
            return False
        self._changed.wait(min(left, seconds))
        return True

    def _acquire(self, request: Request, name: str, error_code: str) -> Response:
        body, resource = request.json(), (request.parts[1], name)
        ttl = body.get("ttlMs", 30000)
        while (left := self._held.get(resource, ("", 0.0))[1] - time.monotonic()) > 0:
            if not self._wait(request, left):
                return problem(409, error_code, 1000, holders=[], queueLength=0)
        token = next(self._numbers)
        lease = f"lease-{token}"
        self._held[resource] = (lease, time.monotonic() + ttl / 1000)
        self._leases[lease] = ttl
        waited = round((time.monotonic() - request.at) * 1000) if body.get("waitMs") else 0
        fields = {"mode": "exclusive", "owner": "o", "permits": 1, "candidate": "c", "term": token, "value": None}
        return reply(
            **fields,
            name=name,
            leaseId=lease,
            fencingToken=token,
            ttlMs=ttl,
            waitedMs=waited,
            acquiredAt=TIME,
            expiresAt=TIME,
        )

    def _locks_acquire(self, request: Request, name: str) -> Response:
        return self._acquire(request, name, "lock-held")

    def _elections_campaign(self, request: Request, name: str) -> Response:
        return self._acquire(request, name, "not-elected")

    def _semaphores_acquire(self, request: Request, name: str) -> Response:
        return self._acquire(request, name, "no-permits")  # Every semaphore has one permit.

    def _semaphores_put(self, request: Request, name: str) -> Response:
        return reply(name=name, **request.json())

    def _replay(self, answer: Response) -> Response:
        """Replays a stored response. This renews the lease in it, or fails if the lease has expired."""
        given = json.loads(answer.body or "null")
        is_lost = isinstance(given, dict) and "fencingToken" in given and not self._renew([given["leaseId"]])
        return problem(410, "lease-lost") if is_lost else answer

    def _renew(self, ids: list[str]) -> list[str]:
        for resource, (lease, end) in list(self._held.items()):
            if end < time.monotonic():
                self._leases.pop(lease, None)
            elif lease in ids:
                self._held[resource] = (lease, time.monotonic() + self._leases[lease] / 1000)
        return [one for one in ids if one in self._leases]

    def _leases_renew(self, request: Request) -> Response:
        ids = request.json()["leaseIds"]
        alive = self._renew(ids)
        renewed = [{"leaseId": one, "ttlMs": self._leases[one], "expiresAt": TIME} for one in alive]
        return reply(renewed=renewed, lost=[one for one in ids if one not in alive])

    def _leases_release(self, request: Request) -> Response:
        ids = request.json().get("leaseIds") or [request.json()["leaseId"]]
        released = [one for one in ids if self._leases.pop(one, None)]
        self._held = {resource: held for resource, held in self._held.items() if held[0] not in ids}
        return reply(released=len(released), lost=[one for one in ids if one not in released])

    def _locks_release(self, request: Request, name: str) -> Response:
        is_held = request.json()["leaseId"] in self._leases
        self._leases_release(request)
        return Response(204, {}) if is_held else problem(410, "lease-lost")

    def _locks_list(self, request: Request) -> Response:
        query = request.query
        names = sorted(
            name for (kind, name), (_, end) in self._held.items() if kind == "locks" and end > time.monotonic()
        )
        rest = [name for name in names if name.startswith(query.get("prefix", "")) and name > query.get("after", "")]
        held: dict[str, Any] = {"held": True, "mode": "exclusive", "holders": [], "queueLength": 0}
        page = [{"name": name, **held} for name in rest[:PAGE]]
        return reply(items=page, next=rest[PAGE - 1] if len(rest) > PAGE else None)

    def _counters_increment(self, request: Request, name: str) -> Response:
        previous = self._counters.get(name, 0)
        self._counters[name] = previous + request.json().get("by", 1)
        return reply(name=name, value=self._counters[name], previous=previous)

    def _counters_get(self, request: Request, name: str) -> Response:
        while "atLeast" in request.query and self._counters.get(name, 0) < int(request.query["atLeast"]):
            if not self._wait(request, 60):
                return problem(409, "counter-out-of-range") if name in self._counters else problem(404, "not-found")
        if name not in self._counters:
            return problem(404, "not-found")
        return reply(name=name, value=self._counters[name], version=1, modifiedAt=TIME)

    def _config_put(self, request: Request, key: str) -> Response:
        version, _ = self._config.get(key, (0, b""))
        if request.headers.get("if-match", f'"{version}"') != f'"{version}"':
            return problem(412, "precondition-failed")
        self._config[key] = (version + 1, request.body)
        values = {"contentType": "application/json", "size": len(request.body), "modifiedBy": "o", "modifiedAt": TIME}
        return reply(key=key, version=version + 1, **values)

    def _config_get(self, request: Request, key: str) -> Response:
        if key not in self._config:
            return problem(404, "not-found")
        version, value = self._config[key]
        return Response(200, {"Content-Type": "application/json", "ETag": f'"{version}"'}, value)

    def _once_post(self, request: Request, key: str) -> Response:
        if key != "uncached":
            return reply(key=key, role="reader", value=1, ageMs=0)  # Every other value is cached.
        return reply(key=key, role="loader", **json.loads(self._acquire(request, key, "not-loaded").body))

    def _once_put(self, request: Request, key: str) -> Response:
        self._leases_release(request)
        return Response(204, {})

    def _rate_limits_take(self, request: Request, name: str) -> Response:
        self._taken[name] = taken = self._taken.get(name, 0) + 1
        remaining = request.json()["limit"] - taken
        if remaining < 0:
            return problem(429, "rate-limited", 1500, name=name, allowed=False, remaining=0, resetMs=1500)
        return reply(name=name, allowed=True, remaining=remaining, retryAfterMs=0, resetMs=1000)

    def _queues_put(self, request: Request, name: str) -> Response:
        self._max_hold[name] = request.json()["maxHoldMs"] / 1000
        return reply(name=name, **request.json())

    def _queues_enqueue(self, request: Request, name: str) -> Response:
        body = request.json()
        ids, duplicates = [], []
        for message in body.get("messages") or [body]:
            new_id = f"message-{next(self._numbers)}"
            ids.append(self._originals.setdefault((name, message.get("deduplicationKey") or new_id), new_id))
            duplicates.append(ids[-1] != new_id)
            if not duplicates[-1]:
                values = {"messageId": new_id, "body": message["body"], "priority": 0, "enqueuedAt": TIME}
                values |= {"groupId": message.get("groupId"), "traceparent": request.headers.get("traceparent")}
                self._ready.setdefault(name, []).append({**values, "deliveryCount": 0, "readyAt": 0})
        if "messages" in body:
            return reply(messageIds=ids, duplicates=duplicates)
        return reply(messageId=ids[0], duplicate=duplicates[0])

    def _queues_dequeue(self, request: Request, name: str) -> Response:
        body, messages = request.json(), self._ready.setdefault(name, [])
        while not (ready := [one for one in messages if one["readyAt"] <= time.monotonic()]):
            if not self._wait(request, 0.05 if messages else 60):
                return reply(messages=[])
        taken = ready[: body.get("max", 1)]
        for message in taken:
            messages.remove(message)
            message["leaseId"] = f"lease-{next(self._numbers)}"
            message["deliveryCount"] += 1
            message["heldSince"] = time.monotonic()
            self._delivered[message["leaseId"]] = message
        return reply(messages=[{**one, "leaseMs": body.get("leaseMs", 30000)} for one in taken])

    def _queues_extend(self, request: Request, name: str) -> Response:
        ids, limit = request.json()["leaseIds"], self._max_hold.get(name) or math.inf
        held = [one for one in ids if one in self._delivered]
        late = [one for one in held if time.monotonic() - self._delivered[one]["heldSince"] >= limit]
        lost = [one for one in ids if one not in held or one in late]
        # An empty outOfTime is left out, because clients must accept a response without the field.
        fields: dict[str, Any] = {"lost": lost, "outOfTime": late} if late else {"lost": lost}
        if len(ids) == 1 and lost:
            return problem(410, "lease-lost", **fields)
        return reply(extended=len(ids) - len(lost), **fields)

    def _queues_ack(self, request: Request, name: str) -> Response:
        acked = [one for one in request.json()["leaseIds"] if self._delivered.pop(one, None)]
        lost = [one for one in request.json()["leaseIds"] if one not in acked]
        return reply(acked=len(acked), lost=lost) if acked else problem(410, "lease-lost", lost=lost)

    def _queues_nack(self, request: Request, name: str) -> Response:
        body, lost = request.json(), []
        for lease in body["leaseIds"]:
            if message := self._delivered.pop(lease, None):
                is_released = body.get("outcome") == "released"
                message["deliveryCount"] -= is_released
                message["readyAt"] = time.monotonic() + body.get("delayMs", 0 if is_released else 1000) / 1000
                if body.get("outcome") != "rejected":
                    self._ready[name].append(message)
            else:
                lost.append(lease)
        nacked = len(body["leaseIds"]) - len(lost)
        return reply(nacked=nacked, lost=lost) if nacked else problem(410, "lease-lost", lost=lost)
