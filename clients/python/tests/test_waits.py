"""The races and sizes of queued waits that clients/conformance cannot express."""

import asyncio
import contextlib
import math
import subprocess
import sys
import threading
from collections.abc import AsyncIterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from lockservice import AsyncClient, Client
from lockservice._cancellation import CancelToken, Notifier
from lockservice._clock import now
from lockservice._http.call_limit import CallLimit
from lockservice._http.long_waits import LongWaits
from lockservice._http.wait_queues import WaitQueues
from lockservice._http.wakeup import Wakeup, _Deadlines
from lockservice.testing import LocalService

from .support import TIMEOUT, FaultyProxy, async_test, eventually


@pytest.fixture(params=["for-its-resource", "for-a-try"])
def queued(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> str:
    """Shrinks a limit, so that the second call for a lock is queued."""
    if request.param == "for-a-try":
        monkeypatch.setattr("lockservice._http.wait_queues.MAX_CALLS", 0)
        monkeypatch.setattr("lockservice._async.waits.MAX_CALLS", 1)
    else:
        monkeypatch.setattr("lockservice._http.wait_queues._WAIT_BUDGET", 0)
    return f"queued-{request.param}"


@contextlib.asynccontextmanager
async def occupying(client: AsyncClient, name: str) -> AsyncIterator[None]:
    """Takes the place of the first call. Tasks that the block starts are queued before that call ends."""
    waits, path = client._session.waits, f"/v1/locks/{name}/acquire"
    waits._queues.enter(path, print, has_tried=False)
    waits._first_tries.enter(print)
    yield
    await asyncio.sleep(0)
    waits._queues.leave(path, print)
    waits._first_tries.leave(print)


@async_test
async def test_cancellation_that_races_with_admission_leaks_nothing(service: LocalService, queued: str) -> None:
    async with AsyncClient(service.url) as client:
        lock = client.lock(f"{queued}-race", ttl=3600, wait=math.inf)
        for iterations in range(8):
            async with occupying(client, lock.name):
                cancelled, next_call = asyncio.create_task(lock.acquire()), asyncio.create_task(lock.acquire())
            for _ in range(iterations):
                await asyncio.sleep(0)
            assert cancelled.cancel()
            await (await next_call).release()
        waits = client._session.waits
        assert not (waits._queues._open or waits._queues._by_resource or waits._first_tries._running)


@async_test
async def test_lease_counts_from_when_its_request_was_sent(service: LocalService, queued: str) -> None:
    async with AsyncClient(service.url) as client:
        async with occupying(client, queued):
            call = asyncio.create_task(client.lock(queued, ttl=3600, wait=math.inf).acquire())
            await asyncio.sleep(0.2)
            admitted_at = now()
        lease = await call
        assert admitted_at <= lease._state._expires_at - 3600 <= now()


@pytest.mark.parametrize("which", ["first", "last"])
@async_test
async def test_grant_to_a_cancelled_try_is_released(
    client: Client, proxy: FaultyProxy, monkeypatch: pytest.MonkeyPatch, which: str
) -> None:
    monkeypatch.setattr("lockservice._http.wait_queues.MAX_CALLS", 0)
    lock, proxy.holds_responses = client.lock(f"cancelled-{which}-try"), True
    async with AsyncClient(proxy.url) as trying:
        if which == "last":
            trying._session.waits._first_tries = CallLimit(0)
        call = asyncio.create_task(trying.lock(lock.name, ttl=3600, wait=0.01 if which == "last" else 600).acquire())
        await asyncio.to_thread(eventually, lambda: lock.get().held)
        assert b"wait=0" in proxy.received
        call.cancel()
        proxy.holds_responses = False
        await asyncio.to_thread(eventually, lambda: not lock.get().held)


def test_closing_ends_the_queued_waits(client: Client, service: LocalService, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockservice._http.wait_queues._WAIT_BUDGET", 0)
    with client.lock("closed-queue"), ThreadPoolExecutor(3) as threads, Client(service.url) as waiting:
        calls = [threads.submit(waiting.lock("closed-queue", wait=1e18).acquire) for _ in range(3)]
        queues = waiting._session.waits._queues._by_resource
        eventually(lambda: [len(queue.queued) for queue in queues.copy().values()] == [2])
    assert all(isinstance(call.exception(TIMEOUT), RuntimeError) for call in calls)
    assert not queues


def test_only_the_next_deadlines_have_timers_and_every_wait_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    timeouts: dict[object, float | None] = {}

    class RecordingNotifier(Notifier):
        def wait(self, timeout: float | None) -> None:
            timeouts[self] = timeout
            super().wait(timeout)

    time, closed, waits = 0, CancelToken(), []
    monkeypatch.setattr("lockservice._http.wakeup.now", lambda: time)
    with ThreadPoolExecutor(20) as threads, contextlib.ExitStack() as cleanup:
        cleanup.callback(closed.cancel)
        for deadline in [3600, 3601, *(number / 100 for number in range(1, 19))]:
            wakeup = Wakeup(closed)
            wakeup._notifier = RecordingNotifier()
            waits.append(threads.submit(wakeup.wait, deadline))
            eventually(lambda: len(timeouts) == len(waits))
        assert list(timeouts.values())[4:] == [None] * 16
        time = 1
        for wait in waits[2:]:
            wait.result(TIMEOUT)


@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGALRM")
@pytest.mark.parametrize("wait", ["Wakeup(CancelToken()).wait(now() + 0.2)", "CancelToken().sleep(0.2)"])
def test_wait_ends_if_a_signal_handler_outlasts_it(wait: str) -> None:
    program = f"""
import signal, time
from lockservice._http.wakeup import CancelToken, Wakeup, now
signal.signal(signal.SIGALRM, lambda *_: time.sleep(0.2))
signal.setitimer(signal.ITIMER_REAL, 0.1)
{wait}
"""
    subprocess.run([sys.executable, "-c", program], cwd=Path(__file__).parents[1] / "src", timeout=TIMEOUT, check=True)


@pytest.mark.parametrize("step", ["locking", "waking"])
def test_timer_is_passed_on_despite_an_interrupt(step: str) -> None:
    deadlines = _Deadlines()
    first, second, third = (Wakeup(CancelToken()) for _ in range(3))
    deadlines._lock = lock = mock.MagicMock()
    third._notifier = notifier = mock.Mock()
    with contextlib.ExitStack() as others:
        with pytest.raises(KeyboardInterrupt), deadlines.tracking(first, 1):
            others.enter_context(deadlines.tracking(second, 2))
            others.enter_context(deadlines.tracking(third, 3))
            interrupted = lock.__enter__ if step == "locking" else notifier.notify
            interrupted.side_effect = [KeyboardInterrupt, None, None, None]
        assert notifier.notify.call_count == (1 if step == "locking" else 2)


@pytest.mark.parametrize("resources", [1, 15_000])
def test_work_for_each_call_does_not_grow_with_the_queues(resources: int) -> None:
    operations = 0

    def count(*_: object) -> Any:
        nonlocal operations
        operations += 1
        assert operations < 100 * len(calls)
        return count

    class Call(Wakeup):
        """Makes a search in a list visible to the trace function."""

        __hash__ = Wakeup.__hash__

        def __eq__(self, other: object) -> bool:
            return self is other

    queues, closed, tracer = WaitQueues(), CancelToken(), sys.gettrace()
    calls = [(number % resources, Call(closed)) for number in range(15_000)]
    sys.settrace(count)
    try:
        for resource, call in calls:
            queues.enter(resource, call, has_tried=True)
        for resource, call in calls[::-2] + calls[::2]:
            queues.leave(resource, call)
    finally:
        sys.settrace(tracer)
    assert not queues._by_resource


def test_long_waits_share_one_thread_and_warn_once_a_minute(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    time, closed, others = 0, CancelToken(), set(threading.enumerate())
    monkeypatch.setattr("lockservice._http.long_waits.now", lambda: time)
    monkeypatch.setattr(closed, "sleep", lambda _: CancelToken.sleep(closed, 0.01))
    waits = LongWaits(closed)
    with contextlib.ExitStack() as calls:
        calls.callback(closed.cancel)
        for started_at in (0, 59, 70):
            time = started_at
            with waits.tracking("granted"):
                pass
            for number in range(100):
                calls.enter_context(waits.tracking(f"{started_at}/{number}"))
            (timer,) = (one for one in set(threading.enumerate()) - others if one.name == "lockservice-long-waits")
            assert timer.daemon
            time += 10
            timer.join(TIMEOUT)
    assert [record.args for record in caplog.records if record.module == "long_waits"] == [("0/0", 10), ("70/0", 10)]
