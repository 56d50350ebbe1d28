"""Arguments, error messages and representations."""

import logging
import math
import pickle
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest

from lockservice import Client, LeaseLost, ServiceError
from lockservice.testing import LocalService


def test_durations_accept_timedelta_and_results_are_in_seconds(client: Client) -> None:
    lock = client.lock("timedelta", ttl=timedelta(hours=1), wait=timedelta(seconds=1))
    with lock:
        assert 3000 < (lock.get().holders[0].remaining or 0) <= 3600
    assert client.queue("timedelta").set(backoff=timedelta(seconds=1.5)).settings.backoff == 1.5


def test_validation_errors_use_python_names_and_seconds(client: Client) -> None:
    with pytest.raises(ServiceError, match=r"^ttl must be from 0.5 s to 86400 s, but is 0.1 s") as error:
        client.lock("units", ttl=0.1).acquire()
    assert str(pickle.loads(pickle.dumps(error.value))) == str(error.value)
    with pytest.raises(ServiceError, match=r"^lock_delay must be .* but is 1000000 s"):
        client.lock("units", lock_delay=1e6).acquire()


@pytest.mark.parametrize(
    ("error", "call"),
    [
        (TypeError, lambda client: client.lock(None)),
        (TypeError, lambda client: client.counter(42)),
        (TypeError, lambda client: client.lock("a", ttl="30")),
        (TypeError, lambda client: client.once("a", wait=None)),
        (TypeError, lambda client: client.lock("a", wait=True)),
        (TypeError, lambda client: client.queue("a").enqueue_all("ab")),
        (TypeError, lambda client: client.queue("a").consume(print, stop=True)),
        (ValueError, lambda client: client.lock("a", wait=-1)),
        (ValueError, lambda client: client.lock("a", ttl=math.inf)),
        (ValueError, lambda client: client.lock("..")),
        (ValueError, lambda client: client.config("a").put(math.nan)),
        (ValueError, lambda client: Client("localhost:8080")),
        (ValueError, lambda client: Client([])),
    ],
)
def test_invalid_arguments_are_rejected_without_a_request(error: type[Exception], call: Callable[[Any], Any]) -> None:
    with pytest.raises(error):
        call(Client("http://127.0.0.1:1", retry_timeout=0))


def test_counter_values_are_exact_up_to_64_bits(client: Client) -> None:
    counter = client.counter("large")
    counter.set(1_800_000_000_000_000_000)
    assert [counter.increment() - 1_800_000_000_000_000_000 for _ in range(2)] == [1, 2]


def test_secrets_appear_in_no_repr_error_or_log(service: LocalService, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG)
    with Client(service.url) as client:
        queue = client.queue("secrets")
        queue.enqueue("x")
        (message,) = queue.dequeue()
        queue.ack(message)
        with pytest.raises(LeaseLost) as error:
            queue.ack(message)
        with client.lock("secrets") as lease:
            client.config("secrets").put(1, lease_id=lease.lease_id)
            assert repr(lease) == f"<LockLease 'secrets' fencing_token={lease.fencing_token} held>"
        assert repr(queue) == "<Queue 'secrets'>"
    with_key = Client(service.url, key="api-secret")
    with pytest.raises(ValueError) as invalid_key:
        Client(service.url, key="api-secret\n")
    text = repr([lease, vars(lease), message, error.value, with_key, vars(with_key), invalid_key.value, caplog.text])
    text += repr(error.value.problem)
    # The random part of a lease id is a leak even without the rest.
    for secret in (lease.lease_id[1:17], message.lease_id[1:17], "api-secret"):
        assert secret not in text
