"""Closing clients and stopping consumers while work is running."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from lockservice import AsyncClient, Client, Message
from lockservice.testing import LocalService

from .support import TIMEOUT, FaultyProxy, async_test, eventually, run_program


@pytest.mark.parametrize("is_cooperative", [True, False])
def test_handler_that_outlasts_the_shutdown_timeout_keeps_its_message_until_it_ends(
    client: Client, monkeypatch: pytest.MonkeyPatch, is_cooperative: bool
) -> None:
    monkeypatch.setattr("lockservice._sync.consumer.CANCELLATION_TIME", 0.2)
    queue, stop, end_of_test = client.queue(f"overdue-{is_cooperative}"), threading.Event(), threading.Event()
    queue.enqueue("x")
    seen: list[Message] = []

    def handle(message: Message) -> None:
        seen.append(message)
        stop.set()
        (message.lost if is_cooperative else end_of_test).wait(TIMEOUT)

    queue.consume(handle, lease=3600, shutdown_timeout=0.1, stop=stop)
    assert seen[0].lost.is_set()
    if not is_cooperative:
        assert not queue.dequeue(wait=0.5)
    end_of_test.set()
    eventually(lambda: queue.get().ready == 1)


def test_signal_handler_that_closes_the_client_does_not_wait_for_its_own_thread(service: LocalService) -> None:
    program = """
        import contextlib, signal, lockservice
        lockservice._leases.manager._CLOSE_TIMEOUT = 3600
        client, observer = lockservice.Client(), lockservice.Client().lock("signalled")
        signal.signal(signal.SIGTERM, lambda *_: client.close())
        with contextlib.suppress(lockservice.LeaseLost), client.lock("signalled", ttl=3600) as lease:
            signal.raise_signal(signal.SIGTERM)
            print(lease.lost.is_set(), observer.get().held)
        print(observer.get().held)
    """
    assert run_program(service.url, program) == (0, "True True\nFalse\n")


def test_signal_handler_can_close_the_client_during_a_release(service: LocalService) -> None:
    program = """
        import signal, lockservice
        lockservice._leases.manager._CLOSE_TIMEOUT = 3600
        client = lockservice.Client()
        signal.signal(signal.SIGTERM, lambda *_: client.close())
        pool = client._session.lease_manager._executor
        start_thread = pool._adjust_thread_count  # Runs under the pool's lock.
        pool._adjust_thread_count = lambda: (signal.raise_signal(signal.SIGTERM), start_thread())
        client.lock("signalled-release", ttl=3600).acquire().release()
        print(lockservice.Client().lock("signalled-release").get().held)
    """
    assert run_program(service.url, program) == (0, "False\n")


def test_close_returns_although_its_thread_holds_a_lock_that_the_cleanup_needs(service: LocalService) -> None:
    program = """
        import lockservice
        lockservice._leases.manager._CLOSE_TIMEOUT = lockservice._leases.manager._CLOSE_RELEASE_TIMEOUT = 0
        client = lockservice.Client()
        with client._session.lease_manager._executor._shutdown_lock:
            client.close()
    """
    assert run_program(service.url, program) == (0, "")


def test_call_that_a_signal_handler_closes_is_undone_before_it_raises(client: Client, service: LocalService) -> None:
    program = """
        import os, signal, lockservice
        from lockservice._http import transport
        client, convert = lockservice.Client(), transport._result
        signal.signal(signal.SIGTERM, lambda *_: client.close())

        def lose_the_grant(*_):
            transport._result = convert
            signal.raise_signal(signal.SIGTERM)
            raise ConnectionResetError

        transport._result = lose_the_grant
        try:
            client.lock("undone-before-exit", ttl=3600).acquire()
        except RuntimeError:
            os._exit(3)
    """
    assert run_program(service.url, program) == (3, "")
    assert not client.lock("undone-before-exit").get().held


def test_release_does_not_block_an_event_loop_that_outlives_the_main_thread(service: LocalService) -> None:
    program = """
        import asyncio, threading, lockservice
        from lockservice._http.transport import Transport

        async def work():
            async with lockservice.AsyncClient() as client:
                lease = await client.lock("outlives-main", ttl=3600).acquire()
                acquired.set()
                threading.main_thread().join()
                loop_ran, send = threading.Event(), Transport.send
                Transport.send = lambda *args, **options: (loop_ran.wait(), send(*args, **options))[1]
                asyncio.get_running_loop().call_soon(loop_ran.set)
                await lease.release()
                print((await client.lock("outlives-main").get()).held)

        acquired = threading.Event()
        threading.Thread(target=asyncio.run, args=(work(),)).start()
        acquired.wait()
    """
    assert run_program(service.url, program) == (0, "False\n")


@pytest.mark.parametrize("on_daemon_thread", [False, True])
def test_cleanup_on_an_event_loop_inside_atexit_is_completed(
    client: Client, service: LocalService, on_daemon_thread: bool
) -> None:
    program = f"""
        import asyncio, atexit, threading, time, lockservice
        from lockservice._http.transport import Transport

        async def cancel_release():
            send = Transport.send
            # Without the delay, a thread that nobody waits for could still finish before the process does.
            Transport.send = lambda *args, **options: (time.sleep(1), send(*args, **options))[1]
            release = asyncio.create_task(lease.release())
            await asyncio.sleep(0)
            release.cancel()

        lease = asyncio.run(lockservice.AsyncClient().lock("at-exit-{on_daemon_thread}", ttl=3600).acquire())
        if {on_daemon_thread}:
            loop = asyncio.new_event_loop()
            threading.Thread(target=loop.run_forever, daemon=True).start()
            atexit.register(lambda: asyncio.run_coroutine_threadsafe(cancel_release(), loop).result())
        else:
            atexit.register(lambda: asyncio.run(cancel_release()))
    """
    assert run_program(service.url, program) == (0, "")
    assert not client.lock(f"at-exit-{on_daemon_thread}").get().held


@async_test
async def test_undoing_a_call_that_outlives_its_client_does_not_block_the_event_loop(
    client: Client, proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("lockservice._http.retry._FIRST_BACKOFF", TIMEOUT)
    monkeypatch.setattr("lockservice._leases.manager._UNDO_TIMEOUT", TIMEOUT)
    proxy.drops_response_to = b"/acquire"
    async with AsyncClient(proxy.url) as closing:
        call = asyncio.create_task(closing.lock("undone-after-close", ttl=3600).acquire())
        await asyncio.to_thread(eventually, lambda: "retrying" in caplog.text)
    assert client.lock("undone-after-close").get().held

    # The undo gets its response only if this task runs meanwhile.
    proxy.holds_responses = True
    call.cancel()
    await asyncio.wait([call])
    proxy.holds_responses = False
    eventually(lambda: not client.lock("undone-after-close").get().held)


def test_close_stops_a_consumer_whose_threads_are_busy(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockservice._sync.consumer.CANCELLATION_TIME", 0)
    queue, end_of_test = client.queue("busy-threads"), threading.Event()
    queue.enqueue("x")

    def handle(message: Message) -> None:
        client.close()
        end_of_test.wait()

    with ThreadPoolExecutor() as threads:
        try:
            with pytest.raises(RuntimeError, match="closed"):
                threads.submit(queue.consume, handle, shutdown_timeout=0).result(TIMEOUT)
        finally:
            end_of_test.set()


@async_test
async def test_close_stops_a_consumer_whose_tasks_are_busy(client: Client, service: LocalService) -> None:
    queue, started = client.queue("busy-tasks"), asyncio.Event()
    queue.enqueue("x")

    async def handle(message: Message) -> None:
        started.set()
        await asyncio.Event().wait()

    async with AsyncClient(service.url) as closing:
        consumer = asyncio.create_task(closing.queue(queue.name).consume(handle, lease=3600, shutdown_timeout=0))
        await started.wait()
    with pytest.raises(RuntimeError, match="closed"):
        await consumer
    eventually(lambda: queue.get().ready == 1)


@async_test
async def test_close_completes_the_ack_of_a_finished_handler(client: Client, service: LocalService) -> None:
    queue, finished = client.queue("closed-under-ack"), asyncio.Event()
    queue.enqueue("x")

    async def handle(message: Message) -> None:
        finished.set()

    async with AsyncClient(service.url) as closing:
        consumer = asyncio.create_task(closing.queue(queue.name).consume(handle, lease=3600))
        await finished.wait()
    with pytest.raises(RuntimeError, match="closed"):
        await consumer
    assert not queue.messages()


def test_close_stops_an_overdue_handler_and_waits_until_its_message_is_returned(
    client: Client, service: LocalService, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("lockservice._sync.consumer.CANCELLATION_TIME", TIMEOUT)
    queue, started = client.queue("closed-under-handler"), threading.Event()
    queue.enqueue("x")

    def handle(message: Message) -> None:
        started.set()
        message.lost.wait(TIMEOUT)

    with ThreadPoolExecutor() as threads:
        with Client(service.url) as closing:
            threads.submit(closing.queue(queue.name).consume, handle, lease=3600, shutdown_timeout=0.1)
            assert started.wait(TIMEOUT)
        assert queue.get().ready == 1
    assert "lost" not in caplog.text


@async_test
async def test_task_that_outlasts_the_shutdown_timeout_is_cancelled(client: Client, service: LocalService) -> None:
    stop, cancelled = asyncio.Event(), asyncio.Event()

    async def handle(message: Message) -> None:
        stop.set()
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            cancelled.set()

    async with AsyncClient(service.url) as consumer:
        await consumer.queue("overdue-task").enqueue("x")
        await consumer.queue("overdue-task").consume(handle, lease=3600, shutdown_timeout=0.1, stop=stop)
    assert cancelled.is_set()
    assert client.queue("overdue-task").get().ready == 1


@async_test
async def test_aborted_consumer_sets_lost_before_it_returns_the_message(
    service: LocalService, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen: list[Message] = []
    lost_at_nack: list[bool] = []
    started = asyncio.Event()
    monkeypatch.setattr(
        "lockservice._leases.manager.LeaseManager.return_messages",
        lambda *_: lost_at_nack.append(seen[0].lost.is_set()),
    )

    async def handle(message: Message) -> None:
        seen.append(message)
        started.set()
        await asyncio.Event().wait()

    async with AsyncClient(service.url) as client:
        await client.queue("aborted").enqueue("x")
        consumer = asyncio.create_task(client.queue("aborted").consume(handle, lease=3600))
        await started.wait()
        while consumer.cancel():  # noqa: ASYNC110
            await asyncio.sleep(0)
        while not lost_at_nack:  # noqa: ASYNC110
            await asyncio.sleep(0)
    assert lost_at_nack == [True]


@async_test
async def test_shutdown_counts_only_the_deliveries_that_were_started(client: Client, service: LocalService) -> None:
    queue, stop = client.queue("half-started"), asyncio.Event()
    queue.enqueue_all(["started", "unstarted"])

    async def handle(message: Message) -> None:
        stop.set()
        await asyncio.Event().wait()

    async with AsyncClient(service.url) as consumer:
        await consumer.queue(queue.name).consume(handle, concurrency=2, lease=3600, shutdown_timeout=0, stop=stop)
    assert {message.body: message.delivery_count for message in queue.messages()} == {"started": 1, "unstarted": 0}


@pytest.mark.parametrize(
    ("shutdown_timeout", "work", "left"), [(3600, "client.locks()", 0), (0, "message.lost.wait()", 1)]
)
def test_signal_handler_on_the_thread_of_a_consumer_waits_for_its_handler(
    service: LocalService, shutdown_timeout: int, work: str, left: int
) -> None:
    program = f"""
        import signal, sys, threading, time, lockservice
        lockservice._sync.deliveries.CANCELLATION_TIME = 3600
        client, queue = lockservice.Client(), lockservice.Client().queue("signalled-consumer-{left}")
        queue.enqueue("x")
        signalled = threading.Event()

        def on_signal(*_):
            if not signalled.is_set():
                signalled.set()
                client.close()
                print(len(queue.messages()), queue.get().ready)
                sys.exit()

        def handle(message):
            # Python misses a signal that arrives just before its thread blocks.
            while not client._session.consumers.closing.is_cancelled:
                signal.pthread_kill(threading.main_thread().ident, signal.SIGTERM)
                time.sleep(0.1)
            {work}

        signal.signal(signal.SIGTERM, on_signal)
        client.queue(queue.name).consume(handle, lease=3600, shutdown_timeout={shutdown_timeout})
    """
    assert run_program(service.url, program) == (0, f"{left} {left}\n")


@async_test
async def test_handler_can_close_the_client_from_a_task_of_its_own(client: Client, service: LocalService) -> None:
    queue, closing = client.queue("closed-from-task"), AsyncClient(service.url)
    queue.enqueue("x")

    async def handle(message: Message) -> None:
        await asyncio.create_task(closing.close())

    with pytest.raises(RuntimeError, match="closed"):
        await closing.queue(queue.name).consume(handle, concurrency=2, lease=3600, shutdown_timeout=3600)
    assert not queue.messages()


@async_test
async def test_no_consumer_starts_while_the_client_is_closing(client: Client, service: LocalService) -> None:
    closing, started, may_finish = AsyncClient(service.url), asyncio.Event(), asyncio.Event()
    queue = closing.queue("closing")
    await queue.enqueue("x")

    async def handle(message: Message) -> None:
        started.set()
        await may_finish.wait()

    consumer = asyncio.create_task(queue.consume(handle, lease=3600, shutdown_timeout=3600))
    await started.wait()
    close = asyncio.create_task(closing.close())
    await queue.get()
    with pytest.raises(RuntimeError, match="closed"):
        await queue.consume(handle)
    may_finish.set()
    await close
    assert isinstance(consumer.exception(), RuntimeError)
    assert not client.queue(queue.name).messages()
