"""Renews leases in the background."""

from __future__ import annotations

import contextlib
import logging
import threading
import time
from collections.abc import Callable, Mapping, Sequence

from .._background import start_thread
from .._cancellation import CancelToken
from .._clock import now
from .._contention import when_free
from ..errors import ServiceError
from .state import MAX_SLEEP, LeaseState

_log = logging.getLogger("lockservice")

_DELAY_AFTER_ERROR = 0.1
_IDLE_SCAN_PER_LEASE = 0.0001
"""Spaces out the scans for which no renewal is due. They only drop the leases that have ended in another way."""

Renew = Callable[[Sequence[str], float], Mapping[str, float]]
"""Sends one renewal request. The arguments are the lease ids and the time by which it is resent.

The result maps the id of each renewed lease to the seconds that it lasts. Missing leases are lost.
"""


class Renewer:
    """Renews leases in batches and reports their loss.

    A scheduler thread runs while there are leases. It resends a renewal every twelfth of the TTL until one succeeds.
    Each request runs on its own thread, so a hung instance cannot delay the attempt at the next instance.
    ``AsyncClient`` uses these threads too, so that a blocked event loop does not make the program lose its locks.
    """

    def __init__(self, renew: Renew, max_batch: int, watch: Callable[[], None] | None = None) -> None:
        """``watch`` runs on its own thread while there are leases, and is cancelled when none remain."""
        self._renew = renew
        self._max_batch = max_batch
        self._watch = watch
        self._changed = threading.Condition()
        self._leases: set[LeaseState] = set()
        self._is_running = False
        self._scan_at = 0.0
        """When all leases are visited next. A scan for each new lease or response would take quadratic time."""

    @property
    def leases(self) -> list[LeaseState]:
        with self._changed:
            return list(self._leases)

    def add(self, lease: LeaseState) -> None:
        with when_free(self._changed):
            if not self._is_running:
                start_thread("renewer", self._run)
                self._is_running = True
            lease.is_in_use = True
            self._leases.add(lease)
            self._scan_by(lease.renew_at)

    def remove(self, lease: LeaseState) -> None:
        with when_free(self._changed):
            self._leases.discard(lease)

    def renew_now(self, fencing_token: int | None) -> None:
        """Renews leases immediately, to find out whether they were revoked.

        Only the leases whose fencing token is ``fencing_token`` are renewed. If it is None, all leases are renewed.
        """
        with self._changed:
            for lease in self._leases:
                if fencing_token in (None, lease.fencing_token):
                    lease.is_urgent = True
                    self._scan_by(0)

    def _scan_by(self, moment: float) -> None:
        if moment < self._scan_at:
            self._scan_at = moment
            self._changed.notify()

    def _run(self) -> None:
        idle = CancelToken()
        # Short-lived leases should not pay for the watch, so it starts only after a second.
        watch, watch_at = self._watch, now() + MAX_SLEEP
        while True:
            try:
                with self._changed:
                    if now() >= self._scan_at and not self._scan():
                        self._is_running = False
                        break
                    if watch and now() >= watch_at:
                        start_thread("watch", idle.applied()(watch))
                        watch = None
                    self._changed.wait(min(max(self._scan_at - now(), 0.001), MAX_SLEEP))
            except Exception:
                # For example, memory or threads ran out. This thread must go on, because it also reports the losses.
                with contextlib.suppress(Exception):
                    _log.exception("Lease renewal failed unexpectedly, retrying.")
                time.sleep(_DELAY_AFTER_ERROR)
        idle.cancel()

    def _scan(self) -> bool:
        """Drops the leases that have ended, and renews those that are due. Returns whether any leases remain."""
        for lease in [lease for lease in self._leases if not lease.needs_renewal]:
            self._leases.discard(lease)
            if lease.is_in_use and not lease.is_released:
                lease.log_loss()
        if not self._leases:
            return False
        self._renew_due()
        idle_scan_at = now() + max(MAX_SLEEP, len(self._leases) * _IDLE_SCAN_PER_LEASE)
        self._scan_at = min(idle_scan_at, *(min(lease.renew_at, lease.lost_at) for lease in self._leases))
        return True

    def _renew_due(self) -> None:
        current = now()
        if not any(lease.is_urgent or lease.renew_at <= current for lease in self._leases):
            return
        # Include the leases that are due soon, so that they share one renewal request from now on.
        due = [lease for lease in self._leases if lease.is_urgent or lease.renew_at - current <= lease.ttl / 6]
        for lease in due:
            # An extra renewal may hang on a frozen instance too, so it must not postpone the resend, which fails over.
            if not lease.is_urgent or lease.resend_at <= current:
                lease.resend_at = current + lease.ttl / 12
            lease.renew_at = lease.resend_at
            lease.is_urgent = False
        resend_at = current + min(lease.ttl for lease in due) / 12
        for start in range(0, len(due), self._max_batch):
            start_thread("renewal", self._send, due[start : start + self._max_batch], resend_at)

    def _send(self, batch: list[LeaseState], resend_at: float) -> None:
        sent_at = now()
        try:
            renewed = self._renew([lease.lease_id for lease in batch], resend_at)
            for lease in batch:
                if lease.lease_id in renewed:
                    lease.extend(sent_at, renewed[lease.lease_id])
                else:
                    lease.renewal_rejected()
        except Exception as error:
            if any(lease.needs_renewal for lease in batch):
                unexpected = not isinstance(error, ServiceError)
                _log.warning("Renewing %d leases failed, retrying: %s", len(batch), error, exc_info=unexpected)
        finally:
            next_at = min(lease.renew_at if lease.is_held else 0 for lease in batch)
            with self._changed:
                self._scan_by(next_at)
