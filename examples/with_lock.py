"""Holds a lock while a job runs, with plain HTTP. Needs only Python 3.10 or later.

    python3 with_lock.py LOCK STEPS

Set LOCKSERVICE_URL to the service's address, and LOCKSERVICE_KEY if it requires an API key.
"""

import json
import os
import random
import socket
import sys
import threading
import time
import uuid
from contextlib import contextmanager, suppress
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

URL = os.environ.get("LOCKSERVICE_URL", "http://localhost:8080").rstrip("/")
API_KEY = os.environ.get("LOCKSERVICE_KEY")
TTL = 30  # seconds
ATTEMPT_TIMEOUT = 10  # seconds


class Rejected(Exception):
    """The service rejected the request, and a retry would not help."""

    def __init__(self, problem):
        super().__init__(f"{problem['code']}: {problem.get('detail')}")
        self.code = problem["code"]


class LeaseLost(Exception):
    """Another client may hold the lock now."""


def attempt(request, timeout):
    try:
        with urlopen(request, timeout=timeout) as response:
            return json.loads(response.read() or "{}")
    except HTTPError as error:
        # Only the service's own 4xx is final. An error without a code comes from a proxy.
        is_problem = error.headers.get_content_type() == "application/problem+json"
        if is_problem and error.code < 500 and error.code != 429:
            problem = json.load(error)
            if problem.get("code") not in (None, "idempotency-in-progress"):
                raise Rejected(problem) from None
        raise


def post(path, body, deadline):
    """Retries until the deadline. Returns the response, and when its attempt was sent."""
    # One random key for all attempts: the request is applied once, and keeps its queue position.
    headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    if API_KEY:
        headers["Authorization"] = f"Bearer {API_KEY}"
    request = Request(URL + path, json.dumps(body).encode(), headers)

    failure = None
    while (sent := time.monotonic()) < deadline:
        try:
            return attempt(request, min(ATTEMPT_TIMEOUT, deadline - sent)), sent
        except (OSError, HTTPException, ValueError) as error:
            failure = error
        # Attempts start 1 to 2 s apart, so an attempt that timed out is retried at once.
        time.sleep(max(0, sent + random.uniform(1, 2) - time.monotonic()))
    raise TimeoutError(f"No result from {URL}{path} in time. Last attempt: {failure}")


class Lease:
    def __init__(self, path, grant, sent):
        self.fencing_token = grant["fencingToken"]
        self._path = path
        self._body = {"leaseId": grant["leaseId"]}
        # Count from when the request was sent, because the response may have been delayed.
        self._start = sent + grant["waitedMs"] / 1000
        self._ended = threading.Event()
        threading.Thread(target=self._keep_renewing, daemon=True).start()

    def check(self):
        """Raises LeaseLost unless it is safe to continue. Call it before every side effect."""
        if self._ended.is_set() or time.monotonic() >= self._deadline():
            raise LeaseLost("The lease is lost.")

    def release(self):
        self._ended.set()
        # A retry of a release that was applied gets 410. If the release fails, the lease expires.
        with suppress(Rejected, TimeoutError):
            post(f"{self._path}/release", self._body, self._start + TTL)

    def _deadline(self):
        # The last fifth of the TTL is the time for a step that has passed its check to finish.
        return self._start + TTL * 4 / 5

    def _keep_renewing(self):
        try:
            while not self._ended.wait(self._start + TTL / 3 - time.monotonic()):
                _, self._start = post(f"{self._path}/renew", self._body, self._deadline())
        except (Rejected, TimeoutError):
            self._ended.set()


@contextmanager
def lock(name, wait=60):
    """Waits about `wait` seconds (at most 600) for the lock, and holds it during the block.

    If the lock stays held, this raises Rejected, or TimeoutError if the wait needed several attempts.
    """
    path = f"/v1/locks/{quote(name, safe='')}"
    body = {"owner": socket.gethostname(), "ttlMs": TTL * 1000, "waitMs": round(wait * 1000)}
    grant, sent = post(f"{path}/acquire", body, time.monotonic() + wait + ATTEMPT_TIMEOUT)
    lease = Lease(path, grant, sent)
    try:
        yield lease
        lease.check()  # The last step may have outlasted the lease.
    finally:
        lease.release()


if __name__ == "__main__":
    # Replace this with your job. Send lease.fencing_token with its writes.
    with lock(sys.argv[1]) as lease:
        for step in range(1, int(sys.argv[2]) + 1):
            lease.check()
            print(f"Step {step} with fencing token {lease.fencing_token}", flush=True)
            time.sleep(1)
