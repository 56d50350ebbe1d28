"""The blocking client after the monkey patching of eventlet or gevent, each of which replaces the socket classes."""

import contextlib
import select
import socket
import socketserver
import ssl
import textwrap
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from lockservice.testing import LocalService

from .support import eventually, issue_certificate, start_program

pytestmark = pytest.mark.green_threads

PATCHES = {
    "eventlet": "import eventlet; eventlet.monkey_patch()",
    "gevent": "import gevent.monkey; gevent.monkey.patch_all()",
    "unpatched": "",
}

SETUP = """
import select, sys, threading, uuid
from concurrent.futures import ThreadPoolExecutor
from lockservice import Client

def wait_for_test():
    select.select([sys.stdin], [], [])  # input() alone would block all green threads.
    input()

client = Client()
name = uuid.uuid4().hex
"""

PROGRAMS = {
    "release": """
        with client.lock(name):
            wait_for_test()
        client.close()
    """,
    "stop": """
        stop = threading.Event()
        consumer = ThreadPoolExecutor().submit(client.queue(name).consume, print, stop=stop)
        wait_for_test()
        stop.set()
        consumer.result()
        client.close()
    """,
    "close": """
        consumer = ThreadPoolExecutor().submit(client.queue(name).consume, print)
        wait_for_test()
        client.close()
        assert str(consumer.exception()) == "The client is closed."
    """,
}
"""Each program keeps a request open until the test lets it continue: the revocation stream, or a waiting dequeue."""


class Relay(socketserver.ThreadingTCPServer):
    """A TCP proxy that knows its open connections, and terminates TLS if it has a certificate."""

    daemon_threads = True

    def __init__(self, service: LocalService, tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self._target = ("127.0.0.1", int(service.url.rpartition(":")[2]))
        self._tls = tls
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_address[1]}"
        self._connections: dict[socket.socket, bytes] = {}
        """What the client has sent on each open connection."""

    def has_connection_with(self, path: bytes) -> bool:
        return any(path in sent for sent in self._connections.copy().values())

    def finish_request(self, request: object, client_address: object) -> None:
        assert isinstance(request, socket.socket)
        with contextlib.suppress(OSError):
            client = self._tls.wrap_socket(request, server_side=True) if self._tls else request
            with client, socket.create_connection(self._target) as server:
                self._connections[client] = b""
                try:
                    self._forward(client, server)
                finally:
                    del self._connections[client]

    def _forward(self, client: socket.socket, server: socket.socket) -> None:
        """One thread serves both directions, because a TLS socket is not thread-safe."""
        while True:
            source = select.select([client, server], [], [])[0][0]
            data = source.recv(65536)
            if not data:
                return
            if source is client:
                server.sendall(data)
                self._connections[client] += data
            else:
                client.sendall(data)


@pytest.fixture(params=["http", "https"])
def relay(
    request: pytest.FixtureRequest, service: LocalService, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Relay]:
    tls = None
    if request.param == "https":
        certificate = tmp_path / "server.pem"
        certificate.write_text(issue_certificate("server"))
        monkeypatch.setenv("LOCKSERVICE_CA_FILE", str(certificate))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate)
    with Relay(service, tls) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
        yield relay
        relay.shutdown()


@pytest.mark.parametrize("action", PROGRAMS)
@pytest.mark.parametrize("patch", PATCHES)
def test_open_request_is_aborted_without_an_error(
    relay: Relay, capfd: pytest.CaptureFixture[str], patch: str, action: str
) -> None:
    path = b"/v1/leases/revoked" if action == "release" else b"/dequeue"
    program = [PATCHES[patch], SETUP, textwrap.dedent(PROGRAMS[action]), "print('closed')", "wait_for_test()"]
    with start_program(relay.url, "\n".join(program)) as child:
        assert child.stdin and child.stdout
        eventually(lambda: relay.has_connection_with(path))
        print(file=child.stdin, flush=True)
        assert child.stdout.readline() == "closed\n"
        eventually(lambda: not relay.has_connection_with(path))
        child.communicate("\n")
        assert child.returncode == 0, "The program failed, or kept the connection open until it was killed."
    assert "Traceback" not in capfd.readouterr().err
