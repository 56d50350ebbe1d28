"""Lease deadlines and retry deadlines, with a fake clock."""

import logging
import threading
from collections.abc import Mapping, Sequence
from unittest import mock

import pytest

from lockservice import LeaseLost, Unavailable
from lockservice._clock import now
from lockservice._http.messages import keyed_request
from lockservice._http.outage import Outage
from lockservice._http.retry import Retry
from lockservice._leases.renewer import Renewer
from lockservice._leases.state import LeaseState
from lockservice.testing import fake_lease

from .support import TIMEOUT, eventually


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    fake = mock.Mock(return_value=100.0)
    monkeypatch.setattr("lockservice._leases.state.now", fake)
    monkeypatch.setattr("lockservice._http.retry.now", fake)
    return fake


@pytest.fixture
def lease(clock: mock.Mock) -> LeaseState:
    return LeaseState("id", 1, ttl=30, expires_at=130)


def test_lease_is_lost_when_a_fifth_of_its_ttl_remains(clock: mock.Mock, lease: LeaseState) -> None:
    clock.return_value = 123.9
    lease.check()
    clock.return_value = 124
    assert lease.lost.is_set()
    with pytest.raises(LeaseLost):
        lease.check()


def test_renewal_counts_from_when_it_was_sent(clock: mock.Mock, lease: LeaseState) -> None:
    clock.return_value = 115
    lease.extend(sent_at=110, duration=30)
    assert lease.remaining == 25


def test_late_response_does_not_shorten_the_lease(lease: LeaseState) -> None:
    lease.extend(sent_at=110, duration=30)
    lease.extend(sent_at=105, duration=30)
    assert lease.remaining == 40


def test_lost_lease_stays_lost(clock: mock.Mock, lease: LeaseState) -> None:
    clock.return_value = 124
    lease.extend(sent_at=123, duration=30)
    assert not lease.is_held


def test_released_lease_is_neither_held_nor_lost(clock: mock.Mock, lease: LeaseState) -> None:
    lease.mark_released()
    clock.return_value = 200
    assert not lease.is_held
    assert not lease.lost.is_set()


def test_release_after_the_deadline_records_the_loss(clock: mock.Mock, lease: LeaseState) -> None:
    clock.return_value = 124
    lease.mark_released()
    assert lease.lost.is_set()


def test_listeners_are_notified_whether_they_register_before_or_after_the_loss(
    clock: mock.Mock, lease: LeaseState
) -> None:
    early, late = mock.Mock(), mock.Mock()
    with lease.lost.listening(early):
        early.assert_not_called()
        clock.return_value = 124
        with lease.lost.listening(late):
            assert early.called and late.called


def test_fake_lease_can_be_lost() -> None:
    with pytest.raises(LeaseLost), fake_lease(fencing_token=7) as lease:
        assert lease.fencing_token == 7
        assert lease.is_held
        lease.lost.set()


@pytest.mark.parametrize(("wait", "gives_up_after"), [(0, 30), (10, 30), (600, 600)])
def test_retries_last_for_the_retry_timeout_or_the_wait(clock: mock.Mock, wait: int, gives_up_after: int) -> None:
    retry = Retry(keyed_request("POST", "/", wait=wait), timeout=30, instances=1, outage=Outage())
    with pytest.raises(Unavailable):
        while True:
            retry.begin_attempt()
            clock.return_value += retry.delay_after(Unavailable({"code": "unreachable"}))
    assert gives_up_after - 1 <= clock.return_value - 100 < gives_up_after


def test_unexpected_renewal_error_is_logged_and_retried(caplog: pytest.LogCaptureFixture) -> None:
    retried = threading.Event()

    def renew(lease_ids: Sequence[str], resend_at: float) -> Mapping[str, float]:
        if not caplog.records:
            raise ZeroDivisionError("a bug")
        retried.set()
        return {"id": 3600}

    lease = LeaseState("id", 1, ttl=1, expires_at=now() + 3600)
    lease.renew_at = 0
    Renewer(renew, 10).add(lease)
    assert retried.wait(TIMEOUT)
    assert "a bug" in caplog.text
    lease.mark_released()


def test_renewals_continue_after_the_process_could_not_start_a_thread(caplog: pytest.LogCaptureFixture) -> None:
    renew = mock.Mock(return_value={"id": 3600})
    lease, renewer = LeaseState("id", 1, ttl=3600, expires_at=now() + 1800), Renewer(renew, 10)
    with mock.patch.object(renewer, "_renew_due", side_effect=RuntimeError("can't start new thread")):
        renewer.add(lease)
        eventually(lambda: "can't start new thread" in caplog.text)
    eventually(lambda: renew.called)
    assert lease.is_held
    lease.mark_released()
    assert logging.ERROR in [record.levelno for record in caplog.records]


def test_success_of_an_earlier_renewal_does_not_cancel_an_extra_one() -> None:
    lease, renewer = LeaseState("id", 1, ttl=3600, expires_at=now() + 3600), Renewer(mock.Mock(return_value={}), 10)
    with renewer._changed:  # The scheduler cannot run between these calls.
        renewer.add(lease)
        renewer.renew_now(1)
        lease.extend(now(), 3600)
    assert lease.lost.wait(TIMEOUT)


def test_successful_renewal_causes_no_scan_of_all_leases() -> None:
    lease = LeaseState("id", 1, ttl=3600, expires_at=now() + 3000)
    renewer = Renewer(mock.Mock(return_value={"id": 3600}), 10)
    with mock.patch.object(renewer._changed, "notify") as notify:
        renewer._send([lease], resend_at=now() + 300)
    assert lease.remaining > 3000
    notify.assert_not_called()
