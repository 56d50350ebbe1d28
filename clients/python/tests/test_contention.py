"""Polling for a mutex. The burst in conformance/load.py shows the convoys that it prevents."""

import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from lockservice._contention import when_free

from .support import TIMEOUT


def test_thread_polls_with_a_backoff_until_the_holder_releases_the_mutex() -> None:
    mutex, delays = threading.RLock(), []
    with ThreadPoolExecutor(1) as holder, mock.patch("lockservice._contention.time") as time:

        def sleep(seconds: float) -> None:
            delays.append(seconds)
            if len(delays) == 3:
                holder.submit(mutex.release).result(TIMEOUT)

        time.sleep = sleep
        holder.submit(mutex.acquire).result(TIMEOUT)
        when_free(mutex)
        assert delays == [0.001, 0.002, 0.004]
        assert holder.submit(mutex.acquire, False).result(TIMEOUT)


def test_holder_keeps_its_mutex_after_entering_it_again() -> None:
    mutex = threading.RLock()
    with ThreadPoolExecutor(1) as other, mutex:
        with when_free(mutex):
            pass
        assert not other.submit(mutex.acquire, False).result(TIMEOUT)
