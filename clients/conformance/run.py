"""Runs the conformance scenarios against one client. See README.md."""

from __future__ import annotations

import argparse
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from model import Request
from scripted import Service, applies_to

TIMEOUT = 120.0
"""The seconds to wait for something that must happen, even on a slow machine."""

NAMES = ("name", "key", "prefix")
"""The step fields that contain resource names."""


class Failure(Exception):
    pass


class NotApplicable(Exception):
    """The client lacks a call or a feature that the scenario needs."""


class CancelledTooEarly(Failure):
    """The driver's timer fired before the request had arrived, so the situation that the scenario tests did not arise."""


def wait_until(is_true: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not is_true():
        if time.monotonic() > deadline:
            raise Failure(f"Timed out waiting for {what}")
        time.sleep(0.05)


class Driver:
    """The driver process, which wraps the client under test."""

    def __init__(self, command: list[str]) -> None:
        self._log = tempfile.TemporaryFile("w+")
        self._process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, text=True, encoding="utf-8"
        )

    def do(self, step: dict[str, Any], timeout: float = TIMEOUT) -> dict[str, Any]:
        assert self._process.stdin and self._process.stdout
        timer = threading.Timer(timeout, self._process.kill)
        timer.start()
        try:
            self._process.stdin.write(json.dumps(step) + "\n")
            self._process.stdin.flush()
            line = self._process.stdout.readline()
        except OSError:
            line = ""
        finally:
            timer.cancel()
        if not line:
            self._log.seek(0)
            raise Failure(f"The driver exited or did not respond: {str(step)[:500]}\n{self._log.read()[-2000:]}")
        answer: dict[str, Any] = json.loads(line)
        return answer

    def logged(self, texts: list[str]) -> list[str]:
        """Returns the lines of standard error that contain all these texts, in any case."""
        # The driver shares the file's position, so reading must not move it.
        log = os.pread(self._log.fileno(), os.fstat(self._log.fileno()).st_size, 0).decode(errors="replace")
        return [line for line in log.splitlines() if all(text in line.lower() for text in texts)]

    def freeze(self, seconds: float) -> None:
        self._process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self._process.send_signal(signal.SIGCONT)

    def end(self) -> None:
        self._process.kill()
        self._process.wait()


def run_scenario(scenario: dict[str, Any], driver: Driver, real: str | None) -> None:
    run = f"{uuid.uuid4().hex[:8]}-" if real else ""
    first: dict[str, str] = next((step for step in scenario["steps"] if "name" in step), {})
    kind = {"increment": "counters", "enqueue": "queues"}.get(first.get("do", ""), "locks")
    resource = f"{kind}/{run}{first.get('name')}"
    service = Service(scenario.get("instances", 1), scenario.get("script", []), real, scenario.get("basePath", ""), resource)
    directory = tempfile.TemporaryDirectory()
    key_file = Path(directory.name, "key")
    options: dict[str, Any] = {"urls": service.urls[::-1] if scenario.get("reverseUrls") else service.urls, **scenario.get("open", {})}
    if "keyInFile" in scenario:
        key_file.write_text(f"{scenario['keyInFile']}\n", "utf-8")
        options["keyFile"] = str(key_file)
    try:
        opened = driver.do({"do": "open", **options})
        expect({}, opened, "open")
        if scenario.get("needs") in opened.get("lacks", []):
            raise NotApplicable
        for step in scenario["steps"]:
            if "keyInFile" in step:
                key_file.write_text(f"{step['keyInFile']}\n", "utf-8")
            else:
                for _ in range(step.get("times", 1)):
                    run_step(step, service, driver, run)
        for expected in scenario.get("sent", []):
            compare(expected, service, run)
        for request in service.requests if scenario.get("routed") else []:
            _, _, kind, name, *_ = request.path.split("/")
            expect(service.preferred(f"{kind}/{unquote(name)}"), request.instance, f"the instance for {request.path}")
        service.heal()
        if all(step.get("do") != "close" for step in scenario["steps"]):
            expect({}, driver.do({"do": "close"}), "close")
        warnings = {tuple(step["logged"]): step.get("count", 1) for step in scenario["steps"] if "logged" in step}
        for texts, count in warnings.items():
            expect({"length": count}, driver.logged(list(texts)), f"the warnings with {texts}")
    finally:
        service.end()
        directory.cleanup()


def run_step(step: dict[str, Any], service: Service, driver: Driver, run: str) -> None:
    if "freezeMs" in step:
        driver.freeze(step["freezeMs"] / 1000)
    elif "pauseMs" in step:
        time.sleep(step["pauseMs"] / 1000)
    elif "stop" in step:
        service.stop(step["stop"], step.get("forMs"))
    elif "cut" in step:
        service.cut(step["cut"])
    elif "sent" in step:
        compare(step["sent"], service, run)
    elif "logged" in step:
        wait_until(lambda: len(driver.logged(step["logged"])) >= step.get("count", 1), f"a warning with {step['logged']}")
    elif "notLogged" in step:
        expect([], driver.logged(step["notLogged"]), step)
    elif "quiet" in step:
        started_at = time.monotonic()

        def is_quiet() -> bool:
            arrivals = [one.at for one in service.requests if applies_to(step["quiet"], one)]
            return bool(time.monotonic() - max([started_at, *arrivals]) > step["forMs"] / 1000)

        wait_until(is_quiet, f"the end of the requests {step['quiet']}")
    elif "until" in step:
        wanted = step["until"]

        def is_reached() -> bool:
            requests = select(wanted, service)
            actual = {
                "count": len(requests),
                "keys": len({one.headers.get("idempotency-key") for one in requests}),
                "leases": len(set().union(*lease_sets(requests))),
                "connections": len({one.connection for one in requests}),
                "onOneConnection": max(Counter(one.connection for one in requests).values(), default=0),
            }
            return all(number >= wanted.get(name, 0) for name, number in actual.items())

        wait_until(is_reached, f"the requests {wanted}")
    elif "request" in step:
        request = step["request"]
        kind, name, *verb = request["path"].removeprefix("/v1/").split("/")
        path = "/".join(["/v1", kind, run + name, *verb])
        answer = service.ask(request["method"], path, request.get("body"))
        expect(step.get("answer", {}), json.loads(answer.body or "{}"), request)
    else:
        named = {name: run + step[name] for name in NAMES if name in step and step["do"] != "open"}
        sent = {name: value for name, value in {**step, **named}.items() if name != "answer"}
        generated = {
            name: step.get(name, "").rjust(step[f"{name}Length"], "x") for name in ("value", "reason") if f"{name}Length" in step
        }
        earlier, cancels_at = len(service.requests), time.monotonic() + step.get("cancelAfterMs", 0) / 1000
        # Remove the unique prefix that keeps this run's names apart on a shared service.
        result = json.loads(json.dumps(driver.do({**sent, **generated}), ensure_ascii=False).replace(run, ""))
        expect(step.get("answer", {}), result, sent)
        in_time = [one for one in service.requests[earlier:] if one.at < cancels_at]
        if "inFlight" in step and not any(applies_to(step["inFlight"], one) for one in in_time):
            raise CancelledTooEarly(f"No request {step['inFlight']} had arrived when the call was cancelled.")


def expect(expected: Any, actual: Any, where: object) -> None:
    if not matches(expected, actual) or (isinstance(actual, dict) and "error" in actual and "error" not in expected):
        raise Failure(f"{where}\n  expected {json.dumps(expected)}\n  but got  {json.dumps(actual)}")


def matches(expected: Any, actual: Any) -> bool:
    """Whether all expected fields match. Additional fields are allowed."""
    if isinstance(expected, dict):
        if expected and expected.keys() <= {"from", "to"} and not isinstance(actual, dict):
            return bool(expected.get("from", actual) <= actual <= expected.get("to", actual))
        if "contains" in expected:
            return all(text in actual for text in expected["contains"])
        if "length" in expected:
            return matches(expected["length"], len(actual))
        return isinstance(actual, dict) and all(
            name in actual and matches(value, actual[name]) for name, value in expected.items()
        )
    return isinstance(expected, bool) == isinstance(actual, bool) and bool(expected == actual)


def select(entry: dict[str, Any], service: Service) -> list[Request]:
    """Returns the recorded requests that an entry of ``until`` or ``sent`` is about."""
    requests = [one for one in service.requests if applies_to(entry, one)]
    return [one for one in requests if "withBody" not in entry or matches(entry["withBody"], one.json())]


def lease_sets(requests: list[Request]) -> set[frozenset[str]]:
    """Returns the distinct sets of lease ids that the requests name."""
    return {frozenset(one.json()["leaseIds"]) for one in requests if b'"leaseIds"' in one.body}


def compare(expected: dict[str, Any], service: Service, run: str) -> None:
    """Checks the recorded requests against an entry of ``sent``."""
    requests = select(expected, service)[expected.get("skip", 0) :][: expected.get("take")]
    actual: dict[str, Any] = {
        "to": expected["to"],
        "count": len(requests),
        "keys": len({one.headers.get("idempotency-key") for one in requests}),
        "instances": len({one.instance for one in requests}),
        "connections": len({one.connection for one in requests}),
    }
    if "leases" in expected:
        # A lease counts once for each distinct set, so a retry that gains or drops an id raises the number.
        actual["leases"] = sum(map(len, lease_sets(requests)))
    if "atLeast" in expected:
        actual["atLeast"] = min(len(requests), expected["atLeast"])
    if "apartMs" in expected:
        apart = (requests[1].at - requests[0].at) * 1000 if len(requests) > 1 else 0
        actual["apartMs"] = min(apart, expected["apartMs"])
    if "withinMs" in expected:
        actual["withinMs"] = max((requests[1].at - requests[0].at) * 1000, expected["withinMs"])
    expect({name: value for name, value in expected.items() if name in actual}, actual, "what was sent")
    for one in requests:
        if "without" in expected:
            expect([], [name for name in one.headers if re.match(expected["without"], name)], "unwanted headers")
        if "onlyFields" in expected:
            expect([], [name for name in one.json() if name not in expected["onlyFields"]], "unwanted fields")
        path = [part.removeprefix(run) for part in one.parts]
        each = {"path": path, "headers": one.headers, "body": one.json() if "body" in expected else None}
        expect({name: value for name, value in expected.items() if name in each}, each, "what was sent")


def main() -> int:
    options = argparse.ArgumentParser(description="Runs the scenarios in scenarios.json against a client.")
    options.add_argument("--service", metavar="URL", help="a real service for the scenarios marked \"service\"")
    options.add_argument("--only", metavar="TEXT", default="", help="run only the scenarios whose names contain TEXT")
    options.add_argument("--lanes", type=int, default=10, help="the number of scenarios that run concurrently")
    options.add_argument("driver", nargs=argparse.REMAINDER, help="the command that starts the client's driver")
    given = options.parse_args()
    # Each thread that waits for the interpreter lock wakes at this interval. At the default of 5 ms, a burst's threads starve each other.
    sys.setswitchinterval(1)
    table = json.loads(Path(__file__).with_name("scenarios.json").read_text("utf-8"))
    chosen = [one for one in table if given.only in one["name"]]
    local = threading.local()
    drivers: list[Driver] = []
    skipped: list[str] = []
    burst_lanes = threading.Semaphore(2)

    def run(scenario: dict[str, Any], restarts: int = 2) -> bool:
        if getattr(local, "driver", None) is None:
            local.driver = Driver(given.driver)
            drivers.append(local.driver)
        try:
            run_scenario(scenario, local.driver, given.service if scenario.get("service") else None)
            return True
        except NotApplicable:
            print(f"SKIPPED: {scenario['name']}\n  The client lacks {scenario['needs']}.", flush=True)
            skipped.append(scenario["name"])
            return False
        except Exception as failure:  # One failure must not hide the others.
            local.driver.end()
            local.driver = None
            if isinstance(failure, CancelledTooEarly) and restarts:
                print(f"RESTARTED: {scenario['name']}\n  {failure}", flush=True)
                return run(scenario, restarts - 1)
            reason = str(failure) if isinstance(failure, Failure) else repr(failure)
            print(f"FAILED: {scenario['name']}\n  {reason}", flush=True)
            return False

    def run_burst(scenario: dict[str, Any]) -> bool:
        with burst_lanes:
            return run(scenario)

    try:
        with ThreadPoolExecutor(given.lanes) as lanes:
            passed = sum(lanes.map(run, [one for one in chosen if not one.get("burst")]))
            passed += sum(lanes.map(run_burst, [one for one in chosen if one.get("burst")]))
    finally:
        for driver in drivers:
            driver.end()
    applicable = len(chosen) - len(skipped)
    print(f"{passed} of {applicable} scenarios passed.")
    return 0 if applicable and passed == applicable else 1


if __name__ == "__main__":
    sys.exit(main())
