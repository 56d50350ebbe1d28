"""An HTTP server that injects scripted faults. Other requests go to a model of the service, or to a real one."""

from __future__ import annotations

import _thread
import http.client
import http.server
import json
import socket
import threading
import time
from concurrent.futures import Future, wait
from contextlib import suppress
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from model import Response, Model, Request, problem

_SLICES = 64
"""The number of evenly spaced pieces in which a slow body is transferred."""

_FIRST_HEARTBEAT, _HEARTBEAT_INTERVAL = 3.0, 2.0


class Service:
    """One or more instances of a service.

    Requests take no lock before their heartbeats begin, and rely on atomic list operations. On a busy machine, a burst would form a convoy
    at that lock, time out, and lengthen the convoy with its retries.
    """

    def __init__(self, instances: int, script: list[dict[str, Any]], real: str | None, base_path: str, resource: str) -> None:
        """Numbers the instances in the order in which clients must prefer them for ``resource``."""
        self.base_path = base_path.rstrip("/")
        self.requests: list[Request] = []
        self._script = [(fault, [None] * fault.get("times", 1)) for fault in script]
        """Each fault, and an element for each of its remaining uses."""
        self._healed = threading.Event()
        self._arrived = {fault["after"]: threading.Event() for fault in script if "after" in fault}
        self._answer = _Proxy(real).answer if real else Model().answer
        self._instances = [_Instance(self, number) for number in range(instances)]
        self._instances.sort(key=lambda instance: -self._score(instance, resource))
        for number, instance in enumerate(self._instances):
            instance.number = number
        self.urls = [f"http://127.0.0.1:{instance.server_port}{base_path}" for instance in self._instances]
        self._reserved_ports: list[socket.socket] = []
        self._stopped: set[int] = set()
        self._restarts: list[threading.Timer] = []

    def preferred(self, resource: str) -> int:
        """Returns the number of the instance to which clients must route a resource."""
        running = [instance for instance in self._instances if instance.number not in self._stopped]
        return max(running, key=lambda instance: self._score(instance, resource)).number

    def _score(self, instance: _Instance, resource: str) -> int:
        value = 0x811C9DC5
        for octet in f"http://127.0.0.1:{instance.server_port}{self.base_path} {resource}".encode():
            value = (value ^ octet) * 0x01000193 & 0xFFFFFFFF
        for shift, factor in ((16, 0x85EBCA6B), (13, 0xC2B2AE35), (16, 1)):
            value = (value ^ value >> shift) * factor & 0xFFFFFFFF
        return value

    def stop(self, number: int, for_ms: int | None = None) -> None:
        """Makes an instance refuse connections, permanently or for the given time."""
        if for_ms is None:
            self._stopped.add(number)
        port = self._instances[number].server_port
        self._instances[number].end()
        # Keep the port bound without listening, so that a concurrent scenario cannot be assigned the same port.
        reserved = socket.socket()
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", port))
        self._reserved_ports.append(reserved)

        def restart() -> None:
            reserved.close()
            self._instances[number] = _Instance(self, number, port)

        if for_ms is not None:
            self._restarts.append(threading.Timer(for_ms / 1000, restart))
            self._restarts[-1].start()

    def cut(self, number: int) -> None:
        self._instances[number].cut()

    def heal(self) -> None:
        """Removes the remaining faults and lets delayed responses continue."""
        self._script.clear()
        for event in (self._healed, *self._arrived.values()):
            event.set()

    def end(self) -> None:
        self.heal()
        for restart in self._restarts:
            restart.cancel()
            restart.join()
        for instance in self._instances:
            instance.end()
        for reserved in self._reserved_ports:
            reserved.close()

    def ask(self, method: str, path: str, body: Any) -> Response:
        """Sends a request as another client, bypassing the script."""
        return self._answer(Request(method, path, {}, json.dumps(body).encode()))

    def take_fault(self, request: Request) -> dict[str, Any]:
        """Returns the next entry of the script that matches the request, or an empty one."""
        for fault, uses in self._script:
            if applies_to(fault, request):
                with suppress(IndexError):
                    uses.pop()
                    return fault
        return {}

    def serve(self, request: Request, fault: dict[str, Any]) -> Response | None:
        """Returns the response to a request, or None if the connection must be closed instead."""
        self.requests.append(request)
        for suffix, event in self._arrived.items():
            if request.path.endswith(suffix):
                event.set()
        if "after" in fault:
            self._arrived[fault["after"]].wait()
        if fault.get("stop"):
            self.stop(request.instance)
            return None
        if fault.get("cut"):
            return None
        if fault.get("silent") and "events" not in fault:
            self._healed.wait()
            return None
        if request.path.endswith("/leases/revoked") and "status" not in fault:
            return Response(200, {"Content-Type": "text/event-stream"}, events=fault.get("events", []))
        if fault.get("applied"):
            self._answer(request)
        answer = _scripted(fault) if "status" in fault else self._answer(request)
        if "change" in fault:
            answer = replace(answer, body=json.dumps({**json.loads(answer.body), **fault["change"]}).encode())
        self._healed.wait(fault.get("delayMs", 0) / 1000)
        return None if fault.get("lose") else answer

    def wait_for_end(self, seconds: float | None = None) -> bool:
        return self._healed.wait(seconds)


def applies_to(entry: dict[str, Any], request: Request) -> bool:
    """Whether an entry of ``script`` or ``sent`` matches the request."""
    if "withKey" in entry and request.headers.get("authorization") != f"Bearer {entry['withKey']}":
        return False
    if "isTry" in entry and entry["isTry"] != ("wait=0" in request.headers.get("prefer", "")):
        return False
    return entry.get("instance", request.instance) == request.instance and request.path.endswith(entry["to"])


def _scripted(fault: dict[str, Any]) -> Response:
    if "text" in fault:
        answer = Response(fault["status"], {"Content-Type": "text/html"}, fault["text"].encode())
    elif "json" in fault:
        answer = Response(fault["status"], {"Content-Type": "application/json"}, json.dumps(fault["json"]).encode())
    else:
        answer = problem(fault["status"], fault["code"], fault.get("retryAfterMs"), **fault.get("problem", {}))
    answer.headers.update(fault.get("headers", {}))
    return answer


def _end_to_end_headers(answer: Response) -> dict[str, str]:
    framing = ("content-length", "transfer-encoding", "connection")
    return {name: value for name, value in answer.headers.items() if name.lower() not in framing}


class _Proxy:
    """Forwards requests to a real service."""

    def __init__(self, url: str) -> None:
        self._host = urlsplit(url).netloc

    def answer(self, request: Request) -> Response:
        connection = http.client.HTTPConnection(self._host, timeout=300)
        try:
            kept = {name: value for name, value in request.headers.items() if name not in ("host", "connection")}
            # The scripted service sends the heartbeats, so that faults can apply to the real response.
            kept["prefer"] = kept.get("prefer", "").replace("heartbeat", "").strip(", ")
            if not kept["prefer"]:
                del kept["prefer"]
            if request.body:
                kept.setdefault("content-type", "application/json")
            connection.request(request.method, request.target, request.body or None, kept)
            response = connection.getresponse()
            return Response(response.status, dict(response.getheaders()), response.read())
        finally:
            connection.close()


class _Instance(http.server.ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, service: Service, number: int, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), _Connection)
        self.service = service
        self.number = number
        self.connections: set[_Connection] = set()
        self._thread = threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True)
        self._thread.start()

    def end(self) -> None:
        if self._thread.is_alive():
            self.shutdown()
            self._thread.join()
            self.server_close()
            self.cut()

    def cut(self) -> None:
        for connection in list(self.connections):
            connection.cut()

    def process_request(self, request: Any, client_address: Any) -> None:
        # Thread.start waits until the new thread runs. On a busy machine, a burst of connections would time out in the backlog.
        _thread.start_new_thread(self.process_request_thread, (request, client_address))

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Clients may disconnect at any time, so errors are not printed."""


class _Connection(http.server.BaseHTTPRequestHandler):
    server: _Instance
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    wbufsize = -1

    def setup(self) -> None:
        super().setup()
        self.server.connections.add(self)

    def finish(self) -> None:
        self.server.connections.discard(self)
        super().finish()

    def cut(self) -> None:
        self.close_connection = True
        try:
            self.connection.shutdown(2)
        except OSError:
            pass  # It is closed already.

    def log_message(self, format: str, *arguments: object) -> None:
        pass

    def serve(self) -> None:
        service = self.server.service
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = Request(self.command, self.path.removeprefix(service.base_path), headers, b"", self.server.number, self)
        fault = service.take_fault(request)
        request.body = self._read_body()
        if not self.path.startswith((f"{service.base_path}/v1/", f"{service.base_path}/readyz")):
            self._respond(problem(404, "wrong-base-path"), fault)
        elif "heartbeat" in headers.get("prefer", "") and fault.get("heartbeat", not fault.get("silent")):
            self._serve_with_heartbeats(request, fault)
        else:
            self._respond(service.serve(request, fault), fault)

    def _serve_with_heartbeats(self, request: Request, fault: dict[str, Any]) -> None:
        result: Future[Response | None] = Future()

        def serve() -> None:
            try:
                result.set_result(self.server.service.serve(request, fault))
            except Exception as error:
                result.set_exception(error)

        threading.Thread(target=serve, daemon=True).start()
        is_stream = request.path.endswith("/leases/revoked")
        if "heartbeat" not in fault and (is_stream or wait([result], _FIRST_HEARTBEAT).done):
            self._respond(result.result(), fault)
            return
        self._begin_chunks(202, {"Preference-Applied": "heartbeat", "Content-Type": "text/plain"})
        self._write_chunk(b"\n" * 4)
        while not wait([result], None if fault.get("silent") else _HEARTBEAT_INTERVAL).done:
            self._write_chunk(b"\n" * 4)
        answer = result.result()
        if answer is not None and fault.get("heartbeat") != "unfinished":
            headers = {name.lower(): value for name, value in _end_to_end_headers(answer).items()}
            text = json.dumps({"status": answer.status, "headers": headers}).encode() + b"\n" + answer.body
            # A client must not assume that the line arrives in one piece.
            self._write_chunk(text[:5])
            self._write_chunk(text[5:-5] if fault.get("heartbeat") == "truncated" else text[5:])
        if answer is None or fault.get("heartbeat") == "truncated":
            self.cut()
        else:
            self._write_chunk(b"")

    def _respond(self, answer: Response | None, fault: dict[str, Any]) -> None:
        if answer is None:
            self.cut()
        elif answer.events is None:
            length = {} if answer.status in (204, 304) else {"Content-Length": str(len(answer.body))}
            self._write_head(answer.status, {**_end_to_end_headers(answer), **length})
            self._write_body(answer.body, fault.get("downloadMs", 0) / 1000)
        else:
            self._begin_chunks(answer.status, answer.headers)
            for event in answer.events:
                lines = [f"{name}: {json.dumps(value) if name == 'data' else value}\n" for name, value in event.items()]
                self._write_chunk("".join([*lines, "\n"]).encode())
            while not self.server.service.wait_for_end(None if fault.get("silent") else _HEARTBEAT_INTERVAL):
                self._write_chunk(b": heartbeat\n\n")
            self.cut()

    def _write_head(self, status: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def _begin_chunks(self, status: int, headers: dict[str, str]) -> None:
        self._write_head(status, {**headers, "Transfer-Encoding": "chunked"})
        self.wfile.flush()

    def _write_chunk(self, data: bytes) -> None:
        self.wfile.write(b"%x\r\n%b\r\n" % (len(data), data))
        self.wfile.flush()

    def _read_body(self) -> bytes:
        if self.headers.get("Transfer-Encoding") == "chunked":
            raise ValueError("The scripted service needs a Content-Length header.")
        return self.rfile.read(int(self.headers.get("Content-Length") or 0))

    def _write_body(self, body: bytes, seconds: float) -> None:
        """Writes the response body at a steady rate, over the given time."""
        if not seconds:
            self.wfile.write(body)
            return
        for index in range(_SLICES):
            self.wfile.flush()
            time.sleep(seconds / _SLICES)
            self.wfile.write(body[len(body) * index // _SLICES : len(body) * (index + 1) // _SLICES])

    do_GET = do_POST = do_PUT = do_DELETE = serve
