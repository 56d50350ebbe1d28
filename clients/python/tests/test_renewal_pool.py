"""The connections of background renewals. clients/conformance covers them while waits fail."""

import contextlib
import json
import math
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from lockservice import Client, ServiceError
from lockservice._clock import now
from lockservice._http.messages import Request

from .support import TIMEOUT, eventually, issue_certificate, run_program


class Server(ThreadingHTTPServer):
    """Responds with the number of the connection. It fails the path /fail, and holds /slow until ``resume`` is set."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.opened: list[Handler] = []
        self.closed: list[Handler] = []
        self.is_holding, self.resume = threading.Event(), threading.Event()


class Handler(BaseHTTPRequestHandler):
    server: Server
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        self.server.opened.append(self)
        with contextlib.suppress(OSError):
            super().handle()
        self.server.closed.append(self)

    def do_GET(self) -> None:
        if self.path == "/slow":
            self.server.is_holding.set()
            self.server.resume.wait(TIMEOUT)
        body = json.dumps(self.server.opened.index(self)).encode()
        self.send_response_only(503 if self.path == "/fail" else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@contextlib.contextmanager
def serving(tls: ssl.SSLContext | None = None) -> Iterator[Server]:
    with Server() as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture
def server() -> Iterator[Server]:
    with serving() as server:
        yield server


def call(client: Client, path: str = "/ok") -> int:
    """Sends a request as a release does, through the transport that also renews. Returns its connection."""
    return int(client._session.lease_manager._transport.send_once(Request("GET", path)).json())


def renew(client: Client, path: str = "/ok") -> int:
    return int(client._session.lease_manager._transport.send_once(Request("GET", path, due_at=math.inf)).json())


def test_failed_call_closes_only_the_connections_of_calls(server: Server) -> None:
    with Client(server.url, retry_timeout=0) as client:
        assert (call(client), renew(client)) == (0, 1)
        with pytest.raises(ServiceError):
            client._session.send(Request("GET", "/fail"))
        assert renew(client) == 1
        assert call(client) > 1


def test_failed_renewal_closes_the_idle_connections_of_both_pools(server: Server) -> None:
    with Client(server.url) as client, ThreadPoolExecutor() as threads:
        slow = threads.submit(renew, client, "/slow")
        assert server.is_holding.wait(TIMEOUT)
        assert (call(client), renew(client)) == (1, 2)
        server.resume.set()
        assert slow.result() == 0
        with pytest.raises(ServiceError):
            renew(client, "/fail")
        assert (call(client), renew(client)) == (3, 4)


def test_late_renewal_closes_no_connection(server: Server) -> None:
    with Client(server.url) as client:
        assert (call(client), renew(client)) == (0, 1)
        with client._session.endpoints.attempt("/", due_at=now()):
            assert (call(client), renew(client)) == (0, 1)


def test_renewal_that_succeeds_after_the_failure_of_another_keeps_its_connection(server: Server) -> None:
    with Client(server.url) as client, ThreadPoolExecutor() as threads:
        slow = threads.submit(renew, client, "/slow")
        assert server.is_holding.wait(TIMEOUT)
        with pytest.raises(ServiceError):
            renew(client, "/fail")
        server.resume.set()
        assert slow.result() == renew(client)


def test_connection_of_renewals_is_open_from_the_first_renewal_until_close(server: Server) -> None:
    with Client(server.url) as client:
        assert (call(client), len(server.opened)) == (0, 1)
        assert renew(client) == 1
    eventually(lambda: len(server.closed) == 2)


def test_forked_child_renews_on_a_connection_of_its_own(server: Server) -> None:
    program = """
        import math, os
        from lockservice import Client
        from lockservice._http.messages import Request

        def renew():
            print(client._session.lease_manager._transport.send_once(Request("GET", "/", due_at=math.inf)).json())

        with Client() as client:
            renew()
            if os.fork():
                os.wait()
            renew()
    """
    assert run_program(server.url, program) == (0, "0\n1\n0\n")


def test_changed_certificate_replaces_the_connections_of_both_pools(tmp_path: Path) -> None:
    server_file, client_file = tmp_path / "server.pem", tmp_path / "client.pem"
    server_file.write_text(issue_certificate("server"))
    client_file.write_text(issue_certificate("old"))
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(server_file)
    with (
        serving(tls) as server,
        Client(server.url.replace("http", "https"), client_cert_file=client_file, ca_file=server_file) as client,
    ):
        assert (call(client), renew(client)) == (0, 1)
        credentials = client._session.endpoints.credentials
        old = credentials.current()
        client_file.write_text(issue_certificate("new"))
        assert credentials.replacement(old)
        assert (call(client), renew(client)) == (2, 3)
