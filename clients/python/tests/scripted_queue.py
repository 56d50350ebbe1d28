"""A fake queue over HTTP, for which a test decides when leases run out of time and when acks get their responses."""

from __future__ import annotations

import contextlib
import itertools
import json
import queue
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Reply = tuple[int, dict[str, Any]]


class ScriptedQueue:
    def __init__(self) -> None:
        self.requests: list[tuple[str, Any]] = []
        self.out_of_time: set[str] = set()
        self.on_ack: Callable[[list[str]], Reply] = lambda _: (200, {"lost": []})
        self._ready: queue.SimpleQueue[dict[str, Any]] = queue.SimpleQueue()
        self._numbers = itertools.count(1)
        respond = self._respond

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                with contextlib.suppress(OSError, json.JSONDecodeError):  # A stopping consumer aborts its dequeue.
                    body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                    status, reply = respond(self.path.rpartition("/")[2], body)
                    self.send_response(status)
                    self.send_header(
                        "Content-Type", "application/json" if status == 200 else "application/problem+json"
                    )
                    self.end_headers()
                    self.wfile.write(json.dumps({"status": status, **reply}).encode())

            def log_message(self, *_: Any) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def deliver(self, message_id: str) -> str:
        """Makes a message available to the next dequeue, and returns the id that its lease will have."""
        lease_id = f"lease-{next(self._numbers)}"
        constants = {"body": None, "priority": 0, "deliveryCount": 1, "enqueuedAt": "2027-01-01T00:00:00Z"}
        self._ready.put({"messageId": message_id, "leaseId": lease_id, **constants})
        return lease_id

    def sent(self, action: str) -> list[list[str]]:
        """Returns the lease ids of each request to an operation."""
        return [body["leaseIds"] for name, body in self.requests.copy() if name == action]

    def _respond(self, action: str, body: Any) -> Reply:
        self.requests.append((action, body))
        if action == "dequeue":
            with contextlib.suppress(queue.Empty):
                return 200, {"messages": [self._ready.get(timeout=0.05)]}
            return 200, {"messages": []}
        if action == "ack":
            return self.on_ack(body["leaseIds"])
        lost = [lease_id for lease_id in body["leaseIds"] if action == "extend" and lease_id in self.out_of_time]
        if lost == body["leaseIds"]:
            return 410, {"code": "lease-lost", "lost": lost, "outOfTime": lost}
        return 200, {"lost": lost, "outOfTime": lost}
