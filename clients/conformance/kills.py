"""Runs clients that share locks and a queue while one of three instances is killed every 5 s.

    python3 kills.py --service lockservice --zookeeper HOST:PORT [--minutes 10] DRIVER... [-- DRIVER...]

DRIVER is the command that starts a client's driver (see README.md). Each driver runs twice. The run fails if two
clients held a lock at the same time, if a fencing token did not increase, or if a message was lost.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import socket
import subprocess
import sys
import threading
import time
import urllib.request
from collections import Counter
from typing import Any

from run import Driver, Failure

INSTANCES = 3
LOCKS = 2
QUEUE = "kills"


class Instance:
    """A service process on its own port."""

    def __init__(self, executable: str, *settings: str) -> None:
        self.url = f"http://127.0.0.1:{free_port()}"
        self._command = [executable, "--urls", self.url, *settings]
        self.start()

    def start(self) -> None:
        # The service would reject the test runner's variables as unknown settings.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("LOCKSERVICE_")}
        self._process = subprocess.Popen(self._command, stdout=subprocess.DEVNULL, env=environment)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def send_signal(self, number: int) -> None:
        self._process.send_signal(number)

    def is_ready(self) -> bool:
        if self._process.poll() is not None:
            raise Failure(f"The service has exited with code {self._process.returncode}")
        try:
            with urllib.request.urlopen(f"{self.url}/readyz", timeout=5) as answer:
                return bool(answer.status == 200)
        except OSError:
            return False


class Client(threading.Thread):
    """A driver that acquires locks, and enqueues and consumes messages, until it is stopped."""

    def __init__(self, number: int, command: list[str], urls: list[str], stop: threading.Event) -> None:
        super().__init__()
        self._number, self._stopped = number, stop
        self._driver = Driver(command)
        self._driver.do({"do": "open", "urls": urls, "owner": f"client {number}", "retryTimeoutMs": 60000})
        self.holds: list[tuple[str, float, float, int]] = []
        self.sent: list[str] = []
        self.handled: list[str] = []
        self.errors: Counter[str] = Counter()
        self.failure: Failure | None = None

    def run(self) -> None:
        try:
            while not self._stopped.is_set():
                self._hold(f"kills-{random.randrange(LOCKS)}")
                self._enqueue_and_consume(f"{self._number}-{len(self.sent)}")
            self._driver.do({"do": "close"})
        except Failure as failure:
            self.failure = failure
            self._stopped.set()
        finally:
            self._driver.end()

    def _do(self, **step: Any) -> dict[str, Any] | None:
        answer = self._driver.do(step)
        if "error" in answer:
            self.errors[f"{step['do']}: {answer['error']}"] += 1
            return None
        return answer

    def _hold(self, name: str) -> None:
        lease = self._do(do="lock", name=name, ttlMs=3000, waitMs=10000)
        if lease is None:
            return
        since = until = time.monotonic()
        for _ in range(random.randrange(1, 10)):
            time.sleep(0.05)
            asked = time.monotonic()
            if not (self._do(do="lease", name=name) or {}).get("held"):
                break
            # The lease was held when the driver replied, so it was also held when the step was sent.
            until = asked
        self.holds.append((name, since, until, lease["fencingToken"]))
        self._do(do="release", name=name)

    def _enqueue_and_consume(self, body: str) -> None:
        """Each client enqueues a message before it consumes one, so no consumer waits forever."""
        if self._do(do="enqueue", name=QUEUE, body=body) is not None:
            self.sent.append(body)
            done = self._do(do="work", name=QUEUE, count=1, leaseMs=3000)
            self.handled += done["bodies"] if done else []


def free_port() -> int:
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return int(one.getsockname()[1])


def ask(url: str, path: str, body: dict[str, Any]) -> dict[str, Any]:
    request = urllib.request.Request(url + path, json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        found: dict[str, Any] = json.load(answer)
        return found


def drain(url: str) -> set[str]:
    """Drains the queue. Leased messages are included, because their leases expire within 3 s and back off for 1 s."""
    found: set[str] = set()
    while True:
        messages = ask(url, f"/v1/queues/{QUEUE}/dequeue", {"max": 100, "waitMs": 7000, "leaseMs": 60000})["messages"]
        if not messages:
            return found
        found.update(message["body"] for message in messages)


def find_violations(holds: list[tuple[str, float, float, int]]) -> list[str]:
    violations = []
    for name in {hold[0] for hold in holds}:
        ordered = sorted(hold for hold in holds if hold[0] == name)
        for before, after in zip(ordered, ordered[1:]):
            if after[1] < before[2]:
                violations.append(f"Two clients held {name} for {before[2] - after[1]:.3f} s, with the tokens {before[3]} and {after[3]}.")
            if after[3] <= before[3]:
                violations.append(f"The token of {name} did not increase: {after[3]} came after {before[3]}.")
    return violations


def wait_until_ready(instances: list[Instance]) -> None:
    while not all(one.is_ready() for one in instances):
        time.sleep(0.5)


def main() -> int:
    options = argparse.ArgumentParser(description="Checks clients while service instances are killed.")
    options.add_argument("--service", required=True, metavar="EXECUTABLE", help="the service's executable")
    options.add_argument("--zookeeper", required=True, metavar="HOST:PORT", help="a ZooKeeper for tests; each run leaves its own root znode")
    options.add_argument("--minutes", type=float, default=10)
    options.add_argument("driver", nargs=argparse.REMAINDER, help="the commands of drivers, with -- between them")
    given = options.parse_args()
    drivers = [one.split("\n") for one in "\n".join(given.driver).split("\n--\n")]
    instances: list[Instance] = []
    stop = threading.Event()
    settings = [f"--LockService:ZooKeeper={given.zookeeper}", f"--LockService:Root=/kills-{random.getrandbits(32):08x}"]
    try:
        for _ in range(INSTANCES):
            instances.append(Instance(given.service, *settings))
        wait_until_ready(instances)
        urls = [one.url for one in instances]
        clients = [Client(i, command, urls[i % INSTANCES :] + urls[: i % INSTANCES], stop) for i, command in enumerate(drivers * 2)]
        for client in clients:
            client.start()
        end = time.monotonic() + given.minutes * 60
        kills = 0
        while time.monotonic() < end and not stop.wait(5):
            victim = instances[kills % INSTANCES]
            victim.kill()
            victim.start()
            kills += 1
        stop.set()
        for client in clients:
            client.join()
        wait_until_ready(instances)
        left = drain(urls[0])
    finally:
        for one in instances:
            one.kill()

    holds = [hold for client in clients for hold in client.holds]
    sent = {body for client in clients for body in client.sent}
    handled = [body for client in clients for body in client.handled]
    violations = find_violations(holds) + [f"Lost: {body}" for body in sorted(sent - set(handled) - left)]
    violations += [str(client.failure) for client in clients if client.failure]
    for client in clients:
        print(f"{client.name}: {len(client.holds)} locks, {len(client.handled)} messages, {dict(client.errors)}")
    print(f"{kills} kills, {len(holds)} locks held, {len(sent)} messages, {len(handled) - len(set(handled))} of them delivered again")
    print("\n".join(violations) or "No violations were found.")
    return 1 if violations or not holds or not handled else 0


if __name__ == "__main__":
    sys.exit(main())
