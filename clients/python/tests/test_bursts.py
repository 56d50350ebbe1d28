"""More calls at once than the process can open files."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from lockservice import AsyncClient, Client, Unavailable
from lockservice._http.call_limit import CallLimit
from lockservice._http.messages import Request
from lockservice.testing import LocalService

from .support import TIMEOUT, FaultyProxy, async_test, eventually, run_program


@pytest.mark.parametrize(
    ("call", "count", "files"),
    [
        ("await queue.enqueue(n); await queue.ack(*await queue.dequeue())", 300, 256),
        ("await client.with_lock(f'burst/{n}', lambda lease: lease.renew(), ttl=600, wait=0)", 300, 256),
        ("await client.with_lock(f'burst/{n}', repr, ttl=600, wait=60)", 600, 256),
    ],
    ids=["messages", "locks", "waits"],
)
def test_burst_leaves_files_for_the_application(service: LocalService, call: str, count: int, files: int) -> None:
    program = f"""
        import asyncio, os, resource, lockservice
        resource.setrlimit(resource.RLIMIT_NOFILE, ({files}, {files}))
        client = lockservice.AsyncClient(retry_timeout=600)
        queue = client.queue("burst")

        async def call(n):
            {call}

        async def main():
            async with client, client.lock("burst"):
                calls = asyncio.gather(*map(call, range({count})))
                while not calls.done():
                    open(os.devnull).close()
                    await asyncio.sleep(0.01)
                print(len(await calls))

        asyncio.run(main())
    """
    assert run_program(service.url, program) == (0, f"{count}\n")


def test_threads_queue_until_the_client_is_closed(proxy: FaultyProxy) -> None:
    proxy.holds_responses = True
    with ThreadPoolExecutor(70) as threads, Client(proxy.url) as client:
        calls = [threads.submit(client.counter("queued-threads").increment) for _ in range(70)]
        eventually(lambda: len(client._session.transport._calls._queue) == 6)
    assert all(isinstance(call.exception(), RuntimeError) for call in calls)


@async_test
async def test_queued_call_can_be_cancelled_and_does_not_delay_a_release(client: Client, proxy: FaultyProxy) -> None:
    async with AsyncClient(proxy.url) as busy:
        lease = await busy.lock("overtaking", ttl=3600).acquire()
        proxy.holds_responses = True
        calls = [asyncio.create_task(busy.counter("queued").increment()) for _ in range(66)]
        release = asyncio.create_task(lease.release())
        await asyncio.to_thread(eventually, lambda: not client.lock("overtaking").get().held)
        await asyncio.to_thread(client.counter("queued").get, at_least=64, wait=TIMEOUT)
        calls.pop(64).cancel()
        proxy.holds_responses = False
        await asyncio.gather(release, *calls)
    assert client.counter("queued").get().value == 65


@pytest.mark.parametrize("operation", ["release", "ack", "publish"])
@async_test
async def test_write_that_ends_a_lease_does_not_queue_behind_a_burst(service: LocalService, operation: str) -> None:
    async with AsyncClient(service.url) as client:
        name = f"overtaking-{operation}"
        await client.queue(name).enqueue("x")
        [message] = await client.queue(name).dequeue(lease=3600)
        lease, turn = await client.lock(name, ttl=3600).acquire(), await client.once(name).acquire()
        client._session.transport._calls = CallLimit(0)
        if operation == "release":
            await client.transaction([{"release": {"leaseId": lease.lease_id}}])
        elif operation == "ack":
            await client.transaction([{"ack": {"queue": name, "leaseIds": [message.lease_id]}}])
        else:
            await turn.publish(1)


@async_test
async def test_time_in_the_queue_does_not_count_while_the_service_responds(
    service: LocalService, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockservice._http.retry._MIN_ATTEMPT_TIMEOUT", TIMEOUT)
    async with AsyncClient(service.url, retry_timeout=0) as client:
        assert max(await asyncio.gather(*(client.counter("patient").increment() for _ in range(70)))) == 70


@async_test
async def test_queued_calls_fail_with_the_running_ones_in_an_outage() -> None:
    counter = AsyncClient("http://127.0.0.1:1", retry_timeout=0).counter("a")
    errors = await asyncio.gather(*(counter.increment() for _ in range(200)), return_exceptions=True)
    assert all(isinstance(error, Unavailable) for error in errors)
    assert all("Nothing was sent" in str(error) for error in errors[64:])


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
@pytest.mark.parametrize("call", ["Client(retry_timeout=0).locks()", "await AsyncClient(retry_timeout=0).locks()"])
def test_error_says_that_the_process_has_no_file_left(host: str, call: str) -> None:
    program = f"""
        import asyncio, resource
        from lockservice import AsyncClient, Client, Unavailable

        async def main():
            for files in (100, 3):
                resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
                try:
                    {call}
                except Unavailable as error:
                    print("too many open files, so nothing was sent" in str(error))

        asyncio.run(main())
    """
    assert run_program(f"http://{host}:1", program) == (0, "False\nTrue\n")


def test_release_does_not_queue_behind_the_cleanup_of_cancelled_calls(
    service: LocalService, monkeypatch: pytest.MonkeyPatch
) -> None:
    thawed = threading.Event()
    monkeypatch.setattr(Request, "as_try", lambda request: thawed.wait() and request)
    with Client(service.url) as client, ThreadPoolExecutor() as threads:
        lease = client.lock("beside-cleanup", ttl=3600).acquire()
        try:
            for _ in range(40):
                client._session.lease_manager.undo_acquire(Request("GET", "/v1/locks/frozen"))
            threads.submit(lease.release).result(TIMEOUT)
        finally:
            thawed.set()
