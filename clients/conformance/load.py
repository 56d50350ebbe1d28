"""Tests one client's rules for waits at full size, against a real service and with 1,024 open files. See README.md."""

from __future__ import annotations

import argparse
import itertools
import json
import os
import signal
import sys
import tempfile
import threading
import time
import urllib.request
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import Any

from kills import Instance
from run import Driver, Failure, expect, wait_until

LONG_MS = 600_000
"""A wait or TTL that outlasts a case, so that a call which is stuck behind it fails the case."""


class LimitedDriver(Driver):
    def __init__(self, command: list[str]) -> None:
        super().__init__(["sh", "-c", 'ulimit -n 1024 && exec "$@"', "-", *command])

    def count_files(self) -> int:
        return len(os.listdir(f"/proc/{self._process.pid}/fd"))

    def count_threads(self) -> int:
        return len(os.listdir(f"/proc/{self._process.pid}/task"))

    def expect_exit(self) -> None:
        assert self._process.stdin
        self._process.stdin.close()
        wait_until(lambda: self._process.poll() is not None, "the driver to exit at the end of its input")


class Client:
    def __init__(self, command: list[str], url: str, **options: Any) -> None:
        self.driver = LimitedDriver(command)
        self.do("open", urls=[url], **options)

    def do(self, operation: str, **fields: Any) -> dict[str, Any]:
        result = self.driver.do({"do": operation, **fields}, timeout=400)
        expect({}, result, f"{operation} {fields}")
        return result

    def timed(self, operation: str, **fields: Any) -> None:
        """Prints how long a step takes. That depends on the machine, so it is not checked."""
        start = time.monotonic()
        self.do(operation, **fields)
        print(f"  {operation} {fields['name']}: {time.monotonic() - start:.2f} s", flush=True)

    def spawn(self, count: int, operation: str, name: str, **fields: Any) -> None:
        self.do("spawn", id=name, count=count, step={"do": operation, "name": name, "waitMs": LONG_MS, **fields})

    def join(self, name: str, **outcomes: int) -> None:
        expect({"outcomes": outcomes}, self.do("join", id=name), f"the calls for {name}")


class Case:
    """A new service, and a client that holds an unrelated lock."""

    def __init__(self, executable: str, command: list[str], cleanup: ExitStack) -> None:
        self._command, self._cleanup = command, cleanup
        data = cleanup.enter_context(tempfile.TemporaryDirectory())
        settings = ["Store=embedded", f"DataDirectory={data}", "StoreDeadlineMs=20000"]
        self._service = Instance(executable, *(f"--LockService:{one}" for one in settings))
        cleanup.callback(self._service.kill)
        wait_until(self._service.is_ready, "the service")
        self.client = self.connect()
        self.client.do("lock", name="unrelated")

    def connect(self, **options: Any) -> Client:
        client = Client(self._command, self._service.url, **options)
        self._cleanup.callback(client.driver.end)
        return client

    def request(self, method: str, path: str, **body: Any) -> Any:
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(f"{self._service.url}/v1/{path}", data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.loads(response.read() or "{}")

    @contextmanager
    def holding(self, *paths: str) -> Iterator[None]:
        """Holds leases as another client."""
        ids = [self.request("POST", path, ttlMs=LONG_MS)["leaseId"] for path in paths]
        yield
        self.request("POST", "leases/release", leaseIds=ids)

    def wait_for_waiters(self, lock: str, count: int) -> None:
        wait_until(lambda: self.request("GET", f"locks/{lock}")["queueLength"] >= count, f"{count} waiters for {lock}")

    def pause(self) -> None:
        self._service.send_signal(signal.SIGSTOP)

    @contextmanager
    def paused(self, seconds: float) -> Iterator[None]:
        """The pause ends on time even if the block lasts longer, as starting thousands of threads can."""
        self.pause()
        resume = threading.Timer(seconds, self._service.send_signal, [signal.SIGCONT])
        resume.start()
        yield
        resume.join()

    def expect_unrelated_lock(self) -> None:
        expect({"held": True}, self.client.do("lease", name="unrelated"), "the unrelated lock")


def one_busy_lock(case: Case) -> None:
    with case.holding("locks/busy/acquire"):
        case.client.spawn(2000, "lock", "busy", holdMs=0)
        case.wait_for_waiters("busy", 128)
        case.client.timed("lock", name="free", waitMs=LONG_MS)
        case.request("POST", "queues/jobs/enqueue", messages=[{"body": 1}] * 20)
        case.client.timed("work", name="jobs", count=20)
        expect(128, case.request("GET", "locks/busy")["queueLength"], "the open waits")
    case.client.join("busy", ok=2000)
    case.expect_unrelated_lock()


def many_busy_locks(case: Case) -> None:
    names = [f"busy-{number}" for number in range(200)]
    with case.holding(*(f"locks/{name}/acquire" for name in names)):
        for name in names:
            case.client.spawn(10, "lock", name, holdMs=0)
        for name in names:
            case.wait_for_waiters(name, 1)
        case.client.timed("lock", name="free", waitMs=LONG_MS)
    for name in names:
        case.client.join(name, ok=10)
    case.expect_unrelated_lock()


def shared_locks_and_permits(case: Case) -> None:
    case.client.spawn(600, "lock", "shared", mode="shared", waitMs=1000)
    case.client.join("shared", ok=600)
    case.request("PUT", "semaphores/permits", limit=600)
    case.client.spawn(600, "semaphore", "permits", waitMs=1000)
    case.client.join("permits", ok=600)


def rate_limit(case: Case) -> None:
    case.client.spawn(2500, "take", "api", limit=500, windowMs=1000, waitMs=100_000)
    case.client.join("api", ok=2500)


def once_beside_an_increment(case: Case) -> None:
    with case.holding(*(f"once/value-{number}" for number in range(300))):
        case.client.spawn(300, "once", "value-{i}")
        case.client.spawn(300, "once", "value-0")
        case.client.timed("increment", name="beside")
        case.client.timed("lock", name="free", waitMs=LONG_MS)
    case.client.join("value-{i}", ok=300)
    case.client.join("value-0", ok=300)


def candidate_during_an_outage(case: Case) -> None:
    with case.holding("locks/busy/acquire"):
        case.client.spawn(300, "lock", "busy", holdMs=0)
        case.wait_for_waiters("busy", 128)
        with case.paused(40):
            case.client.spawn(1, "campaign", "leader")
            case.client.spawn(1, "lock", "free")
        case.client.join("leader", ok=1)
        case.client.join("free", ok=1)
    case.client.join("busy", ok=300)


def overloaded_process_beside_another(case: Case) -> None:
    """The first process asks for 100 turns a second, and the lock allows 20. The second keeps 8 calls waiting. Both must get turns."""
    other, is_done = case.connect(), threading.Event()
    step = {"do": "lock", "name": "contested", "holdMs": 50}

    def compete() -> None:
        for number in itertools.takewhile(lambda _: not is_done.is_set(), itertools.count()):
            other.do("spawn", id=str(number), count=1, step={**step, "waitMs": 30_000})
            if number >= 7:
                other.join(str(number - 7), ok=1)

    rounds = [str(number) for number in range(100)]
    with ThreadPoolExecutor() as pool:
        competitor = pool.submit(compete)
        try:
            for one in rounds:
                case.client.do("spawn", id=one, count=20, step={**step, "waitMs": 4000})
                time.sleep(0.2)
        finally:
            is_done.set()
        competitor.result()
    outcomes = [case.client.do("join", id=one)["outcomes"] for one in rounds]
    expect([], [one for one in outcomes if one.keys() - {"ok", "LockHeld"}], "other errors")
    late_turns = sum(one.get("ok", 0) for one in outcomes[30:80])
    print(f"  turns of the overloaded process in 10 s: {late_turns}", flush=True)
    expect({"from": 1}, late_turns, "the turns of the overloaded process")


def burst_during_a_pause(case: Case) -> None:
    with case.paused(10):
        case.client.spawn(10_000, "lock", "free-{i}", holdMs=0, waitMs=5000)
        case.client.spawn(5000, "increment", "calls")
    case.client.join("free-{i}", ok=10_000)
    case.client.join("calls", ok=5000)
    expect({"value": 5000}, case.request("GET", "counters/calls"), "the counter")
    case.expect_unrelated_lock()


def withdrawals_during_a_pause(case: Case) -> None:
    """A web server makes 125 acquires a second with deadlines. The service later grants those that were sent, so each must be withdrawn."""
    rounds = [f"order-{number}-{{i}}" for number in range(70)]
    files = threads = 0
    with case.paused(14):
        for name in rounds:
            case.client.spawn(25, "lock", name, ttlMs=LONG_MS, holdMs=0, cancelAfterMs=1000)
            time.sleep(0.2)
            files = max(files, case.client.driver.count_files())
            threads = max(threads, case.client.driver.count_threads())
    outcomes = sum((Counter(case.client.do("join", id=name)["outcomes"]) for name in rounds), Counter[str]())
    print(f"  {dict(outcomes)}, with at most {files} files and {threads} threads", flush=True)
    expect([], list(outcomes.keys() - {"ok", "Cancelled"}), "other errors")
    # This write arrives behind the abandoned requests, so the list is not empty merely because the service has yet to read them.
    case.request("POST", "counters/resumed/increment", by=1)
    wait_until(lambda: not case.request("GET", "locks?prefix=order-")["items"], "the release of the locks that nobody holds")
    expect({"to": 512}, files, "the open files")
    # Python cannot cancel a thread, so each of its calls keeps a thread of the driver until it succeeds.
    expect({"to": 800 + outcomes["ok"]}, threads, "the threads")
    case.expect_unrelated_lock()


def exit_during_a_pause(case: Case) -> None:
    """The service never resumes, and the retry timeout outlasts the case, so closing must give up the pending withdrawals."""
    client = case.connect(retryTimeoutMs=LONG_MS)
    case.pause()
    for number in range(10):
        client.spawn(100, "lock", f"order-{number}-{{i}}", cancelAfterMs=300)
        expect({"error": "Cancelled"}, client.driver.do({"do": "lock", "name": "last", "cancelAfterMs": 400}), "the acquire")
    expect({}, client.driver.do({"do": "close"}), "close")
    client.driver.expect_exit()


CASES = [
    one_busy_lock,
    many_busy_locks,
    shared_locks_and_permits,
    rate_limit,
    once_beside_an_increment,
    candidate_during_an_outage,
    overloaded_process_beside_another,
    burst_during_a_pause,
    withdrawals_during_a_pause,
    exit_during_a_pause,
]


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--service", metavar="EXECUTABLE", required=True, help="the service's executable")
    options.add_argument("--only", metavar="TEXT", default="", help="run only the cases whose names contain TEXT")
    options.add_argument("driver", nargs=argparse.REMAINDER, help="the command that starts the client's driver")
    given = options.parse_args()
    chosen = [one for one in CASES if given.only in one.__name__]
    passed = 0
    for run in chosen:
        print(run.__name__, flush=True)
        with ExitStack() as cleanup:
            try:
                case = Case(given.service, given.driver, cleanup)
                start = time.monotonic()
                run(case)
                expect([], case.client.driver.logged(["too many open files"]), "the log")
                print(f"  passed in {time.monotonic() - start:.1f} s", flush=True)
                passed += 1
            except (Failure, OSError) as failure:
                print(f"  FAILED: {failure}", flush=True)
    print(f"{passed} of {len(chosen)} cases passed.")
    return 0 if chosen and passed == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
