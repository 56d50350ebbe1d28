"""Retries, outages and proxies. clients/conformance covers the rest of the protocol."""

import asyncio
import math
import os
import socket
import threading
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from lockservice import AsyncClient, Client, LockHeld, RateLimited, ServiceError, Unavailable
from lockservice._http.endpoints import proxy_for
from lockservice.testing import LocalService

from .support import SHORT_TTL, TIMEOUT, FaultyProxy, eventually, renewed


@pytest.fixture(autouse=True)
def without_proxy_variables(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)


def test_increment_whose_response_is_lost_is_applied_once(proxy: FaultyProxy) -> None:
    proxy.drops_response_to = b"/increment"
    assert Client(proxy.url).counter("applied-once").increment() == 1
    assert proxy.received.count(b"/increment") >= 2


def test_acquire_whose_response_is_lost_holds_the_lock(client: Client, proxy: FaultyProxy) -> None:
    proxy.drops_response_to = b"/acquire"
    with Client(proxy.url).lock("granted", ttl=600, wait=0) as lease:
        assert proxy.received.count(b"/acquire") >= 2
        assert client.lock("granted").verify(lease.fencing_token)


def test_release_whose_response_is_lost_does_not_count_as_a_lost_lease(client: Client, proxy: FaultyProxy) -> None:
    with Client(proxy.url).lock("released", ttl=600):
        proxy.drops_response_to = b"/release"
    assert proxy.received.count(b"/release") >= 2
    assert not client.lock("released").get().held


def test_nack_whose_response_is_lost_counts_as_done(proxy: FaultyProxy) -> None:
    with Client(proxy.url) as client:
        queue = client.queue("nacked-once")
        queue.enqueue("x")
        (message,) = queue.dequeue(wait=TIMEOUT)
        proxy.drops_response_to = b"/nack"
        queue.nack(message)
    assert proxy.received.count(b"/nack") >= 2


def test_many_unlimited_waits_do_not_block_a_holder(client: Client) -> None:
    def take_turn() -> None:
        client.lock("crowded", wait=math.inf).acquire().release()

    with ThreadPoolExecutor(120) as threads, client.lock("crowded", ttl=SHORT_TTL) as lease:
        turns = [threads.submit(take_turn) for _ in range(120)]
        eventually(lambda: client.lock("crowded").get().queue_length == 120)
        eventually(renewed(lease))
        lease.renew()
        # A release that timed out would let the lease expire instead.
        lease.release()
        assert not client.lock("crowded").verify(lease.fencing_token)
    assert [turn.result() for turn in turns] == [None] * 120


def test_renewal_fails_over_from_an_instance_that_hangs(proxy: FaultyProxy, service: LocalService) -> None:
    with Client([proxy.url, service.url]) as client, client.lock("failover", ttl=SHORT_TTL) as lease:
        proxy.holds_responses = True
        is_renewed = renewed(lease)
        eventually(lambda: is_renewed() or lease.lost.is_set())
        proxy.holds_responses = False


def test_calls_and_leases_survive_a_restart_of_the_service(client: Client, service: LocalService) -> None:
    with client.lock("crash", ttl=600) as lease, ThreadPoolExecutor() as threads:
        service.kill()
        increment = threads.submit(client.counter("crash").increment)
        service.start()
        assert increment.result() == 1
        assert client.lock("crash").verify(lease.fencing_token)


def test_url_variable_is_a_list(service: LocalService, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LOCKSERVICE_URL", f"http://127.0.0.1:1, {service.url},")
    assert not Client().locks("listed-urls")


def test_rate_limited_is_not_retried(proxy: FaultyProxy) -> None:
    limit = Client(proxy.url).rate_limit("exhausted", 1, window=20)
    limit.take()
    with pytest.raises(RateLimited) as error:
        limit.take()
    assert error.value.retry_after
    assert b"wait=" not in proxy.received


def test_refused_connection_is_unavailable() -> None:
    urls = ["http://127.0.0.1:1", "https://127.0.0.1:2"]
    with pytest.raises(Unavailable):
        Client(urls, retry_timeout=0.1).counter("x").increment()
    with pytest.raises(Unavailable):
        asyncio.run(AsyncClient(urls, retry_timeout=0.1).counter("x").increment())


def test_failed_tls_handshake_is_unavailable(service: LocalService) -> None:
    url = service.url.replace("http:", "https:")
    with pytest.raises(Unavailable):
        Client(url, retry_timeout=0).counter("x").increment()
    with pytest.raises(Unavailable):
        asyncio.run(AsyncClient(url, retry_timeout=0).counter("x").increment())


def unlimited_waits(client: Client, name: str) -> list[Callable[[], object]]:
    """Returns one call of each kind that can wait without limit. They all end after ``satisfy_waits``."""
    stop = threading.Event()
    return [
        client.lock(name, wait=math.inf).acquire,
        client.semaphore(name, limit=1, wait=math.inf).acquire,
        client.once(name, wait=math.inf).acquire,
        lambda: client.run_while_leader(name, lambda *_: "led"),
        lambda: client.counter(name).get(at_least=1, wait=math.inf),
        lambda: client.group(name).get(members=1, wait=math.inf),
        lambda: client.queue(name).dequeue(wait=math.inf)[0],
        lambda: client.queue(f"{name}-consumed").consume(lambda _: stop.set(), stop=stop) or "consumed",  # type: ignore[func-returns-value]
        lambda: next(value for value in client.config(name).watch() if value),
        lambda: next(client.lock(name).events()),
    ]


def satisfy_waits(client: Client, name: str) -> None:
    client.counter(name).increment()
    client.group(name).join()
    client.queue(name).enqueue(1)
    client.queue(f"{name}-consumed").enqueue(1)
    client.config(name).put(1)


@pytest.mark.parametrize(
    ("retry_timeout", "max_wait", "outage"), [(0.1, 0.5, 1.5), pytest.param(30, 600, 70, marks=pytest.mark.long)]
)
def test_unlimited_waits_survive_an_outage_and_log_it(
    client: Client,
    proxy: FaultyProxy,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
    retry_timeout: float,
    max_wait: float,
    outage: float,
) -> None:
    monkeypatch.setattr("lockservice._sync.waits.MAX_WAIT", max_wait)
    name, proxy.is_down = f"outage-{outage}", True
    with ThreadPoolExecutor(20) as threads, Client(proxy.url, retry_timeout=retry_timeout) as waiting:
        calls = [threads.submit(call) for call in unlimited_waits(waiting, name)]
        time.sleep(outage)
        assert not any(call.done() for call in calls)
        eventually(lambda: f"/v1/locks/{name}/acquire failed" in caplog.text)
        proxy.is_down = False
        satisfy_waits(client, name)
        assert all(call.result(TIMEOUT) for call in calls)


def test_wait_beyond_the_limit_of_one_request_continues_with_further_requests(
    client: Client, proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockservice._sync.waits.MAX_WAIT", 0.1)
    name = "sliced"
    client.counter(name).set(0)
    holders: list[Any] = [client.lock(name), client.semaphore(name, limit=1), client.once(name)]
    leases = [holder.acquire() for holder in holders] + [client.election(name).campaign()]
    with ThreadPoolExecutor(20) as threads, Client(proxy.url, owner="waiter") as waiting:
        with pytest.raises(LockHeld):
            waiting.lock(name, wait=0.25).acquire()
        calls = [threads.submit(call) for call in unlimited_waits(waiting, name)]
        for kind in ("semaphores", "once", "elections", "counters", "groups"):
            path = f"/v1/{kind}/{name}".encode()
            eventually(lambda: proxy.received.count(path) >= 2)  # noqa: B023
        for lease in leases:
            lease.release()
        satisfy_waits(client, name)
        assert all(call.result(TIMEOUT) for call in calls)


def test_resent_waits_keep_their_queue_positions(
    client: Client, proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockservice._http.retry._RESEND_AFTER", 2.5)
    lock = client.lock("resent", ttl=600)
    held = lock.acquire()

    def wait(owner: str, seconds: float) -> int:
        with Client(proxy.url, owner=owner) as waiter, waiter.lock("resent", wait=seconds) as lease:
            return lease.fencing_token

    async def wait_with_asyncio() -> int:
        async with AsyncClient(proxy.url, owner="asyncio") as waiter, waiter.lock("resent", wait=math.inf) as lease:
            return lease.fencing_token

    with ThreadPoolExecutor(3) as threads, held:
        calls = [threads.submit(wait, "blocking", math.inf)]
        eventually(lambda: lock.get().queue_length == 1)
        calls.append(threads.submit(lambda: asyncio.run(wait_with_asyncio())))
        eventually(lambda: lock.get().queue_length == 2)
        calls.append(threads.submit(wait, "never resent", 600))
        eventually(lambda: lock.get().queue_length == 3)
        eventually(lambda: min(proxy.received.count(b'"blocking"'), proxy.received.count(b'"asyncio"')) >= 2)
        eventually(lambda: [waiter.owner for waiter in lock.get().waiters] == ["blocking", "asyncio", "never resent"])
    assert all(call.result() for call in calls)


def test_every_address_of_a_host_is_tried(service: LocalService, monkeypatch: pytest.MonkeyPatch) -> None:
    resolve = socket.getaddrinfo

    def two_addresses(host: object, *args: Any, **kwargs: Any) -> Any:
        return resolve("127.0.0.2", *args, **kwargs) + resolve("127.0.0.1", *args, **kwargs)

    monkeypatch.setattr(socket, "getaddrinfo", two_addresses)
    url = service.url.replace("127.0.0.1", "localhost")
    assert Client(url).counter("addresses").increment() == 1
    assert asyncio.run(AsyncClient(url).counter("addresses").increment()) == 2


@pytest.mark.parametrize("variable", ["http_proxy", "HTTP_PROXY"])
def test_proxy_variable_is_used(proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch, variable: str) -> None:
    monkeypatch.setenv(variable, proxy.url)
    # The service behind the proxy rejects the unknown host name.
    with pytest.raises(ServiceError):
        Client("http://locks.invalid", retry_timeout=0).counter("blocking").get()
    with pytest.raises(ServiceError):
        asyncio.run(AsyncClient("http://locks.invalid", retry_timeout=0).counter("async").get())
    assert b"GET http://locks.invalid/v1/counters/blocking" in proxy.received
    assert b"GET http://locks.invalid/v1/counters/async" in proxy.received


def test_rejected_proxy_tunnel_is_unavailable(proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    with pytest.raises(Unavailable):
        Client("https://locks.invalid", key="secret", retry_timeout=0).counter("x").increment()
    assert proxy.received.startswith(b"CONNECT locks.invalid:443")
    assert b"secret" not in proxy.received


def test_proxy_is_bypassed_for_loopback_and_no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "proxy.invalid:3128")
    monkeypatch.setenv("NO_PROXY", "other.invalid,.internal")
    assert proxy_for("http://locks.invalid:8080") == "http://proxy.invalid:3128"
    for host in ("localhost", "LOCALHOST.", "a.localhost", "127.8.0.1", "[::1]", "[::ffff:127.0.0.1]", "a.internal"):
        assert proxy_for(f"http://{host}:8080") is None


@pytest.mark.parametrize("start", ["http://", "", "ftp://", "http:/", "invalid,http://"])
def test_url_with_a_password_is_rejected_without_showing_any_part_of_it(start: str) -> None:
    for password in ["secret", "123/secret", *(f"secret{character}secret" for character in "/?#@,% [:\uff03")]:
        text = f"{start}user:{password}@host"
        for url in (text, text.split(",")):
            with pytest.raises(ValueError, match="password") as error:
                Client(url)
            assert "secret" not in "".join(traceback.format_exception(error.type, error.value, error.tb))


@pytest.mark.parametrize("start", ["http://", "", "ftp://"])
def test_malformed_proxy_url_is_rejected_without_showing_its_password(
    monkeypatch: pytest.MonkeyPatch, start: str
) -> None:
    for password in ["123/secret", *(f"secret{character}secret" for character in "/?#")]:
        monkeypatch.setenv("http_proxy", f"{start}user:{password}@host")
        with pytest.raises(ValueError, match="Percent-encode") as error:
            Client("http://locks.invalid")
        assert "secret" not in "".join(traceback.format_exception(error.type, error.value, error.tb))

    monkeypatch.setenv("http_proxy", "http://user:123%2Fsecret@host/")
    Client("http://locks.invalid").close()
